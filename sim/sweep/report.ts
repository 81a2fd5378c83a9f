/**
 * The result of a sweep of many seeds, as plain data. It can be stored, resumed, and merged with the results of other computers.
 * Merging is commutative, so the order in which workers finish does not matter.
 */

import { mergeComparisons, type ComparisonSummary } from './comparison-summary.js';
import { keyOf } from '../system/accept.js';
import { IMPURE } from '../system/guard.js';
import { addOutcomes, type Outcome } from '../system/outcome.js';
import { VACUOUS, type Report } from '../system/run.js';
import type { AnySystem, Verdict } from '../system/system.js';

/** Reports of format 1 lack the variant, the checks and guided blocks, and are read as they are. */
export const SWEEP_FORMAT = 2;

export interface SweepReport extends Outcome {
  readonly wavetank: 'sweep';
  readonly format: number;
  /** The version of the program. */
  readonly version: string;
  readonly system: string;
  readonly variant?: string;
  readonly profile: string;
  /** The maximum number of threads of a node, if every scenario was given several. */
  readonly threads?: number;
  /** The planned seeds: of the `count` seeds from `from` on, those that belong to the shard. */
  readonly from: number;
  readonly count: number;
  readonly shard: Shard;
  /** The seeds that have been run, as sorted and disjoint ranges. */
  readonly done: readonly Stretch[];
  readonly verdicts: Readonly<Record<Verdict, number>>;
  readonly events: number;
  readonly operations: number;
  readonly answered: number;
  readonly virtualMs: number;
  /** The real time of the sweep on the slowest computer, summed over all resumptions. */
  readonly realMs: number;
  /** The number of extra runs, by profile. `events` includes theirs. */
  readonly extraRuns?: Readonly<Record<string, number>>;
  /** The number of seeds that were run twice with the same result. */
  readonly rechecked: number;
  /** The number of valid seeds in which no client got an answer because of the faults. Absent in reports of older versions. */
  readonly vacuous?: number;
  /** In how many seeds each fault had an effect, and each coverage point was reached. */
  readonly felt: Readonly<Record<string, number>>;
  readonly reached: Readonly<Record<string, number>>;
  /** By the name of each check: in how many seeds it had something to look at. Absent in reports of older versions. */
  readonly checked?: Readonly<Record<string, number>>;
  /**
   * Present for a guided sweep: the number of consecutive seeds that form a block. The guide learns from coverage only within one
   * block, and shards get whole blocks.
   */
  readonly guidedBlock?: number;
  /** The coverage points that some seed must reach; see `System.sometimes`. */
  readonly sometimes: readonly string[];
  /** See `System.rareGoals`. @internal */
  readonly rareGoals?: readonly string[];
  /** The system's accepted failures, each with its reason. */
  readonly accept?: Readonly<Record<string, string>>;
  /** Present if the sweep began with the comparison, the check that overlapping requests leave the same data as some serial order. */
  readonly comparison?: ComparisonSummary;
  /** Every seed that is not valid, in ascending order. */
  readonly failures: readonly SweepFailure[];
}

/** One of the parts into which a sweep is split: number `index` of `of`, counted from 1. The seeds are dealt out to the parts in turn. */
export interface Shard {
  readonly index: number;
  readonly of: number;
}

/** A range of `count` seeds, beginning with `from`. */
export interface Stretch {
  readonly from: number;
  readonly count: number;
}

export interface SweepFailure {
  readonly seed: number;
  readonly verdict: Verdict;
  readonly property: string;
  readonly detail: string;
  readonly place?: string;
  readonly atMs: number;
  /** Set for a second failure of the seed, which was found by restarting a program that had thrown and continuing the run. */
  readonly isBehindThrow?: true;
  /**
   * Set only for a failure of the preliminary runs before the seeds: the fault-free run and the comparison. `verdicts` does not
   * count those.
   */
  readonly profile?: string;
  /** Set if the seed itself has passed, and this extra run of it has not. */
  readonly extra?: ExtraRun;
}

/** A run that a sweep adds to a seed. `wavetank sim --profile PROFILE --seed SEED` repeats it. */
export interface ExtraRun {
  readonly profile: string;
  readonly seed: number;
}

export type SweepPlan = Pick<
  SweepReport,
  | 'version'
  | 'system'
  | 'variant'
  | 'profile'
  | 'threads'
  | 'from'
  | 'count'
  | 'shard'
  | 'sometimes'
  | 'accept'
  | 'guidedBlock'
>;

