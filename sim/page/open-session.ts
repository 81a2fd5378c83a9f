/** Opens the session that the browser viewer asks for: files, a gallery bug, a lesson, a simulated cluster or a live node. */

import { canMeasureCosts } from '../costs/table.js';
import type { BugNotes } from '../story/bug-notes.js';
import { STORE_SYSTEM } from '../system/forms.js';
import type { AnySystem } from '../system/system.js';
import type { TraceHeader } from '../trace/record.js';
import { searchProbability, type ProbabilityPoint } from '../why/probability.js';
import { effectiveUs, isHandAction, withAction, type Action } from './actions.js';
import { activeFaults } from './active-faults.js';
import {
  act,
  actionsUpTo,
  canUndo,
  choose,
  createBranches,
  fork,
  replace,
  restore,
  type Branches,
} from './branches.js';
import { beginMeasurement, type CostMeasurement } from './cost-plot.js';
import { NOT_CHECKED_AGAIN } from './doubt.js';
import { exploredIn } from './explored-system.js';
import { exportRun } from './export/export-run.js';
import { findBug, notesOf, openBug, type GalleryBug } from './gallery.js';
import type { OpenLesson } from './lessons/open-lesson.js';
import { liveSession } from './live-session.js';
import { openFiles, type Decode, type Opened, type StoreFiles } from './open-file.js';
import { playgroundOf } from './playground.js';
import { requireScenario } from './problems.js';
import type { Command, Position } from './protocol.js';
import { recordedSession } from './recorded-session.js';
import { placeIn, runFrame } from './run-frame.js';
import type { Session } from './session.js';
import { simulatedRun } from './simulated-run.js';
import type { SourceReader } from './source.js';
import { accountOfRun } from './story.js';

/** What the viewer needs the store's code for (`store-views.ts`). */
export interface StoreViews extends StoreFiles {
  openExported(text: string): Opened;
  openLesson(id: string, store: AnySystem): OpenLesson;
}

const CONTINUATIONS = 20;
const SHORT_RUN_LINES = 5_000;

/**
 * Opens a session for the viewer's `Open` command.
 *
 * @param store is called only for a source that needs it, and before anything is changed.
 * @param own a system of the user.
 * @param reader reads the source of that system.
 * @throws Error that says what is wrong with the file or the link.
 */
export function openSession(
  { source, actions, branches: linked }: Extract<Command, { readonly type: 'Open' }>,
  decode: Decode,
  store: () => StoreViews,
  own?: AnySystem,
  gallery: readonly GalleryBug[] = [],
  reader?: SourceReader,
): Session {
  if (source.type === 'Live') return liveSession();
  const readerFor = ({ run }: Opened): SourceReader | undefined =>
    own !== undefined && isOf(own, run.record.timeline.trace.header) ? reader : undefined;
  if (source.type === 'Exported') {
    const opened = store().openExported(source.text);
    return runSession(
      createBranches(opened, false),
      () => opened.run.account?.start ?? { atUs: 0 },
      undefined,
    );
  }
  if (source.type === 'Files' || source.type === 'Bug') {
    const bug = source.type === 'Bug' ? findBug(source.id, gallery) : undefined;
    if (bug !== undefined && 'report' in bug) return recordedSession(bug.notes, bug.report);
    const runnable = gallery.filter((each) => 'system' in each);
    const systems = [...(own === undefined ? [] : [own]), ...new Set(runnable.map(({ system }) => system))];
    const opened =
      bug === undefined
        ? openFiles(
            source.type === 'Files' ? source.files : [],
            systems,
            decode,
            store,
            source.type === 'Files' ? source.window : {},
          )
        : openBug(bug);
    const branches = createBranches(opened, false);
    const { record } = branches.shown.run;
    const { isOver } = record;
    record.changed = readerFor(opened)?.changed;
    if (record.changed !== undefined) record.doubt ??= NOT_CHECKED_AGAIN;
    if (linked !== undefined) restore(branches, actions, linked);
    else if (actions !== undefined) fork(branches, actions);
    const notes = notesOf(opened, runnable);
    const start = (): Position =>
      actions === undefined
        ? (startOfStory(opened, notes !== undefined) ??
          (isOver && record.failure === undefined ? { atUs: 0 } : {}))
        : {};
    return runSession(branches, start, undefined, readerFor(opened), notes);
  }
  const lesson = source.type === 'Lesson' ? store().openLesson(source.id, store().system) : undefined;
  const system = (lesson === undefined ? own : undefined) ?? store().system;
  const scenario = requireScenario(
    source.type === 'Lesson' ? lesson?.scenario : playgroundOf(system, source),
    system,
  );
  const variant = scenario.variant === undefined ? '' : `, variant ${scenario.variant}`;
  const title = lesson?.title ?? `Simulated cluster: ${system.name}${variant}`;
  const branches = createBranches(
    { title, run: simulatedRun(system, scenario, false), origin: { system, scenario } },
    true,
  );
  if (linked !== undefined) restore(branches, actions, linked);
  else if (actions !== undefined) replace(branches, actions);
  const isByHand = isHandAction(branches.shown.actions.at(-1));
  return runSession(
    branches,
    () => (isByHand ? {} : { atUs: lesson?.startUs ?? 0 }),
    lesson,
    readerFor(branches.opened),
  );
}

