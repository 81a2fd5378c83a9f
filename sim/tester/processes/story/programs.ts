/**
 * Makes the rows of a failure report for a run of programs. It marks how the chosen actions relate to each other, and adds the
 * faults that have no row of their own.
 */

import type { OwnStory } from '../../../story/form.js';
import type { Timeline } from '../../../trace/timeline.js';
import type { Failure } from '../../../world/state.js';
import { isCall, isRoutine, placeOf, withRemark, type Action, type ProgramRun } from './actions.js';
import type { InjectedFault, RunFacts } from '../../../story/facts.js';
import { faultStory } from '../../../story/fault-entries.js';
import { hintFor } from './hints.js';
import { marksOf } from './marks.js';
import { remedyFor } from './remedies.js';
import { nearFaultsAndEnd } from './recent-steps.js';
import { many, type Entry } from '../../../story/rows.js';
import { selectActions } from './selection.js';
import { isBareBegin, verbOf } from './statements.js';
import { suspectsOf } from './suspects.js';
import { Tasks } from './tasks.js';
import type { WatchedRun } from '../../../story/watch.js';

/** The maximum number of rows for `--verbose`, which shows the last ones. */
const MAX_VERBOSE = 5_000;
const MAX_FAULTS = 4;
/**
 * A tolerance of one step when the positions of two actions are compared. The end of a process may be listed before the last
 * action of the same step.
 */
const ONE_STEP = 1;
/** If a process ends within this many microseconds of a fault, the fault counts as the cause. */
const SAME_US = 5_000;
/** These faults get no row of their own, because the rows that they affect mention them. */
const TOLD_IN_ROWS = new Set(['SessionFault', 'ServiceFault']);
const CUTS_POWER = /^(Crash|Blackout|TornWrite)/;
/** The faults whose effects can outlast them. */
const LASTING = /^(Crash|Signal|Deploy|Failover|Kill|Clock|Blackout|PowerCut|Pause|FullDisk|FailSync)/;

/** @param plain the run of the same scenario without its variant. */
export function programStory(
  { timeline, facts }: WatchedRun,
  run: ProgramRun,
  failure: Failure,
  plain: ProgramRun | undefined,
): OwnStory {
  const tasks = new Tasks(run.actions);
  const { comparison } = timeline.trace.header.scenario;
  const compared = comparison?.type === 'experiment' ? comparison : undefined;
  const suspects = suspectsOf(
    run,
    tasks,
    facts,
    failure,
    compared?.first?.at?.of === 'job' ? 'all' : compared?.tables,
  );
  const diverges = plain && firstDiverging(run, plain);
  const { actions: chosen, misses } = selectActions(tasks, suspects, diverges);
  const hasMessages = run.actions.some(({ kind }) => kind === 'messages');
  const told = run.actions.filter((action) => chosen.has(action) && !(hasMessages && isStep(action)));
  const ends = hasMessages ? [] : processEnds(run, told, failure, suspects.isStall);

  const marks = marksOf(run, tasks, told, misses);
  const mark = (action: Action | undefined, text: string): void =>
    void (action !== undefined && marks.set(action, [...(marks.get(action) ?? []), text]));
  mark(suspects.since, 'the property has been false since this commit');
  mark(diverges, 'the bug first matters here: the correct code does something else');
  const sourceOf = sourceWords(run);
  const entryOf = (action: Action): Entry =>
    (marks.get(action) ?? []).reduce((entry, text) => withRemark(entry, 'mark', text), {
      ...action.entry,
      ...sourceOf(action),
    });

  const every = run.actions.filter((action) => !isRoutine(action));
  const allFaults = faultStory(timeline, facts, {
    focusUs: failure.atUs,
    endUs: failure.atUs,
    most: Infinity,
  }).entries;
  const query = run.queries.get(failure.property);
  const remedy = compared === undefined ? [] : remedyFor(run, tasks, failure.property, compared);
  const story = {
    detail:
      query === undefined || !suspects.isStall || suspects.since !== undefined
        ? []
        : ['It has been false from the start.'],
    hint:
      remedy.length > 0
        ? remedy
        : hintFor({
            isCompared: compared?.tables !== undefined,
            run,
            failure,
            suspects,
            told,
            calmUs: timeline.trace.header.scenario.calm.atMs * 1_000,
          }),
    all: [...allFaults, ...every.slice(-MAX_VERBOSE).map(entryOf)],
  };
  if (hasMessages) {
    const steps = nearFaultsAndEnd(timeline, facts, every.filter(isStep).map(entryOf), failure.atUs);
    const marked =
      diverges && isStep(diverges) && !steps.entries.some(({ place }) => place === placeOf(diverges))
        ? [diverges]
        : [];
    const others = leftOut(
      every.filter((action) => !isStep(action)),
      new Set(told),
    );
    return {
      ...story,
      entries: [...steps.entries, ...[...told, ...marked].map(entryOf)],
      leftOut: [...steps.leftOut, ...others],
    };
  }
  const shown = [...new Set([...told, ...ends])].sort((a, b) => placeOf(a) - placeOf(b));
  const faultRows = faultsOf(timeline, facts, shown, failure, suspects.isStall);
  const faults = faultStory(
    timeline,
    { ...facts, injected: faultRows, stall: undefined },
    { focusUs: failure.atUs, endUs: failure.atUs, tellsEnds: false },
  );
  const rows = shown.filter((action) => !repeatsFault(action, faultRows) || marks.has(action));
  return {
    ...story,
    entries: [...faults.entries, ...joinAnswers(rows, entryOf, faults.entries)],
    leftOut: leftOut(
      every,
      new Set(shown),
      facts.injected.filter(
        (each) =>
          each.atUs <= failure.atUs && !faultRows.includes(each) && !TOLD_IN_ROWS.has(each.fault.type),
      ).length,
    ),
  };
}