export function beginSweep(plan: SweepPlan): SweepReport {
  return {
    wavetank: 'sweep',
    format: SWEEP_FORMAT,
    ...plan,
    done: [],
    verdicts: { valid: 0, invalid: 0, unknown: 0 },
    events: 0,
    operations: 0,
    answered: 0,
    virtualMs: 0,
    realMs: 0,
    rechecked: 0,
    vacuous: 0,
    felt: {},
    reached: {},
    failures: [],
  };
}

/**
 * The property that is broken when two runs of one scenario differ. Then the system has nondeterminism that the simulator does
 * not control.
 */
export const SAME_TWICE = 'the same run twice';

/** The result of one seed. */
export interface SeedResult {
  readonly report: Report;
  /** The seed was run twice; `divergence` says how the two runs differ, and is undefined when they do not. */
  readonly rechecked: boolean;
  readonly divergence: string | undefined;
  /** True if this run checked that steps are pure. Set only for systems whose other runs may skip that check. */
  readonly isPurityChecked?: boolean;
  /**
   * If a program threw: the report of a second run that restarts the program and continues, provided that it breaks a different
   * property.
   */
  readonly behind?: Report;
  /** Set if `report` is that of an extra run, which has not passed. */
  readonly extra?: ExtraRun;
  /** The seed's extra runs by profile, and the events of all its runs but that of `report`. */
  readonly extraRuns?: Readonly<Record<string, number>>;
  readonly extraEvents?: number;
}

/**
 * The maximum number of coverage points that a sweep counts. A machine whose fields hold arbitrary words would give new ones
 * without end.
 */
const MAX_REACHED = 50_000;

/** Accumulates the results of seeds. It mutates its own copy of the report, because a sweep is long. */
export function createTally(start: SweepReport): {
  /** Adds the result of a seed. Returns the failure that it records, if any. */
  readonly add: (result: SeedResult) => SweepFailure | undefined;
  /** Notes a second failure of a seed. */
  readonly addBehind: (report: Report) => SweepFailure | undefined;
  readonly report: (realMs: number) => SweepReport;
} {
  let sum = { ...start };
  const verdicts = { ...start.verdicts };
  const failures = [...start.failures];
  const faultEffects = new Map(Object.entries(start.felt));
  const reached = new Map(Object.entries(start.reached));
  const checked = new Map(Object.entries(start.checked ?? {}));
  const seeds: number[] = [];
  return {
    add(result) {
      const { report, rechecked, divergence, extraRuns, extraEvents = 0 } = result;
      const failure = failureOfSeed(result);
      verdicts[failure?.verdict ?? 'valid'] += 1;
      seeds.push(report.seed);
      sum = {
        ...sum,
        ...addOutcomes(sum, report),
        events: sum.events + report.events + extraEvents,
        ...(extraRuns && { extraRuns: addUp([sum.extraRuns ?? {}, extraRuns]) }),
        operations: sum.operations + report.operations,
        answered: sum.answered + report.answered,
        virtualMs: sum.virtualMs + report.virtualMs,
        rechecked: sum.rechecked + (rechecked && divergence === undefined ? 1 : 0),
        vacuous: (sum.vacuous ?? 0) + (failure === undefined && isVacuous(report) ? 1 : 0),
      };
      for (const name of Object.keys(report.felt)) faultEffects.set(name, (faultEffects.get(name) ?? 0) + 1);
      for (const name of Object.keys(report.reached)) {
        if (reached.size < MAX_REACHED || reached.has(name) || isGoal(start, name))
          reached.set(name, (reached.get(name) ?? 0) + 1);
      }
      for (const [name, isDone] of Object.entries(report.checked ?? {}))
        checked.set(name, (checked.get(name) ?? 0) + (isDone ? 1 : 0));
      if (result.isPurityChecked === true) checked.set(IMPURE, (checked.get(IMPURE) ?? 0) + 1);
      if (failure !== undefined) failures.push(failure);
      return failure;
    },
    addBehind(report) {
      const found = failureOfSeed({ report, rechecked: false, divergence: undefined });
      const failure = found && ({ ...found, isBehindThrow: true } as const);
      if (failure !== undefined) failures.push(failure);
      return failure;
    },
    report: (realMs) => ({
      ...sum,
      verdicts: { ...verdicts },
      realMs: start.realMs + realMs,
      done: joinStretches([...start.done, ...seeds.map((from) => ({ from, count: 1 }))]),
      felt: inOrder(faultEffects),
      reached: inOrder(reached),
      checked: inOrder(checked),
      failures: failures.toSorted((a, b) => a.seed - b.seed),
    }),
  };
}

