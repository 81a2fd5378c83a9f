/** Lists the trials of an experiment. It first sends the requests one at a time, to see their statements in this start state. */

import { assert } from '../../../core/machine/assert.js';
import {
  MAX_REPEATS,
  WAIT_MS,
  type Call,
  type Screened,
  type Trial,
  type TrialFault,
} from '../../scenario/comparison.js';
import { ask, trialOf, type Asking, type Setting } from './asking.js';
import { ANY_TABLE, footprintOf, succeeds, writtenBy, type Outcome } from './outcome.js';
import { faultPointsOf, holdsOf, MAX_POINTS, meets, pointsOf, spread, type Point } from './points.js';
import { differingTables, keyOf, viewOf } from './rows.js';

export interface TrialList {
  readonly trials: readonly Trial[];
  /** Why there are none, although the request succeeded in the tour. */
  readonly untried?: string;
  /** Set if a request has more points than `MAX_POINTS`. */
  readonly isCut?: boolean;
}

const NONE: TrialList = { trials: [] };
const MOST = { doubleHolds: 2, jobHolds: 3, jobKills: 6 };
/** The classes of SQLSTATE for a value that does not fit, and for a broken constraint. */
const OF_VALUES = /^2[23]/;

export function* listTrials(experiment: Screened, noise: ReadonlySet<string>): Asking<TrialList> {
  const { type, calls } = experiment;
  const needed = type === 'faults' || type === 'job faults' ? 1 : 2;
  assert(
    calls.length === needed,
    () => `the experiment "${type}" has ${calls.length} requests instead of ${needed}`,
  );
  if (type === 'job faults') return yield* jobFaultsOf(experiment);
  if (type === 'faults')
    return yield* faultsOf(yield* withFittingIds(experiment, [...calls, ...calls]), calls);
  if (calls.every(({ step }) => experiment.racing?.includes(step))) return NONE;
  if (type === 'race') return yield* overlapsOf(experiment, noise);
  const setting = yield* withFittingIds(experiment, calls);
  const once = yield* ask(trialOf('serial', setting, calls.slice(0, 1)));
  const written = [...writtenBy(once), ANY_TABLE];
  if (
    !once.statements.some(({ tables, insertsInto }) =>
      tables.some((table) => table !== insertsInto && written.includes(table)),
    )
  )
    return NONE;
  const twice = yield* ask(trialOf('serial', setting, calls));
  // A request whose repeat changes nothing more comes no nearer to a limit.
  const view = (of: Outcome): ReturnType<typeof viewOf> => viewOf(of, of.changes, noise);
  if (!succeeds(twice) || differingTables(view(once), view(twice)).length === 0) return NONE;
  const { answers } = yield* ask(trialOf('limit', { start: setting.start }, calls.slice(0, 1)));
  const successes = answers.filter(({ isSuccess }) => isSuccess).length;
  if (successes < 2 || successes >= MAX_REPEATS) return NONE;
  return yield* overlapsOf({ ...experiment, start: { ...setting.start, repeats: successes - 1 } }, noise);
}

/** A marked id has nine digits, which a service may cut off. If Postgres refuses a value only with such ids, they are not marked. */
function* withFittingIds<Some extends Setting>(setting: Some, calls: readonly Call[]): Asking<Some> {
  const { sqlState = '' } = yield* ask(trialOf('serial', setting, calls));
  if (!OF_VALUES.test(sqlState) || setting.start.ids === 'plain') return setting;
  const plain = { ...setting, start: { ...setting.start, ids: 'plain' } };
  return (yield* ask(trialOf('serial', plain, calls))).sqlState === sqlState ? setting : plain;
}

function whyUseless(alone: Outcome, mustWrite: boolean): string | undefined {
  if (!succeeds(alone)) return alone.problem ?? 'it does not succeed again from the same tables';
  return mustWrite && writtenBy(alone).length === 0 ? 'it writes nothing the second time' : undefined;
}