/** Entities are recorded as nodes of the store. */
function isOf(own: AnySystem, { scenario, origin }: TraceHeader): boolean {
  if (origin === 'recording' && own.entities !== undefined) return true;
  return scenario.system === (origin === 'exploration' ? exploredIn(own) : own).name;
}

/** Where the story of a failure opens. It is searched for only in a short run, because a long run would delay the viewer. */
function startOfStory({ run, origin }: Opened, isOfGallery: boolean): Position | undefined {
  const { failure, timeline } = run.record;
  const { header, lines } = timeline.trace;
  // The states of a recording are computed when it is opened.
  const isShortFailure =
    failure !== undefined && (lines.length <= SHORT_RUN_LINES || header.origin === 'recording');
  if (origin?.scenario.schedule === undefined && !isShortFailure) return undefined;
  while (run.approach({}));
  return accountOfRun(run, origin?.system, isOfGallery)?.start;
}

function runSession(
  branches: Branches,
  start: () => Position,
  lesson: OpenLesson | undefined,
  reader?: SourceReader,
  bug?: BugNotes,
): Session {
  const system = branches.opened.origin?.system;
  const measured = system !== undefined && canMeasureCosts(system) ? system : undefined;
  let costs: CostMeasurement | undefined;
  return {
    get start() {
      return start();
    },
    get firstNode() {
      const { nodes, trace } = branches.shown.run.record.timeline;
      if (trace.header.origin !== 'recording') return undefined;
      return nodes.find((node) => trace.lines.some((line) => line.node === node));
    },
    handle(command) {
      switch (command.type) {
        case 'Act':
          return perform(branches, command.action);
        case 'Press':
          return press(branches, command.key);
        case 'Undo':
          if (canUndo(branches.shown)) replace(branches, branches.shown.actions.slice(0, -1));
          return {};
        case 'Resume':
          return resume(branches);
        case 'Branch':
          fork(branches, actionsUpTo(branches.shown.actions, command.atUs));
          return undefined;
        case 'Switch':
        case 'Compare':
        case 'Remove':
          choose(branches, command.type, command.branch);
          return undefined;
        case 'Solve':
          fork(branches, lesson?.solve() ?? []);
          branches.compared = undefined;
          return start();
        case 'Measure':
          costs = measured && beginMeasurement(measured, command);
          return undefined;
        case 'Estimate':
          estimate(branches);
          return undefined;
        default:
          return undefined;
      }
    },
    approach(position) {
      const { shown, compared } = branches;
      return (
        shown.run.approach(position) ||
        compared?.run.approach({ atUs: placeIn(shown.run.record, position).atUs }) === true
      );
    },
    work() {
      const { shown, compared } = branches;
      return (
        shown.run.work() ??
        compared?.run.work() ??
        costs?.work() ??
        (shown.search?.next().done === false ? 'Estimating the probability of the failure' : undefined)
      );
    },
    picture(view) {
      const { shown } = branches;
      const at = placeIn(shown.run.record, view.position);
      shown.seenUs = Math.max(shown.seenUs, at.atUs);
      return {
        ...runFrame(branches, view, lesson?.frame(shown.run.record, at.n), bug !== undefined, reader),
        ...(bug && { bug }),
        ...(measured && { costs: { sizes: measured.sizes ?? [], plot: costs?.plot() } }),
      };
    },
    exported: () => exportRun({ ...branches.opened, run: branches.shown.run }, undefined, reader),
    scenario: () => branches.shown.run.record.timeline.trace.header.scenario,
  };
}