/** Whether the run tested nothing, because clients sent requests and none got an answer. */
function isVacuous({ vacuity }: Report): boolean {
  return vacuity !== undefined;
}

const GIVE_A_CHECK =
  'give the system a property (`always`, `eventually`, `atEnd`), or clients that make requests';

/** The failure to report for a seed; undefined if the seed passed. */
export function failureOfSeed(result: SeedResult): SweepFailure | undefined {
  const failure = failureOfRun(result);
  return failure && result.extra ? { ...failure, extra: result.extra } : failure;
}

function failureOfRun({ report, divergence }: SeedResult): SweepFailure | undefined {
  const { seed, verdict, failure, excuse, virtualMs } = report;
  if (divergence !== undefined) {
    return { seed, verdict: 'invalid', property: SAME_TWICE, detail: divergence, atMs: virtualMs };
  }
  if (verdict === 'valid') {
    const isChecked =
      report.checked === undefined ||
      report.accepted !== undefined ||
      Object.values(report.checked).includes(true) ||
      isVacuous(report);
    return isChecked
      ? undefined
      : { seed, verdict: 'unknown', property: 'nothing was checked', detail: GIVE_A_CHECK, atMs: virtualMs };
  }
  return {
    seed,
    verdict,
    property: failure?.property ?? whyUndecided(report),
    detail: failure?.detail ?? report.vacuity ?? excuse ?? '',
    ...(failure?.place !== undefined && { place: failure.place }),
    atMs: failure === undefined ? virtualMs : Math.floor(failure.atUs / 1_000),
  };
}

function whyUndecided(report: Report): string {
  if (isVacuous(report)) return VACUOUS;
  return report.untestedAs ?? 'undecided';
}

/**
 * Merges the reports of several computers, or of several partial sweeps.
 *
 * @throws Error that says which two do not belong together, and why.
 */
export function mergeSweeps(reports: readonly SweepReport[]): SweepReport {
  const [first] = reports;
  if (first === undefined) throw new Error('there is nothing to merge: give at least one report of a sweep');
  reports.forEach((report, i) => refuseStranger(first, report, i + 1));
  const sum = (of: (report: SweepReport) => number): number =>
    reports.reduce((total, report) => total + of(report), 0);
  const done = reports.flatMap((report) => report.done);
  const failures = reports.flatMap((report) => report.failures).toSorted((a, b) => a.seed - b.seed);
  const overlap = findOverlap(done);
  if (overlap !== undefined)
    throw new Error(`seed ${overlap} is in two of the reports; give each report once`);
  return {
    ...first,
    ...addOutcomes(...reports),
    ...mergeComparisons(reports.map(({ comparison }) => comparison)),
    shard: { index: 1, of: 1 },
    done: joinStretches(done),
    verdicts: {
      valid: sum(({ verdicts }) => verdicts.valid),
      invalid: sum(({ verdicts }) => verdicts.invalid),
      unknown: sum(({ verdicts }) => verdicts.unknown),
    },
    events: sum(({ events }) => events),
    ...(reports.some(({ extraRuns }) => extraRuns) && {
      extraRuns: addUp(reports.map(({ extraRuns = {} }) => extraRuns)),
    }),
    operations: sum(({ operations }) => operations),
    answered: sum(({ answered }) => answered),
    virtualMs: sum(({ virtualMs }) => virtualMs),
    realMs: Math.max(...reports.map(({ realMs }) => realMs)),
    rechecked: sum(({ rechecked }) => rechecked),
    vacuous: sum(({ vacuous = 0 }) => vacuous),
    felt: addUp(reports.map(({ felt }) => felt)),
    reached: addUp(reports.map(({ reached }) => reached)),
    checked: addUp(reports.map(({ checked = {} }) => checked)),
    // Every shard makes the same fault-free run, so its failures are kept only once.
    failures: [
      ...failures
        .filter(isOfCalmRun)
        .filter((each, place, all) => all.findIndex((other) => keyOf(other) === keyOf(each)) === place),
      ...failures.filter((each) => !isOfCalmRun(each)),
    ],
  };
}

export function isOfCalmRun({ profile }: SweepFailure): boolean {
  return profile !== undefined;
}

const PLAN_FIELDS = [
  'version',
  'system',
  'variant',
  'profile',
  'threads',
  'from',
  'count',
  'guidedBlock',
] as const;

/** The first field of the plan in which two reports differ, which shows that they belong to different sweeps. */
export function differenceInPlan(a: SweepReport, b: SweepReport): (typeof PLAN_FIELDS)[number] | undefined {
  return PLAN_FIELDS.find((field) => a[field] !== b[field]);
}