function* overlapsOf(experiment: Screened, noise: ReadonlySet<string>): Asking<TrialList> {
  const { type, calls, reads, start, racing = [] } = experiment;
  const isOwn = ({ step, loginOf, sibling, as }: Call): boolean =>
    step === start.step && (loginOf ?? sibling ?? as) === undefined;
  const isAsInTour = type === 'race' && start.ahead === undefined && start.aged === undefined;
  let setting: Setting = experiment;
  // A request is more likely to fail in the start state of the other one, so it is tried first.
  for (const call of calls.toSorted((a, b) => Number(isOwn(a)) - Number(isOwn(b)))) {
    if (isOwn(call)) setting = yield* withFittingIds(setting, [call]);
    const untried = whyUseless(yield* ask(trialOf('serial', setting, [call])), reads === undefined);
    if (untried !== undefined) return isOwn(call) && isAsInTour ? { trials: [], untried } : NONE;
  }
  // An experiment that waits for a slow job holds only that job. Others have held the requests.
  if (experiment.periodMs !== undefined) {
    const first = yield* ask(trialOf('serial', setting, calls.slice(0, 1)));
    const holds = jobHoldsOf(first, yield* ask(trialOf('serial', setting, calls.slice(1))));
    return { trials: holds.map(({ at }) => ({ ...trialOf('overlap', setting, calls), at })) };
  }
  setting = yield* withFittingIds(setting, calls);
  const sides: Side[] = [];
  for (const order of [calls, calls.toReversed()]) sides.push(yield* sideOf(setting, order));
  const [a, b] = sides as [Side, Side];
  const isOneStep = calls[0]?.step === calls[1]?.step && calls[1]?.sibling === undefined;
  const isIndependent = !isOneStep && reads === undefined && areIndependent(a, b, noise);

  const trials: Trial[] = [];
  let isCut = false;
  const isTwin = JSON.stringify(calls[0]) === JSON.stringify(calls[1]);
  for (const side of isTwin ? [a] : sides) {
    if (racing.includes(side.calls[0]?.step ?? -1)) continue;
    const other = side === a ? b : a;
    const overlap = ({ at }: Point): Trial => ({ ...trialOf('overlap', setting, side.calls), at });
    // A stale cache can come from any statement, also from the last one.
    const holds =
      reads === undefined ? holdsOf(side.points, footprintOf(other.alone), side.isStale) : side.points;
    if (isIndependent) {
      const last = side.points.findLast(({ commits }) => commits);
      trials.push(...spread(holds.filter((each) => each.commits && each !== last)).map(overlap));
      continue;
    }
    isCut ||= holds.filter(({ at }) => at.nth === 1).length > MAX_POINTS;
    trials.push(...spread(holds).map(overlap), ...jobHoldsOf(side.alone, other.alone).map(overlap));
    // A service may clear its cache right before it sends a commit.
    for (const point of spread(holds.filter(({ commits }) => commits && reads !== undefined)))
      trials.push({ ...overlap(point), side: 'statement' });
    for (const [point, { at }] of doubleHoldsOf(side, other)) trials.push({ ...overlap(point), andAt: at });
  }
  const isAtOnce = !isIndependent && !calls.some(({ step }) => racing.includes(step));
  return { trials: isAtOnce ? [...trials, trialOf('overlap', setting, calls)] : trials, isCut };
}

/** One request of a pair. It is the first of `calls`. */
interface Side {
  readonly calls: readonly Call[];
  readonly alone: Outcome;
  /** The outcome of the order in which it comes second. */
  readonly second: Outcome;
  readonly points: readonly Point[];
  /** Whether a statement gets another answer, or is not sent, if the other request comes first. */
  readonly isStale: (point: Point) => boolean;
}