/** All actions from `fromUs` up to and including `endUs`. */
export function programSpan(
  timeline: Timeline,
  facts: RunFacts,
  run: ProgramRun,
  fromUs: number,
  endUs: number,
): readonly Entry[] {
  const sourceOf = sourceWords(run);
  const entries = run.actions
    .filter((action) => action.entry.atUs >= fromUs && action.entry.atUs <= endUs && !isRoutine(action))
    .map((action) => ({ ...action.entry, ...sourceOf(action) }));
  return nearFaultsAndEnd(timeline, facts, entries, endUs, fromUs).entries;
}

/**
 * Whether the action is anything but a database statement, a Redis command or a handshake. If a run has a protocol without a
 * parser, these actions are chosen for the report by time, and not by the data that they touch.
 */
function isStep(action: Action): boolean {
  return !isCall(action) && action.kind !== 'handshake';
}

function firstDiverging({ actions }: ProgramRun, plain: ProgramRun): Action | undefined {
  // Compare the rows without their results, because a result depends on what happens later.
  const entriesOf = (all: readonly Action[]): readonly Entry[] =>
    all.map((action) => (isStep(action) ? action.entry : { ...action.entry, parts: [action.title] }));
  const entries = entriesOf(actions);
  const first = firstDifferent(entries, entriesOf(plain.actions));
  return first && actions[entries.indexOf(first)];
}

/**
 * The first row of `entries` that differs from `plain`, the rows of the same scenario without the variant. Programs are compared
 * by whole runs, because a program has no state from which one step could be repeated.
 */
function firstDifferent(entries: readonly Entry[], plain: readonly Entry[]): Entry | undefined {
  const inOrder = (list: readonly Entry[]): readonly Entry[] =>
    list.toSorted((a, b) => a.atUs - b.atUs || a.place - b.place);
  const textOf = (entry: Entry | undefined): string =>
    JSON.stringify([entry?.atUs, entry?.who, entry?.parts]);
  const others = inOrder(plain);
  return inOrder(entries).find((entry, i) => textOf(entry) !== textOf(others[i]));
}

/**
 * Returns a function that gives the source location for the row of an action: the innermost line of the user's code. The calling
 * line is added for BEGIN, COMMIT and ROLLBACK, and for a line with several callers, as in a helper function.
 */
