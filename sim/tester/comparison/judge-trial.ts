/**
 * Judges one trial. A difference from the serial orders is a failure only if nothing explains it: not chance, not data beside the
 * work, and not a background job that mends it later.
 */

import { assert } from '../../../core/machine/assert.js';
import { WAIT_MS, type Trial } from '../../scenario/comparison.js';
import { ask, REPEATS, trialOf, type Asking } from './asking.js';
import { judgeFault } from './judge-fault.js';
import { judgeJob } from './judge-job.js';
import { judgeRace } from './judge-race.js';
import { haveSameStatuses, type Outcome } from './outcome.js';
import { noiseBetween } from './repeats.js';
import { writtenByRestart } from './restart.js';
import {
  differingColumns,
  differingTables,
  outcomeWithout,
  surplus,
  timeless,
  viewOf,
  type View,
} from './rows.js';
import { journalsIn } from './side-data.js';
import { probeSideData } from './side-probes.js';
import {
  isBroken,
  NOT_DONE,
  ONCE,
  outcomeNamed,
  TWICE,
  verdictOf,
  type Reference,
  type Rules,
  type Verdict,
} from './verdict.js';

/** The rules of one experiment. Its trials add to `noise` and set `sideData`. */
export interface Learning extends Rules {
  readonly noise: Set<string>;
  sideData?: readonly string[];
  /** Whether each trial has a run of its own. Only then is a failing trial repeated with a long wait for background work. */
  readonly isFresh: boolean;
}

export interface Judged {
  readonly verdict: Verdict | undefined;
  readonly references: readonly Reference[];
}

interface Serial {
  readonly name: string;
  readonly trial: Trial;
  /** For the requests A and B: the index of the request's answer in this serial trial, or -1 if the trial does not send it. */
  readonly places: readonly number[];
  readonly hasJobs: boolean;
}

const SUCCESSES_WITHOUT_WORK = ['answered but not done', 'ignored write', 'swallowed error'];

const isFaultOfJob = ({ type, at }: Trial): boolean => type === 'fault' && at?.of === 'job';

export function* judgeTrial(trial: Trial, whole: Outcome, rules: Learning): Asking<Judged> {
  assert(whole.isReached, () => `a trial is judged, but its ${trial.type} has not happened`);
  const serials = serialsOf(trial, whole);
  const references = yield* referencesOf(serials, 0);
  const ofRestart = isFaultOfJob(trial) ? [] : yield* writtenByRestart(trial, whole, references);
  const outcome = outcomeWithout(whole, ofRestart);
  const allowed = [...references];
  let verdict = judge(trial, outcome, allowed, rules);
  for (let round = 1; round <= REPEATS && verdict !== undefined; round += 1) {
    for (const again of yield* referencesOf(
      serials.filter((each) => each.trial.calls.length > 0),
      round,
    )) {
      const before = outcomeNamed(references, again.name);
      for (const name of noiseBetween(before, again.outcome)) rules.noise.add(name);
      // A repeat also counts as an allowed result, unless state that earlier trials left in the service's memory may have changed
      // it.
      if (haveSameStatuses(before, again.outcome) && trial.reads === undefined) allowed.push(again);
    }
    verdict = judge(trial, outcome, allowed, rules);
  }
  // No data is wrong, so none can be beside the work, or be mended.
  if (verdict?.property === 'error in overlap') return { verdict, references };
  const mayBeSideData = trial.type === 'fault' ? verdict !== undefined : isBroken(verdict);
  if (mayBeSideData && rules.sideData === undefined && trial.at?.of !== 'job' && trial.reads === undefined) {
    const names: string[] = [];
    for (const call of trial.calls) names.push(...(yield* probeSideData(trial, call, rules)));
    rules.sideData = [...new Set(names)];
    verdict = judge(trial, outcome, allowed, rules);
  }
  if (isBroken(verdict)) verdict = exceptJournals(trial, outcome, allowed, rules) ?? verdict;
  if (isBroken(verdict) && rules.isFresh)
    verdict = yield* isFaultOfJob(trial)
      ? afterLease(trial, outcome, allowed, rules)
      : afterWaits(trial, outcome, references, verdict, rules, ofRestart);
  return { verdict, references };
}