function* sideOf(setting: Setting, calls: readonly Call[]): Asking<Side> {
  const alone = yield* ask(trialOf('serial', setting, calls.slice(0, 1)));
  const second = yield* ask(trialOf('serial', setting, calls.toReversed()));
  const later = pointsOf(second.statements.filter(({ call }) => call === 1));
  const digests = new Map(later.map(({ at, digest }) => [`${at.nth} ${at.shape}`, digest]));
  const all = pointsOf(alone.statements);
  const isAbsent = ({ at }: Point): boolean => !digests.has(`${at.nth} ${at.shape}`);
  const differs = ({ at, digest }: Point): boolean =>
    digest === undefined || digests.get(`${at.nth} ${at.shape}`) !== digest;
  // If all other statements are the same, a missing read has come from a cache.
  const isCached = (each: Point): boolean =>
    isAbsent(each) && !each.writes && !each.commits && setting.reads === undefined;
  const isSame = all.every((each) => isCached(each) || !differs(each));
  return { calls, alone, second, points: all, isStale: (each) => !isSame && differs(each) };
}

/** Whether neither request changes what the other reads, and they write different rows. Only a part of their work can then matter. */
function areIndependent(a: Side, b: Side, noise: ReadonlySet<string>): boolean {
  const isPlain = ({ points, isStale, alone }: Side): boolean =>
    points.length === alone.statements.length &&
    !points.some((each) => isStale(each) || each.kind !== 'sql' || (each.locks === true && !each.writes));
  const rowsOf = ({ alone }: Side): readonly string[] =>
    Object.entries(alone.changes).flatMap(([table, change]) =>
      change.removed.map((row) => `${table} ${keyOf(change, row)}`),
    );
  // Requests that run the same code can also meet in one of its variables.
  const codeOf = ({ points }: Side): string => points.map(({ shape }) => shape).join();
  const view = ({ second }: Side): ReturnType<typeof viewOf> => viewOf(second, second.changes, noise);
  const rows = new Set(rowsOf(a));
  return (
    isPlain(a) &&
    isPlain(b) &&
    (codeOf(a) !== codeOf(b) || a.calls[1]?.sibling !== undefined) &&
    !rowsOf(b).some((row) => rows.has(row)) &&
    differingTables(view(a), view(b)).length === 0
  );
}

/** A job is held back at its last reads before a write. */
function jobHoldsOf(alone: Outcome, other: Outcome): readonly Point[] {
  const points = pointsOf(alone.statements, 'job').filter(
    (each) => each.writes || meets(each, footprintOf(other)),
  );
  return spread(
    points.filter(({ writes }, place) => !writes && points[place + 1]?.writes === true),
    MOST.jobHolds,
  );
}

/**
 * A later transaction of one request can deadlock with an earlier one of the other. So the first request waits between its
 * transactions, and the second between two locks.
 */
function doubleHoldsOf({ points, alone }: Side, other: Side): readonly (readonly [Point, Point])[] {
  const lastWrite = points.findLastIndex(
    ({ kind, writes, locks }) => kind === 'sql' && (writes || locks === true),
  );
  const commits = points.filter(
    (each, place) => each.kind === 'sql' && each.commits && !each.writes && place < lastWrite,
  );
  const locks = other.points
    .filter((each) => each.locks === true || each.commits)
    .filter(
      (each, place, all) =>
        each.locks === true && all[place + 1]?.locks === true && meets(each, footprintOf(alone)),
    );
  return spread(commits, MOST.doubleHolds).flatMap((commit) =>
    spread(locks, MOST.doubleHolds).map((lock) => [commit, lock] as const),
  );
}

