/** The first screen of a failure, for all forms: what is broken, and below it the story beside the state. */

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Frame, PageReport, PageRow, Probability, RunFrame } from '../../../../sim/page/protocol.js';
import { isStep, positionOf, selectedRows } from '../../../../sim/page/row-position.js';
import { allRowsOf } from '../../../../sim/story/all-rows.js';
import type { StoryRow } from '../../../../sim/story/rows.js';
import type { Failure } from '../../../../sim/world/state.js';
import { BugPanel } from './bug.js';
import { NodesPanel } from './cluster.js';
import { Panel, percent } from './parts.js';
import { goTo, goToRow, send } from './player.js';
import { RequestPanel } from './request.js';
import { ParticipantsPanel, SelectedPanel } from './selected.js';
import { SourceOfFailure, SourcePanel } from './source.js';
import { SpikePanel } from './spike-plot.js';
import { Story } from './story.js';

const MAX_CHARACTERS = 5_000;

interface Failed {
  readonly frame: Frame;
  readonly run: RunFrame;
  readonly failure: Failure;
}

/** Whether the table of the nodes is beside a story. Entities take its place, and so do the actions of programs. */
export function hasNodesBeside({ run, cluster }: Frame): boolean {
  return (
    (run?.hand ?? run?.failure) !== undefined && cluster.nodes.length > 0 && run?.participants === undefined
  );
}

export function FailurePanels({ frame, run, failure }: Failed): VNode {
  const { probability, report, selected, participants, request, sources, times } = run;
  const { operations = [] } = failure;
  const { waits = [] } = report ?? {};
  const step = selected && <SelectedPanel step={selected} />;
  // A step of a node repeats its row and the table. The source takes its place then, unless it has the user's own state.
  const isStepFirst =
    request === undefined &&
    ((sources ?? []).length === 0 || (selected?.taken !== undefined && hasNodesBeside(frame)));
  return (
    <div class="opening">
      <BrokenPanel frame={frame} run={run} failure={failure} />
      {report && report.rows.length > 0 && (
        <StoryPanel key={`${frame.title} ${run.branch}`} frame={frame} report={report} />
      )}
      <div class="stack beside" role="group" aria-label="About the failure" tabIndex={0}>
        {probability && (
          <Curve probability={probability} endUs={failure.atUs} atUs={frame.atUs} times={times} />
        )}
        {report?.plot && <SpikePanel plot={report.plot} />}
        {sources && <SourcePanel excerpts={sources} />}
        {waits.length > 0 && (
          <Panel title="What waits for what" kind="waits">
            {waits.map((wait) => (
              <p>{wait}</p>
            ))}
          </Panel>
        )}
        {isStepFirst && step}
        {request && <RequestPanel {...request} />}
        {hasNodesBeside(frame) && <NodesPanel picture={frame.cluster} n={frame.n} />}
        {participants && participants.rows.length > 0 && <ParticipantsPanel {...participants} />}
        {!isStepFirst && step}
        {frame.bug && <BugPanel bug={frame.bug} />}
        {operations.length > 0 && <History operations={operations} times={times} />}
      </div>
    </div>
  );
}

/** It shows all of the check's text, because the rest of the page is read against it. */
function BrokenPanel({
  frame,
  run: { report, probability, controls, times, failureSource, doubt },
  failure,
}: Failed): VNode {
  const { size, conditions = [], detail = [failure.detail.slice(0, MAX_CHARACTERS)] } = report ?? {};
  const { advice, hint: [cause, ...remedies] = [] } = report ?? {};
  const whole = report?.verbose.detail ?? [];
  const [showsWhole, setShowsWhole] = useState(false);
  const text = (showsWhole ? whole : detail).join('\n');
  const hint = (advice ?? cause) !== undefined && (
    <section class="advice" aria-label="Hint">
      <Advice label="Cause" lines={[cause ?? []].flat()} rows={report && allRowsOf(report)} />
      <Advice label="Remedy" lines={remedies} />
      <Advice label="Hint" lines={[advice ?? []].flat()} />
    </section>
  );
  return (
    <Panel
      title={`${doubt?.label ?? 'Broken'}: ${failure.property.slice(0, MAX_CHARACTERS)}`}
      kind={doubt === undefined ? 'failure' : 'failure doubted'}
    >
      <div class="row">
        {whole.length > detail.length && (
          <button aria-pressed={showsWhole} onClick={() => setShowsWhole(!showsWhole)}>
            Show the whole text
          </button>
        )}
        <button onClick={() => goTo(failure.atUs < frame.endUs ? { atUs: failure.atUs } : {})}>
          Go to the failure
        </button>
        {controls && probability === undefined && (
          <button onClick={() => void send({ type: 'Estimate' })}>Estimate its probability over time</button>
        )}
      </div>
      <div class="finding">
        <div>
          {doubt && <p class="changed doubt">{doubt.text}</p>}
          {text !== '' && <pre>{text}</pre>}
          <div class="faint">
            {[`At ${times[failure.atUs]}`, size ?? [], conditions.join(' ') || []].flat().join(' · ')}
          </div>
          {report === undefined && frame.notes.map((note) => <p class="note changed">{note}</p>)}
          {failureSource && hint}
        </div>
        {failureSource ? <SourceOfFailure {...failureSource} /> : hint}
      </div>
    </Panel>
  );
}