function judge(
  trial: Trial,
  outcome: Outcome,
  references: readonly Reference[],
  rules: Rules,
): Verdict | undefined {
  if (trial.type !== 'fault')
    return judgeRace(
      outcome,
      references.filter((each) => each.isEager !== true || !hasRacingJobs(each.outcome)),
      rules,
    );
  return (isFaultOfJob(trial) ? judgeJob : judgeFault)(trial, outcome, references, rules);
}

function judgeWithout(
  names: readonly string[],
  trial: Trial,
  outcome: Outcome,
  references: readonly Reference[],
  rules: Rules,
): Verdict | undefined {
  const rest = references.map((each) => ({ ...each, outcome: outcomeWithout(each.outcome, names) }));
  return judge(trial, outcomeWithout(outcome, names), rest, rules);
}

/** A warning, if the trial fails only because of a journal. */
function exceptJournals(
  trial: Trial,
  outcome: Outcome,
  references: readonly Reference[],
  rules: Rules,
): Verdict | undefined {
  const tables = journalsIn([outcome, ...references.map((each) => each.outcome)], rules);
  return tables.length === 0 || isBroken(judgeWithout(tables, trial, outcome, references, rules))
    ? undefined
    : verdictOf('side data', `only ${tables.join(', ')} is wrong, to which most routes add a row`, tables);
}

/** Whether two jobs have read the same rows before either wrote them. Such an outcome is no serial order. */
function hasRacingJobs({ statements }: Outcome): boolean {
  const all = statements.filter(({ when }) => when === 'background');
  return all.some(({ shape, digest, tables, writes }, place) => {
    const later = writes
      ? []
      : all.slice(place + 1).filter((each) => each.tables.some((table) => tables.includes(table)));
    const [next] = later;
    return next?.shape === shape && next.digest === digest && later.some((each) => each.writes);
  });
}

/** Gives background work time to mend the data. Leases and sweepers often take an hour to clear up half-done work. */
function* afterWaits(
  trial: Trial,
  outcome: Outcome,
  references: readonly Reference[],
  failure: Verdict,
  rules: Rules,
  ofRestart: readonly string[],
): Asking<Verdict> {
  const { property, tables } = failure;
  const view = (of: Outcome): View => viewOf(timeless(of), of.changes, rules.noise);
  const hadJob = ({ statements }: Outcome): boolean =>
    statements.some(({ when, writes }) => when === 'background' && writes);
  // A slow job may have had its turn only in this trial, and still be due in the serial orders.
  const isAhead =
    hadJob(outcome) && references.some((each) => each.outcome.answers.length > 0 && !hadJob(each.outcome));
  for (const waitMs of property === 'half done' ? [WAIT_MS.short, WAIT_MS.long] : [WAIT_MS.short]) {
    const later = outcomeWithout(yield* ask({ ...trial, waitMs }), ofRestart);
    if (differingTables(view(outcome), view(later)).length === 0 && !isAhead) continue;
    const time = waitMs === WAIT_MS.short ? 'six minutes' : 'an hour';
    const waiting = serialsOf(trial, outcome).map((each) => ({ ...each, trial: { ...each.trial, waitMs } }));
    const waited = yield* referencesOf(waiting, 0);
    const [once, onceLater] = [references, waited].map(
      (all) => all.find(({ name }) => name === ONCE)?.outcome,
    );
    // A job that mends a new row may count its attempts there. Those columns were right before.
    const marks = tables.flatMap((table) => {
      if (once === undefined || onceLater === undefined || later.changes[table]?.removed.length !== 0)
        return [];
      const wrong = differingColumns(table, view(outcome), view(once));
      return (
        differingColumns(table, view(later), view(onceLater))?.filter(
          (name) => wrong?.includes(name) === false,
        ) ?? []
      );
    });
    const verdict = judgeWithout(marks, trial, later, waited, rules);
    // A job that completes the work may leave rows of its own. It must not change others, or repeat a call.
    const isCompleted =
      SUCCESSES_WITHOUT_WORK.includes(property) &&
      isBroken(verdict) &&
      verdict.tables.every(
        (table) =>
          !tables.includes(table) &&
          later.changes[table]?.kind === 'table' &&
          later.changes[table].removed.length === 0,
      );
    if (tables.length > 0 && (!isBroken(verdict) || isCompleted))
      return verdictOf(
        'wrong for a while',
        `the data in ${tables.join(', ')} is wrong for a while, but right within ${time}`,
        tables,
      );
    const stored = tables.filter((table) => outcome.changes[table]?.kind !== 'calls');
    const isSwept = (table: string): boolean => {
      const left = surplus(view(outcome).get(table), once && view(once).get(table));
      return (
        left.length > 0 &&
        left.every(({ type }) => type === 'new') &&
        surplus(left, view(later).get(table)).length === left.length
      );
    };
    if (
      property === 'half done' &&
      outcome.answers.at(-1)?.isSuccess === true &&
      stored.length > 0 &&
      stored.every(isSwept)
    )
      return verdictOf(
        'wrong for a while',
        `it leaves a row in ${stored.join(', ')}, which a job marks within ${time}`,
        stored,
      );
  }
  return failure;
}