function refuseStranger(first: SweepReport, other: SweepReport, place: number): void {
  const field = differenceInPlan(first, other);
  if (field !== undefined) {
    throw new Error(
      `report ${place} is of another sweep: its ${field} is ${other[field] ?? 'not set'}, that of the first is ${first[field] ?? 'not set'}`,
    );
  }
  if (first.shard.of !== other.shard.of) {
    throw new Error(
      `report ${place} is one of ${other.shard.of} shards, the first one of ${first.shard.of}; merge shards of one cut`,
    );
  }
}

function addUp(all: readonly Readonly<Record<string, number>>[]): Readonly<Record<string, number>> {
  const sums = new Map<string, number>();
  for (const counts of all) {
    for (const [name, count] of Object.entries(counts)) sums.set(name, (sums.get(name) ?? 0) + count);
  }
  return inOrder(sums);
}

function inOrder(counts: ReadonlyMap<string, number>): Readonly<Record<string, number>> {
  return Object.fromEntries([...counts].sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0)));
}

/** Merges ranges of seeds into as few as possible. */
export function joinStretches(stretches: readonly Stretch[]): readonly Stretch[] {
  const joined: { from: number; count: number }[] = [];
  for (const { from, count } of stretches.toSorted((a, b) => a.from - b.from)) {
    const last = joined[joined.length - 1];
    if (last !== undefined && from <= last.from + last.count) {
      last.count = Math.max(last.count, from + count - last.from);
    } else joined.push({ from, count });
  }
  return joined;
}

function findOverlap(stretches: readonly Stretch[]): number | undefined {
  const ordered = stretches.toSorted((a, b) => a.from - b.from);
  return ordered.find((stretch, i) => {
    const before = ordered[i - 1];
    return before !== undefined && stretch.from < before.from + before.count;
  })?.from;
}

/** The seeds that are still to be run, in ascending order. */
export function remainingSeeds(report: SweepReport): readonly number[] {
  return [...seedsToRun(report)];
}

/** As `remainingSeeds`, but lazily, because a sweep with only a time limit has no last seed. */
export function* seedsToRun({
  from,
  count,
  shard,
  done,
  guidedBlock = 1,
}: SweepReport): Generator<number, undefined> {
  let stretch = 0;
  const next = (seed: number): number =>
    seed + 1 + ((seed + 1 - from) % guidedBlock === 0 ? (shard.of - 1) * guidedBlock : 0);
  for (let seed = from + (shard.index - 1) * guidedBlock; seed < from + count; seed = next(seed)) {
    let known = done[stretch];
    while (known !== undefined && known.from + known.count <= seed) {
      stretch += 1;
      known = done[stretch];
    }
    if (known === undefined || seed < known.from) yield seed;
  }
}

export function seedsDone({ verdicts }: SweepReport): number {
  return verdicts.valid + verdicts.invalid + verdicts.unknown;
}

/** As `ENOUGH_SEEDS`, for rare goals. */
export const MANY_SEEDS = 10_000;

/** The goals of a system, for the plan of its sweep. */
export function goalsOf(system: AnySystem): Pick<SweepReport, 'sometimes'> {
  const { sometimes, rareGoals = [] } = system;
  return { sometimes, ...(rareGoals.length > 0 && { rareGoals }) };
}

/** The first seed that must look for the rare goals, which is costly. @param seeds undefined for a sweep that ends by its time. */
export function firstSeedForRareGoals(system: AnySystem, from: number, seeds?: number): number {
  const { rareGoals = [] } = system;
  if (rareGoals.length === 0 || (seeds ?? Infinity) < MANY_SEEDS) return Infinity;
  // Most sweeps that end by their time are far shorter.
  return seeds === undefined ? from + MANY_SEEDS / 20 : from;
}

function isGoal({ sometimes, rareGoals = [] }: SweepReport, name: string): boolean {
  return sometimes.includes(name) || rareGoals.includes(name);
}

/** The required coverage points that no seed has reached. */
export function neverReached(report: SweepReport): readonly string[] {
  const { sometimes, rareGoals = [], reached } = report;
  const goals = seedsDone(report) < MANY_SEEDS ? sometimes : [...sometimes, ...rareGoals];
  return goals.filter((name) => reached[name] === undefined);
}

/**
 * The failure rate, per 100,000 runs, above which a bug would have appeared in `cleanRuns` runs with 95 % confidence (the rule of
 * three).
 */
export function wouldHaveShown(cleanRuns: number): number {
  return Math.ceil(300_000 / Math.max(1, cleanRuns));
}
