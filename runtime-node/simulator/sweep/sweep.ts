/**
 * The sweep: many seeds of a system, on one thread or several, resumable, in shards, guided or not.
 *
 * `wavetank sim`, `check` and the bug bank all run this one. `findings.ts` shrinks and saves what it finds.
 */

import { performance } from 'node:perf_hooks';
import { COMPARISON_OPTIONS } from '../../../sim/comparison/summary.js';
import { behindThrow } from '../../../sim/processes/going-on.js';
import { groupNameOf } from '../../../sim/sweep/groups.js';
import {
  beginSweep,
  createTally,
  goalsOf,
  isOfCalmRun,
  seedsDone,
  seedsToRun,
  type SeedResult,
  type Shard,
  type SweepFailure,
  type SweepReport,
} from '../../../sim/sweep/report.js';
import { ALL_PROFILES, scenarioOfSeed } from '../../../sim/system/choose-profile.js';
import { formOf } from '../../../sim/system/form-of.js';
import { addOutcomes } from '../../../sim/system/outcome.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { packageVersion } from '../../support/version.js';
import { runCalm } from './calm-run.js';
import type { Difference } from '../comparison/sweep/changes/git.js';
import type { Finding, OnWarning } from './failure-files.js';
import { GUIDED_BLOCK, runGuided, type Hear } from './guided.js';
import { createPool, type Pool } from './pool.js';
import { createProgress } from './progress.js';
import { resumeSweep, saveSweep } from './report-file.js';
import type { Tried } from './reproduce.js';
import { isSlow, whereTimeGoes } from './slow-run.js';
import type { Standing } from './stuck-run.js';
import { RECHECK_PERCENT, type Task } from './task.js';

/**
 * The options of a sweep, mostly the flags of `wavetank sim`. Those of `Tried` say how the system was loaded; workers load it in
 * the same way.
 */
export interface SweepOptions extends Partial<Tried> {
  readonly from: number;
  /** The sweep ends when it reaches `seeds` or `seconds`. It runs at least one seed, and finishes those that it has begun. */
  readonly seeds?: number | undefined;
  readonly seconds?: number | undefined;
  readonly jobs?: number;
  /** A module that calls `serveSweep`. Without it, all seeds run in this thread. */
  readonly worker?: URL;
  readonly shard?: Shard;
  readonly report?: string;
  readonly resume?: boolean;
  readonly recheck?: number;
  readonly guided?: boolean;
  /** Default: the system's `keepGoing`. */
  readonly keepGoing?: boolean | undefined;
  /** Set if a single seed is repeated. The comparison of requests with and without faults is then skipped. */
  readonly isRepeat?: true;
  /** Limits the comparison to the routes that run this changed code. */
  readonly difference?: Difference | undefined;
  /** Stops the comparison between two batches. */
  readonly signal?: AbortSignal | undefined;
  /** Shows no progress. */
  readonly quiet?: boolean;
  /** Receives a function that returns the sweep's progress, replacing the previous one. That function reads no clock. */
  readonly onStanding?: (standing: () => Standing) => void;
  readonly onResult?: (result: SeedResult) => void;
  /** Gets each run that is not valid, with its index in the sweep. */
  readonly onFinding?: (finding: Finding, place: number) => void;
  readonly onWarning?: OnWarning;
}

/**
 * The number of seeds in one message to a worker. A worker finishes its whole task, so a sweep that may stop early hands out
 * single seeds. So does a sweep of programs, whose seeds are slow.
 */
const SEEDS_PER_TASK = 8;
const SAVE_EVERY_MS = 5_000;

/** @throws BadFile if the report to resume cannot be used. */
export async function runSweep(system: AnySystem, given: SweepOptions): Promise<SweepReport> {
  const keepGoing = given.keepGoing ?? system.keepGoing ?? false;
  const options = { ...given, keepGoing };
  const saved = startOf(system, options);
  options.onStanding?.(() => ({
    report: { ...saved, count: options.seeds ?? 0 },
    firstProfile: formOf(system).sweeping.firstProfile,
  }));
  const calm = await runCalm(system, saved, keepGoing);
  const start = {
    ...saved,
    ...addOutcomes(saved, calm ?? {}),
    failures: saved.failures.filter((each) => !isOfCalmRun(each)),
  };
  let report =
    calm?.endsSweep === true
      ? { ...start, count: options.seeds ?? 0 }
      : await runPhases(system, options, start);
  // A failing seed takes precedence, so that the run without faults does not change what a sweep finds.
  const isKnown = (failure: SweepFailure): boolean =>
    keepGoing
      ? report.failures.some((each) => groupNameOf(each) === groupNameOf(failure))
      : report.failures.some(({ verdict }) => verdict === 'invalid');
  if (calm?.finding !== undefined && (calm.endsSweep === true || !isKnown(calm.finding.failure))) {
    options.onFinding?.(calm.finding, 0);
    report = { ...report, failures: [calm.finding.failure, ...report.failures] };
  }
  if (options.report !== undefined) saveSweep(options.report, report);
  return report;
}

