/** The layout, which is the same for a simulation, a trace, a recording and a real cluster. */

import type { VNode } from 'preact';
import type { Frame, View } from '../../../../sim/page/protocol.js';
import { capitalized } from '../../../../sim/page/words.js';
import { BranchBar, ComparisonPanel } from './branches.js';
import { BugPanel } from './bug.js';
import { Cluster } from './cluster.js';
import { FaultControls, RequestControls } from './controls.js';
import { CostPanel } from './costs.js';
import { SpaceTime } from './diagram.js';
import { FailurePanels, hasNodesBeside } from './failure.js';
import { HandPanels } from './hand.js';
import { Header } from './header.js';
import { CallsPanel, FlightsPanel, StatePanel, StepPanel } from './inspector.js';
import { RingLegend } from './legend.js';
import { LessonPanel } from './lesson.js';
import { LoadPanels, StatusPanel, SystemPanels } from './live.js';
import { Choice, Message, Panel } from './parts.js';
import { look, update, type Player } from './player.js';
import { Timeline } from './timeline.js';
import { VerdictPanel } from './verdict.js';
import { labelOf } from './words.js';

export function App(player: Player): VNode {
  const { frame, view, error, notice, isBehind, isOpening } = player;
  return (
    <>
      <Header />
      <main aria-busy={isBehind || isOpening}>
        <div class="row">
          <h1>{isOpening ? 'Opening …' : (frame?.title ?? 'Nothing is open')}</h1>
          {frame?.run && <BranchBar run={frame.run} atUs={frame.atUs} />}
        </div>
        {error !== undefined && (
          <Message kind="error" role="alert" text={error} onClose={() => update({ error: undefined })} />
        )}
        {notice !== undefined && error === undefined && (
          <Message kind="notice" role="status" text={notice} onClose={() => update({ notice: undefined })} />
        )}
        {frame && <Panels frame={frame} view={view} />}
      </main>
      {frame && <Timeline player={player} frame={frame} />}
    </>
  );
}

function Panels({ frame, view }: { readonly frame: Frame; readonly view: View }): VNode {
  const { run, bug, cluster, notes } = frame;
  return (
    <>
      {run?.lesson && <LessonPanel lesson={run.lesson} />}
      {run?.verdict !== undefined && run.failure === undefined && <VerdictPanel run={run} />}
      {run?.hand && <HandPanels frame={frame} hand={run.hand} />}
      {run?.failure ? (
        <FailurePanels frame={frame} run={run} failure={run.failure} />
      ) : (
        bug && <BugPanel bug={bug} />
      )}
      {/* Without a report, the notes say why, and the failure's panel has them. */}
      {(run?.failure === undefined || run.report !== undefined) &&
        notes.map((note) => <p class="faint note">{note}</p>)}
      {(bug === undefined || cluster.nodes.length > 0) && <Columns frame={frame} view={view} />}
    </>
  );
}

/** The panels about the nodes. They are left out for a gallery bug that has only a recorded report, and so no nodes. */
function Columns({ frame, view }: { readonly frame: Frame; readonly view: View }): VNode {
  const { run, live, cluster, groups, group, words } = frame;
  const isScheduled = run?.controls?.schedule !== undefined;
  const controls = isScheduled ? undefined : run?.controls;
  const selected = cluster.nodes.find(({ node }) => node === view.node);
  const isAlone = run?.failure !== undefined && cluster.nodes.length === 1 && selected !== undefined;
  const canAct = controls !== undefined && (!controls.isCalm || controls.requests !== 'none');
  return (
    <div class="columns">
      <div class="stack">
        {(!isAlone || groups.length > 1) && (
          <Panel title={words.hasRoles ? 'Cluster' : capitalized(words.members)} kind="picture">
            {groups.length > 1 && (
              <Choice
                label="Group"
                value={group}
                options={groups}
                onChoice={(value) => look({ group: Number(value) })}
              />
            )}
            <Cluster
              picture={cluster}
              selected={view.node}
              controls={controls}
              hasTable={!hasNodesBeside(frame)}
            />
            <RingLegend hasMessages={run !== undefined} />
          </Panel>
        )}
        {run?.comparison && <ComparisonPanel comparison={run.comparison} node={view.node} />}
        {live && <SystemPanels live={live} />}
        {run && !isAlone && <SpaceTime run={run} n={frame.n} nodes={cluster.nodes.map(({ node }) => node)} />}
        {frame.costs && <CostPanel key={frame.title} {...frame.costs} />}
        {run?.step && <StepPanel step={run.step} n={frame.n} />}
      </div>
      <div class="stack">
        {canAct && selected && (
          <Panel title={`${capitalized(words.noun)} ${labelOf(view.node)}`} kind="controls">
            <FaultControls controls={controls} selected={selected} cluster={cluster} />
            <RequestControls controls={controls} node={view.node} />
          </Panel>
        )}
        {live && <StatusPanel live={live} />}
        {live && <LoadPanels live={live} />}
        {run && <StatePanel state={run.state} view={view} />}
        {run && run.calls.length > 0 && <CallsPanel calls={run.calls} />}
        {/* It comes and goes while the run plays, so nothing is below it. */}
        {run && !run.hand && cluster.flights.length > 0 && (
          <FlightsPanel flights={cluster.flights} canLose={controls !== undefined} />
        )}
      </div>
    </div>
  );
}