/** A source line that the text cites leads to the first row that has it, and so to its source. */
function Advice({
  label,
  lines,
  rows = [],
}: {
  readonly label: string;
  readonly lines: readonly string[];
  readonly rows?: readonly StoryRow[] | undefined;
}): VNode {
  const linked = (word: string): VNode | string => {
    const row = rows.find(({ source }) => source?.split(' ').includes(word));
    return row === undefined ? (
      word
    ) : (
      <button class="link" onClick={() => goToRow(row)}>
        {word}
      </button>
    );
  };
  return (
    <>
      {lines.map((line, place) => (
        <>
          <b>{place === 0 && label}</b>
          <span>{line.split(/(\S+:\d+)/).map(linked)}</span>
        </>
      ))}
    </>
  );
}

function StoryPanel({
  frame: { n, run },
  report,
}: {
  readonly frame: Frame;
  readonly report: PageReport;
}): VNode {
  const { rows, leftOut, hasStatements } = report;
  const all = allRowsOf(report);
  const [showsAll, setShowsAll] = useState(false);
  const marked = rows.filter((row) => row.mark !== undefined && isStep(row));
  const place = rows.indexOf(selectedRows(rows, n, run?.choice).at(-1) as PageRow);
  const next =
    marked.find((row) => (place < 0 ? (positionOf(row).n ?? 0) > n : rows.indexOf(row) > place)) ?? marked[0];
  return (
    <Panel title="The story" kind="told">
      <div class="row">
        {next && (
          <button onClick={() => goToRow(next)}>Go to the {marked.length > 1 && 'next '}marked step</button>
        )}
        {all.length > rows.length && (
          <button aria-pressed={showsAll} onClick={() => setShowsAll(!showsAll)}>
            Show all rows
          </button>
        )}
      </div>
      <Story rows={showsAll ? all : rows} n={n} choice={run?.choice} />
      <div class="faint">
        {hasStatements === true &&
          '#1 is a session of the database. A | marks a statement inside a transaction, and => its result. '}
        {leftOut.length > 0 && `Left out: ${leftOut.join('; ')}`}
      </div>
    </Panel>
  );
}

/** Times are drawn by rank, because only their order matters. */
function History({
  operations,
  times,
}: {
  readonly operations: NonNullable<Failure['operations']>;
  readonly times: RunFrame['times'];
}): VNode {
  const ranks = [
    ...new Set(operations.flatMap(({ invokedAt, answeredAt }) => [invokedAt, answeredAt ?? Infinity])),
  ].sort((a, b) => a - b);
  return (
    <div class="panel" role="group" aria-label="History">
      <h3>The history has no valid order</h3>
      {operations.map(({ text, invokedAt, answeredAt, isBlocked }) => {
        const [from, to] = [ranks.indexOf(invokedAt), ranks.indexOf(answeredAt ?? Infinity)];
        return (
          <button class="operation" onClick={() => goTo({ atUs: answeredAt ?? invokedAt })}>
            {isBlocked ? 'Conflict: ' : ''}
            {text}{' '}
            <span class="faint">
              ({times[invokedAt]} to {answeredAt === null ? 'no answer' : times[answeredAt]})
            </span>
            <i
              class={isBlocked ? 'blocked' : ''}
              style={{
                marginLeft: percent(from, ranks.length - 1),
                width: percent(to - from, ranks.length - 1),
              }}
            />
          </button>
        );
      })}
    </div>
  );
}

function Curve({
  probability: { runs, points },
  endUs,
  atUs,
  times,
}: {
  readonly probability: Probability;
  readonly endUs: number;
  readonly atUs: number;
  readonly times: RunFrame['times'];
}): VNode {
  const x = (us: number): string => percent(Math.min(us, endUs), endUs);
  const y = (failed: number): string => percent(runs - failed, runs);
  return (
    <div class="panel" role="group" aria-label="Probability">
      <h3>Probability of the failure over time</h3>
      <svg class="curve" aria-hidden="true">
        <text x={-22} y={4}>
          100 %
        </text>
        <text x={-22} y="100%">
          0 %
        </text>
        <line class="lane" x2="100%" y1="100%" y2="100%" />
        <line class="cursor" x1={x(atUs)} x2={x(atUs)} y2="100%" />
        {points.map((point, i) => {
          const last = points[i - 1] ?? point;
          return (
            <g>
              <line
                class="cause"
                x1={x(last.atUs)}
                y1={y(last.failed)}
                x2={x(point.atUs)}
                y2={y(point.failed)}
              />
              <circle
                class="event cause"
                r={4}
                cx={x(point.atUs)}
                cy={y(point.failed)}
                onClick={() => goTo({ atUs: point.atUs })}
              />
            </g>
          );
        })}
      </svg>
      <details>
        <summary>How many of {runs} random continuations fail</summary>
        <ul>
          {points.map((point) => (
            <li>
              <button class="link" onClick={() => goTo({ atUs: point.atUs })}>
                from {times[point.atUs]}: {point.failed}
              </button>
            </li>
          ))}
        </ul>
      </details>
    </div>
  );
}