function sourceWords({ actions }: ProgramRun): (action: Action) => Pick<Entry, 'source'> {
  const uses = new Map<string, Set<string>>();
  for (const {
    lines: [line, caller],
  } of actions)
    if (line !== undefined && caller !== undefined)
      uses.set(line, (uses.get(line) ?? new Set<string>()).add(caller));
  const answering = new Set(
    actions.flatMap(({ kind, lines }) => (kind === 'answer' ? (lines[0] ?? []) : [])),
  );

  return (action) => {
    const {
      kind,
      lines: [line, caller],
    } = action;
    if (line === undefined || (kind === 'answer' && answering.size === 1 && caller === undefined)) return {};
    const isHelper =
      ['begin', 'commit', 'rollback'].includes(verbOf(action) ?? '') || (uses.get(line)?.size ?? 0) > 1;
    return {
      source: caller !== undefined && isHelper ? `${line} < ${caller}` : line,
    };
  };
}

/** The process exits that the report shows: those that interrupt a shown action, and those that lie between the shown actions. */
function processEnds(
  { actions, clients }: ProgramRun,
  told: readonly Action[],
  failure: Failure,
  isStall: boolean,
): readonly Action[] {
  const hosts = new Set(told.flatMap(({ host, peer, cause }) => [host, peer, cause?.server]));
  const ends = actions.filter(
    ({ kind, host }) => kind === 'end' && host !== clients && (hosts.has(host) || told.length === 0),
  );
  const [from, until] = [told[0]?.entry.atUs ?? 0, told.at(-1)?.entry.atUs ?? failure.atUs];
  const between = ends.filter(({ entry }) => entry.atUs >= from && entry.atUs <= until);
  const cuts = told.flatMap((action) =>
    action.entry.isCutByEnd === true
      ? (ends.find((end) => placeOf(end) > placeOf(action) - ONE_STEP) ?? [])
      : [],
  );
  const next =
    isStall && between.length === 0 && !told.some(({ isAwaited }) => isAwaited)
      ? ends.find(({ entry }) => entry.atUs > until)
      : undefined;
  const before = isStall || told.some(isCall) ? undefined : ends.findLast(({ entry }) => entry.atUs < from);
  const losses = between.filter(({ losesWrites }) => losesWrites);
  return [
    ...cuts.slice(0, 2),
    ...between.slice(0, 1),
    ...(told.some(({ kind }) => kind === 'end') ? [] : between.slice(-1)),
    ...losses.slice(-2),
    ...[next ?? [], between.length > 0 ? [] : (before ?? [])].flat(),
  ];
}

/** The faults that explain a row of the report: those that end a shown process, and those that are active while a shown action fails. */
function faultsOf(
  { subject }: Timeline,
  { injected }: RunFacts,
  shown: readonly Action[],
  { atUs: endUs }: Failure,
  isStall: boolean,
): readonly InjectedFault[] {
  const hosts = new Set(shown.flatMap(({ host, peer, cause }) => [host, peer, cause?.server]));
  const [from, until] = [shown[0]?.entry.atUs ?? 0, isStall ? (shown.at(-1)?.entry.atUs ?? endUs) : endUs];
  const hasCalls = shown.some((each) => isCall(each) || each.kind === 'handshake');
  const hasFault = shown.some(({ entry }) => entry.fault !== undefined);
  const ranks = injected.map((injection): number => {
    const { fault, atUs, node } = injection;
    const untilUs = 'untilMs' in fault ? fault.untilMs * 1_000 : atUs;
    const host = node === undefined ? undefined : subject.names?.[node - 1];

    if (TOLD_IN_ROWS.has(fault.type) || atUs > until || (host !== undefined && !hosts.has(host))) return 0;
    const isEnding = /^(Crash|Signal|Deploy|Failover|KillAt|Blackout)/.test(fault.type);
    const end = shown.find(
      (each) =>
        each.kind === 'end' &&
        each.host === (host ?? each.host) &&
        each.entry.atUs >= atUs &&
        (fault.type === 'Deploy' || (each.end !== undefined && each.end !== 'error')),
    );
    if (isEnding) {
      const isLast = !injected.some(
        (other) =>
          other.node === node &&
          other.atUs > atUs &&
          other.atUs <= (end?.entry.atUs ?? 0) &&
          LASTING.test(other.fault.type),
      );
      return end !== undefined &&
        isLast &&
        (fault.type === 'Deploy' || end.entry.atUs <= (fault.type === 'Crash' ? atUs : untilUs) + SAME_US)
        ? 3
        : 0;
    }
    if (hasCalls && (fault.type === 'ClockDrift' || (isStall && fault.type.startsWith('Clock')))) return 0;
    if (/Disk|Sync/.test(fault.type) && !shown.some(({ kind }) => kind === 'file')) return 0;
    if (LASTING.test(fault.type)) return untilUs >= from || (fault.type === 'ClockJump' && !hasCalls) ? 2 : 0;
    // The remaining faults, such as those of the network, get a row only if no shown row mentions a fault already.
    return !hasFault &&
      shown.some(
        (each) =>
          each.entry.atUs >= atUs && each.entry.atUs <= untilUs && (each.hasFailed === true || !hasCalls),
      )
      ? 1
      : 0;
  });
  return injected
    .map((fault, place) => ({ fault, rank: ranks[place] ?? 0 }))
    .filter(({ rank }) => rank > 0)
    .reverse()
    .sort((a, b) => b.rank - a.rank)
    .slice(0, MAX_FAULTS)
    .map(({ fault }) => fault);
}