function* faultsOf(setting: Setting, calls: readonly Call[]): Asking<TrialList> {
  const outcome = yield* ask(trialOf('serial', setting, calls));
  const untried = whyUseless(outcome, true);
  if (untried !== undefined) return { trials: [], untried };
  const all = faultPointsOf(pointsOf(outcome.statements));
  const inTime = all.filter(({ when }) => when === 'in time');
  // A kill after the last commit has the same effect as a lost answer, so it is skipped. It is kept for a request with an
  // idempotency key, which the service may hold in memory.
  const hasKey = outcome.requests[0]?.idempotencyKey !== undefined;
  const trials = (fault: TrialFault, points: readonly Point[]): readonly Trial[] =>
    spread(points).map(({ at }) => ({ ...trialOf('fault', setting, calls), at, fault }));
  return {
    trials: [
      ...trials(
        'lost statement',
        all.filter(({ kind, commits }) => kind === 'sql' && commits),
      ),
      ...trials(
        'lost answer',
        inTime.filter(({ kind }) => kind === 'sql' || kind === 'call'),
      ),
      // The service may time out on its first write, while the write still takes effect or its transaction stays open.
      ...trials('late answer', inTime.filter(({ kind, writes }) => writes && kind !== 'command').slice(0, 1)),
      ...(['lost statement', 'error'] as const).flatMap((fault) =>
        trials(
          fault,
          all.filter(({ kind }) => kind === 'call'),
        ),
      ),
      ...trials('failed write', firstWritesInTransactions(pointsOf(outcome.statements))),
      // The kills come last, because they also destroy the login sessions in the service's memory.
      ...trials('kill', inTime.filter(({ commits }) => commits).slice(0, hasKey ? undefined : -1)),
    ],
    isCut: all.filter(({ at }) => at.nth === 1).length > MAX_POINTS,
  };
}

/** After an error that the service ignores, COMMIT rolls back without an error. A broken connection would let it fail. */
function firstWritesInTransactions(points: readonly Point[]): readonly Point[] {
  const writes = points.filter(({ targets, when }) => targets !== undefined && when === 'in time');
  return writes.filter(
    (point) => !point.commits && point === writes.find(({ targets }) => targets?.[0] === point.targets?.[0]),
  );
}

function* jobFaultsOf(experiment: Screened): Asking<TrialList> {
  const serial = trialOf('serial', experiment, experiment.calls);
  const outcome = yield* ask(serial);
  const untried = whyUseless(outcome, false);
  if (untried !== undefined) return { trials: [], untried };
  const seen = pointsOf(outcome.statements, 'job');
  if (!seen.some(({ writes }) => writes)) return NONE;
  // Another job may have had its turn by chance. The job of this request runs in the repeat too.
  const shapes = new Set((yield* ask(serial, 1)).statements.map(({ shape }) => shape));
  const all = seen.filter(({ shape }) => shapes.has(shape));
  const last = all.findLastIndex(({ writes }) => writes);
  const until = all[last]?.shape;
  if (until === undefined) return NONE;
  // The job is over with its last write to a polled table. Otherwise a chore may still have to mark it as done.
  const isEnd =
    all[last]?.tables.some((table) => outcome.polled?.includes(table)) === true ||
    outcome.polled?.length === 0;
  const points = isEnd ? all.slice(0, last) : all;
  const fault = ({ at }: Point, kind: TrialFault): Trial => ({ ...serial, type: 'fault', at, fault: kind });
  const slow = points.filter(
    ({ kind, writes, commits }, place) =>
      kind !== 'command' && (commits || (!writes && all[place + 1]?.writes === true)),
  );
  const kills = points.filter(({ commits }) => commits);
  return {
    trials: [
      ...spread(slow, MOST.jobHolds).map((point) => fault(point, 'late answer')),
      ...spread(kills, MOST.jobKills).map((point) => ({
        ...fault(point, 'kill'),
        waitMs: WAIT_MS.lease,
        until,
      })),
      ...spread(
        kills.filter(({ kind }) => kind !== 'command'),
        MOST.jobHolds,
      ).map((point) => fault(point, 'stall')),
    ],
    isCut: kills.filter(({ at }) => at.nth === 1).length > MOST.jobKills,
  };
}