/** The comparison gets at most half of the time. */
async function runPhases(system: AnySystem, options: SweepOptions, start: SweepReport): Promise<SweepReport> {
  const { seconds = Infinity, jobs = 1, keepGoing = false, report: file } = options;
  if (options.isRepeat === true || !(COMPARISON_OPTIONS in system)) return runSeeds(system, options, start);
  // Import lazily, so that sweeps without the comparison do not load the simulator of programs.
  const { runComparison } = await import('../comparison/sweep/comparison.js');
  const startedAt = performance.now();
  const compared = await runComparison(system, start, {
    jobs: options.worker === undefined ? 1 : jobs,
    keepGoing,
    quiet: options.quiet === true,
    seconds: seconds / 2,
    difference: options.difference,
    isResumable: file !== undefined,
    createPool: () => poolOf(system, options, start, jobs),
    onFinding: (finding) => options.onFinding?.(finding, 0),
    onWarning: options.onWarning,
    onProgress(report) {
      const soFar = { ...report, count: options.seeds ?? 0 };
      options.signal?.throwIfAborted();
      options.onStanding?.(() => ({ report: soFar }));
      if (file !== undefined) saveSweep(file, soFar);
    },
  });
  if (compared === start) return runSeeds(system, options, start);
  const ms = Math.round(performance.now() - startedAt);
  const next = { ...compared, realMs: compared.realMs + ms };
  return (compared.failures.length > start.failures.length && !keepGoing) ||
    compared.comparison?.isUseless === true
    ? { ...next, count: options.seeds ?? 0 }
    : runSeeds(system, { ...options, seconds: seconds - ms / 1_000 }, next);
}

function poolOf(
  system: AnySystem,
  options: SweepOptions,
  { profile, from }: SweepReport,
  size: number,
): Pool {
  const settings = {
    systemFile: options.system,
    profile,
    threads: options.threads,
    variant: options.variant,
    from,
    recheckPercent: options.recheck ?? RECHECK_PERCENT,
    looksBehindThrows: options.keepGoing === true,
  };
  return createPool(size, options.worker, settings, system);
}

async function runSeeds(system: AnySystem, options: SweepOptions, start: SweepReport): Promise<SweepReport> {
  const { seconds = Infinity, jobs = 1, keepGoing = false, report: file } = options;
  const tally = createTally(start);
  const seeds = options.seeds === undefined ? Infinity : countOf(seedsToRun(start));
  const progress = createProgress({ name: system.name, seeds, seconds }, options.quiet === true);
  const startedAt = performance.now();
  const realMs = (): number => Math.round(performance.now() - startedAt);
  const reportNow = (afterMs = realMs()): SweepReport => {
    const report = tally.report(afterMs);
    return seeds === Infinity ? { ...report, count: seedsDone(report) } : report;
  };

  let heardAt = 0;
  options.onStanding?.(() => ({ report: reportNow(heardAt) }));

  let savedAt = 0;
  let isOver = false;
  let heard = 0;
  let mayExplainTime = options.quiet !== true && formOf(system).sweeping.timesSteps;
  const hear: Hear = (result, scenario, place) => {
    const failure = tally.add(result);
    heardAt = realMs();
    progress.advance();
    options.onResult?.(result);
    if (failure !== undefined)
      options.onFinding?.({ failure, report: result.report, scenario: scenario() }, place);
    const { behind } = result;
    const second = behind && tally.addBehind(behind);
    if (behind !== undefined && second !== undefined)
      options.onFinding?.({ failure: second, report: behind, scenario: behindThrow(scenario()) }, place);
    isOver ||=
      (failure?.verdict === 'invalid' && !keepGoing) || performance.now() - startedAt >= seconds * 1_000;
    heard += 1;
    // Only a passing seed is timed again, because a failed one may have a step that never ends.
    if (mayExplainTime && !isOver && failure === undefined && isSlow(heardAt, heard, jobs)) {
      mayExplainTime = false;
      progress.finish();
      process.stderr.write(`${whereTimeGoes(system, scenario()).join('\n')}\n`);
    }
    if (file !== undefined && realMs() - savedAt > SAVE_EVERY_MS) {
      savedAt = realMs();
      saveSweep(file, reportNow());
    }
  };

  const perTask = keepGoing && seconds === Infinity && !formOf(system).hasSlowRuns ? SEEDS_PER_TASK : 1;
  const pool = poolOf(system, options, start, Math.min(jobs, Math.ceil(seeds / perTask)));
  try {
    if (options.guided === true) await runGuided(pool, system, start, () => !isOver, hear);
    else {
      const tasks = tasksOf(seedsToRun(start), perTask);
      await pool.run(
        () => (isOver ? undefined : tasks.next().value),
        (result) => hear(result, () => scenarioOfSeed(system, result.report.seed), result.report.seed),
      );
    }
  } finally {
    pool.close();
    progress.finish();
  }
  return reportNow();
}

function startOf(system: AnySystem, options: SweepOptions): SweepReport {
  const { variant, profile = ALL_PROFILES, threads, from, seeds = Infinity, report } = options;
  const fresh = beginSweep({
    version: packageVersion(),
    system: system.name,
    ...(variant !== undefined && { variant }),
    profile,
    ...(threads !== undefined && { threads }),
    from,
    count: seeds,
    shard: options.shard ?? { index: 1, of: 1 },
    ...goalsOf(system),
    ...(system.accept && { accept: system.accept }),
    ...(options.guided === true && { guidedBlock: GUIDED_BLOCK }),
  });
  return options.resume === true && report !== undefined ? resumeSweep(report, fresh) : fresh;
}

function* tasksOf(all: Iterable<number>, perTask: number): Generator<Task, undefined> {
  const seeds: number[] = [];
  for (const seed of all) if (seeds.push(seed) === perTask) yield { seeds: seeds.splice(0) };
  if (seeds.length > 0) yield { seeds };
}

function countOf(seeds: Iterator<number>): number {
  let count = 0;
  while (seeds.next().done !== true) count += 1;
  return count;
}