/** Whether the row of a fault already says all about this end of a process. */
function repeatsFault(
  { end, losesWrites = false, entry }: Action,
  faults: readonly InjectedFault[],
): boolean {
  return (
    (end === 'signal' || (end === 'power cut' && !losesWrites)) &&
    faults.some(
      ({ atUs, fault }) =>
        Math.abs(atUs - entry.atUs) <= SAME_US &&
        (fault.type === 'Signal' ? fault.signal === 'SIGKILL' : CUTS_POWER.test(fault.type)),
    )
  );
}

/** Joins a request and its answer into one row if the report has nothing between them. */
function joinAnswers(
  actions: readonly Action[],
  entryOf: (action: Action) => Entry,
  faults: readonly Entry[],
): readonly Entry[] {
  const entries: Entry[] = [];
  actions.forEach((action, place) => {
    const [entry, last] = [entryOf(action), entries.at(-1)];
    const isNext =
      last !== undefined && action.answers !== undefined && action.answers === actions[place - 1];
    if (
      !isNext ||
      last.who !== entry.who ||
      faults.some((fault) => fault.place > last.place && fault.place < entry.place)
    )
      return void entries.push(entry);
    const joined = {
      ...(entry.source !== undefined && { source: entry.source }),
      ...last,
      parts: [`${last.parts.join()} => ${action.title}`],
    };
    const withFault = entry.fault === undefined ? joined : withRemark(joined, 'fault', entry.fault);
    entries[entries.length - 1] =
      entry.mark === undefined ? withFault : withRemark(withFault, 'mark', entry.mark);
  });
  return entries;
}

function leftOut(all: readonly Action[], shown: ReadonlySet<Action>, faults = 0): readonly string[] {
  const toldRequests = new Set([...shown].map(({ cause }) => cause));
  const hidden = all.filter((action) => !shown.has(action) && !isBareBegin(action));
  const requests = new Set(
    hidden.flatMap(({ cause }) => (cause === undefined || toldRequests.has(cause) ? [] : cause)),
  );
  const ofTold = hidden.filter(({ cause }) => cause !== undefined && toldRequests.has(cause)).length;
  const others = hidden.filter(({ cause }) => cause === undefined).length;
  const counts = [
    requests.size > 0 ? many(requests.size, 'other request') : [],
    ofTold > 0 ? `${many(ofTold, 'row')} of the requests above` : [],
    others > 0 ? `${many(others, 'row')} outside requests` : [],
    faults > 0 ? many(faults, 'fault') : [],
  ].flat();
  return counts.length === 0 ? [] : [`${counts.join(', ')} (--verbose has all)`];
}
