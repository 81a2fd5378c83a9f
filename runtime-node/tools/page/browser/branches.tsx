/** Making, choosing, comparing and keeping branches. */

import type { VNode } from 'preact';
import type { Comparison, RunFrame } from '../../../../sim/page/protocol.js';
import { Cluster } from './cluster.js';
import { save } from './files.js';
import { currentLink } from './links.js';
import { Choice, EventLink, Lines, Panel } from './parts.js';
import { act, look, send } from './player.js';
import { memberOf, words } from './words.js';

export function BranchBar({
  run: { branch, branches, comparison, controls, hand },
  atUs,
}: {
  readonly run: RunFrame;
  readonly atUs: number;
}): VNode {
  const step = controls?.schedule?.step;
  const choose = (type: 'Switch' | 'Compare' | 'Remove', name: string): void => {
    // Keep the position as a time, because event numbers differ between branches.
    look({ position: { atUs } });
    void send({ type, branch: name });
  };
  return (
    <div class="row">
      {branches.length > 1 && (
        <>
          <Choice
            label="Branch"
            value={branch}
            options={branches}
            onChoice={(name) => choose('Switch', name)}
          />
          <Choice
            label="Compare with"
            value={comparison?.branch ?? 'none'}
            options={['none', ...branches.filter((name) => name !== branch)]}
            onChoice={(name) => choose('Compare', name)}
          />
          <button onClick={() => choose('Remove', branch)}>Remove branch</button>
        </>
      )}
      {controls && !controls.schedule && (
        <button onClick={() => void send({ type: 'Branch', atUs })}>Branch here</button>
      )}
      {controls?.canStepByHand === true && (
        <span class="row">
          Step by hand from
          <button
            aria-label="Step by hand from the start"
            onClick={() => void send({ type: 'Act', action: { type: 'ByHand', n: 0, atUs: 0 } })}
          >
            the start
          </button>
          <button aria-label="Step by hand from here" onClick={() => act(({ n }) => ({ type: 'ByHand', n }))}>
            here
          </button>
        </span>
      )}
      {(hand !== undefined || controls?.canUndo === true) && (
        <button disabled={controls?.canUndo !== true} onClick={() => void send({ type: 'Undo' })}>
          Undo
        </button>
      )}
      {controls?.schedule && !hand && (
        <button
          disabled={step === undefined}
          title="Select a step before the calm. The rest runs without it, as a new branch."
          onClick={() => step !== undefined && act({ type: 'Skip', step })}
        >
          Leave out this step
        </button>
      )}
      {controls?.canFinish === true && (
        <button onClick={() => act({ type: 'Finish' })}>Heal and check</button>
      )}
      {controls?.canResume === true && (
        <button
          title="Makes a branch in which the faults have ended, but the run goes on."
          onClick={() => void send({ type: 'Resume' })}
        >
          Go on from the healing
        </button>
      )}
      {controls && (
        <button
          onClick={() =>
            void send({ type: 'Save' }).then(
              ({ saved }) => saved !== undefined && save('scenario.json', saved),
            )
          }
        >
          Save scenario
        </button>
      )}
      <a href={currentLink() ?? ''} target="_blank">
        Link to this moment
      </a>
    </div>
  );
}

export function ComparisonPanel({
  comparison: { branch, cluster, firstDifference, verdict, changes },
  node,
}: {
  readonly comparison: Comparison;
  readonly node: number;
}): VNode {
  return (
    <Panel title={`Branch ${branch} at the same time`}>
      <p>
        {firstDifference === undefined ? (
          'The branches have the same steps so far.'
        ) : (
          <>
            The branches differ from {words().line} <EventLink n={firstDifference} /> on.
          </>
        )}
        {verdict !== undefined && ` Branch ${branch} ends as ${verdict}.`}
      </p>
      <Cluster picture={cluster} selected={node} />
      <Lines
        title={`Differences of ${memberOf(node)}, from branch ${branch} to the shown one`}
        lines={changes}
      />
    </Panel>
  );
}