function press(branches: Branches, key: string): Position {
  const { actions, run } = branches.shown;
  const action = run.hand?.actions.get(key);
  if (action === undefined) throw new Error('That step is no longer possible. Choose another one.');
  replace(branches, [...actions, action]);
  return {};
}

function perform(branches: Branches, action: Action): Position | undefined {
  const { actions, run } = branches.shown;
  if (action.type === 'ByHand' || (action.type === 'Finish' && run.hand !== undefined)) {
    (action.type === 'ByHand' ? fork : replace)(branches, [...actions, action]);
    branches.compared = undefined;
    return {};
  }
  if (isDone(branches, action)) return undefined;
  if (action.type !== 'Finish') {
    const isAfterEnd = run.record.isOver && action.atUs >= run.record.endUs;
    act(branches, action);
    // The run is then checked again, and the page shows the answer with the new verdict.
    if (action.type === 'Ask' && isAfterEnd) return {};
    return action.type === 'Lose' ? undefined : { atUs: effectiveUs(action) };
  }
  // Limit the operations of the store's clients to those already begun. A client retries an operation until a node answers, so it
  // has begun at most one more than the nodes have received.
  const isOurs = branches.opened.origin?.system.name === STORE_SYSTEM;
  act(branches, isOurs ? { ...action, operations: branches.shown.run.record.calls.length + 1 } : action);
  return {};
}

/** Whether the fault of the action is active already, or the faults have ended. A second click then changes nothing. */
function isDone({ shown, opened: { origin } }: Branches, action: Action): boolean {
  const { timeline } = shown.run.record;
  const { scenario } = timeline.trace.header;
  if (action.type === 'Finish')
    return shown.actions.some((one) => one.type === 'Finish' && one.atUs < action.atUs);
  const added = origin && withAction(scenario, action, origin.system).faults[scenario.faults.length];
  const timeless = (fault: unknown): string => JSON.stringify({ ...(fault as object), atMs: 0, untilMs: 0 });
  return (
    added !== undefined &&
    activeFaults(timeline, action.atUs).some(
      ({ fault }) => timeless(scenario.faults[fault]) === timeless(added),
    )
  );
}

/** Makes a branch in which the faults end where the user has healed them, but no check begins. */
function resume(branches: Branches): Position | undefined {
  const { actions, run } = branches.shown;
  const place = actions.findIndex(({ type }) => type === 'Finish');
  const finish = actions[place];
  if (finish === undefined) return undefined;
  const { atUs } = finish;
  const ends = activeFaults(run.record.timeline, atUs).map(({ fault }) => ({ type: 'End', atUs, fault }));
  fork(branches, [...actions.slice(0, place), ...ends]);
  branches.compared = undefined;
  return { atUs: effectiveUs(finish) };
}

function estimate({ shown, opened: { origin } }: Branches): void {
  if (origin === undefined) return;
  const points: ProbabilityPoint[] = [];
  shown.probability = { runs: CONTINUATIONS, points };
  shown.search = searchProbability(origin.system, shown.run.record.timeline.trace.header.scenario, {
    runs: CONTINUATIONS,
    onPoint(point) {
      points.push(point);
      points.sort((a, b) => a.atUs - b.atUs);
    },
  });
}