/** Judges the fault of a job again after the whole wait, because other jobs change the data in that time too. */
function* afterLease(
  trial: Trial,
  outcome: Outcome,
  references: readonly Reference[],
  rules: Rules,
): Asking<Verdict | undefined> {
  const { until: _, waitMs = trial.fault === 'stall' ? WAIT_MS.lease : WAIT_MS.short, ...rest } = trial;
  const later = outcome.untilMs - outcome.fromMs >= waitMs ? outcome : yield* ask({ ...rest, waitMs });
  const waiting = serialsOf(trial, outcome).map((each) => ({ ...each, trial: { ...each.trial, waitMs } }));
  const verdict = judgeJob(trial, later, references, rules);
  return isBroken(verdict)
    ? judgeJob(trial, later, [...references, ...(yield* referencesOf(waiting, 0))], rules)
    : verdict;
}

function* referencesOf(serials: readonly Serial[], round: number): Asking<readonly Reference[]> {
  const references: Reference[] = [];
  for (const { name, trial, places, hasJobs } of serials) {
    // Without a request, a job or a wait nothing changes, so that needs no trial.
    const isEmpty =
      trial.calls.length === 0 && !hasJobs && trial.waitMs === undefined && trial.reads === undefined;
    const outcome = isEmpty ? NOTHING : yield* ask(trial, round);
    references.push({
      name,
      outcome,
      answers: places.map((place) => outcome.answers[place]),
      isEager: trial.type === 'eager',
    });
  }
  return references;
}

const NOTHING: Outcome = {
  answers: [],
  changes: {},
  statements: [],
  requests: [],
  fromMs: 0,
  untilMs: 0,
  isReached: true,
};

function serialsOf(trial: Trial, { answers, statements }: Outcome): readonly Serial[] {
  const { type, calls } = trial;
  const serial = (name: string, order: readonly number[], kind: Trial['type'] = 'serial'): Serial => ({
    name,
    trial: trialOf(
      kind,
      trial,
      order.flatMap((call) => calls[call] ?? []),
    ),
    places: calls.map((_, call) => order.indexOf(call)),
    hasJobs: statements.some(({ when, writes }) => when === 'background' && writes),
  });
  if (isFaultOfJob(trial)) return [serial(ONCE, [0])];
  if (type === 'fault') return [serial(NOT_DONE, []), serial(ONCE, [0]), serial(TWICE, [0, 0])];
  const accepted = answers.flatMap(({ isSuccess }, call) => (isSuccess ? call : []));
  // A client may send its next request as soon as it has an answer. So if the service works on after answering, the orders that
  // do not wait for that work are allowed too.
  const hasLateWork =
    calls[0]?.as !== 'job' && statements.some(({ when, writes }) => when !== 'in time' && writes);
  return [
    serial('A then B', [0, 1]),
    serial('B then A', [1, 0]),
    ...(accepted.length < 2
      ? [serial(accepted.length === 0 ? 'neither' : `only ${'AB'[accepted[0] ?? 0]}`, accepted)]
      : []),
    ...(hasLateWork
      ? [serial('A, at once B', [0, 1], 'eager'), serial('B, at once A', [1, 0], 'eager')]
      : []),
  ];
}
