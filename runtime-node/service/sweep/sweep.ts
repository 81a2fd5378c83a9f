/**
 * The sweep: many seeds of a system, on one thread or several, resumable, in shards, guided or not.
 *
 * `wavetank sim`, `check` and the bug bank all run this one. `findings.ts` shrinks and saves what it finds.
 */

import { performance } from 'node:perf_hooks';
import { present } from '../../../core/machine/assert.js';
import { QUICK_SEEDS, scenarioOfExtra } from '../../../sim/sweep/extra-runs.js';
import { groupNameOf } from '../../../sim/sweep/groups.js';
import {
  beginSweep,
  createTally,
  firstSeedForRareGoals,
  goalsOf,
  isOfCalmRun,
  seedsDone,
  seedsToRun,
  type SeedResult,
  type SweepFailure,
  type SweepReport,
} from '../../../sim/sweep/report.js';
import { needsMoreSeeds } from '../../../sim/sweep/verdict.js';
import { ALL_PROFILES, scenarioOfSeed } from '../../../sim/system/choose-profile.js';
import { formOf } from '../../../sim/system/form-of.js';
import { addOutcomes } from '../../../sim/system/outcome.js';
import { ENOUGH_SEEDS } from '../../../sim/system/property.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { packageVersion } from '../../adapter/support/version.js';
import { Budget, BUDGET } from './budget.js';
import { runCalm } from './calm-run.js';
import { GUIDED_BLOCK, runGuided, type Hear } from './guided.js';
import { sweepHooksOf, requireHooks } from './hooks.js';
import type { SweepOptions } from './options.js';
import { createPool, type Pool } from './pool.js';
import { createProgress } from './progress.js';
import { resumeSweep, saveSweep } from './report-file.js';
import { isSlow, whereTimeGoes } from './slow-run.js';
import { RECHECK_PERCENT, type Task } from './task.js';

/**
 * The number of seeds in one message to a worker. A worker finishes its whole task, so a sweep that may stop early hands out
 * single seeds.
 */
const SEEDS_PER_TASK = 8;
const SAVE_EVERY_MS = 5_000;

/** @throws BadFile if the system or the report to resume cannot be used. */
export async function runSweep(system: AnySystem, given: SweepOptions): Promise<SweepReport> {
  requireHooks(system);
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
  // The steps are fixed, so the number of jobs does not change the seeds.
  while (options.mayGoOn === true && calm?.finding === undefined && needsMoreSeeds(report)) {
    const seeds = Math.min(ENOUGH_SEEDS, 2 * seedsDone(report));
    report = await runSeeds(system, { ...options, seeds }, { ...report, count: seeds });
  }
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

/** Runs the system's own phase, if it has one, and then the seeds in the time that is left. */
async function runPhases(system: AnySystem, options: SweepOptions, start: SweepReport): Promise<SweepReport> {
  const { seconds = Infinity, jobs = 1 } = options;
  const { runPhase } = sweepHooksOf(system);
  const phase =
    options.isRepeat === true
      ? undefined
      : await runPhase?.(system, start, options, () => poolOf(system, options, start, jobs));
  if (phase === undefined) {
    const hasBudget =
      options.mayGoOn === true && options.guided !== true && formOf(system).sweeping.hasBudget === true;
    return hasBudget ? runBudget(system, options, start) : runSeeds(system, options, start);
  }
  const { report, endsSweep } = phase;
  if (endsSweep) return { ...report, count: options.seeds ?? 0 };
  return runSeeds(system, { ...options, seconds: seconds - (report.realMs - start.realMs) / 1_000 }, report);
}

function runBudget(system: AnySystem, options: SweepOptions, start: SweepReport): Promise<SweepReport> {
  const plan = { ...start, count: BUDGET.seeds };
  return runSeeds(system, { ...options, seeds: BUDGET.seeds }, plan, new Budget(plan, options.seeds ?? 1));
}

function poolOf(
  system: AnySystem,
  options: SweepOptions,
  { profile, from }: SweepReport,
  size: number,
): Pool {
  const showsCoverage = options.coverage === true || options.guided === true || options.report !== undefined;
  const settings = {
    systemFile: options.system,
    profile,
    threads: options.threads,
    variant: options.variant,
    from,
    countsFrom: showsCoverage ? -Infinity : firstSeedForRareGoals(system, from, options.seeds),
    recheckPercent: options.recheck ?? RECHECK_PERCENT,
    looksBehindThrows: options.keepGoing === true,
    hasExtraRuns: options.isRepeat === true || (options.seeds ?? Infinity) > QUICK_SEEDS,
  };
  return createPool(size, options.worker, settings, system);
}

async function runSeeds(
  system: AnySystem,
  options: SweepOptions,
  start: SweepReport,
  budget?: Budget,
): Promise<SweepReport> {
  const { seconds = Infinity, jobs = 1, keepGoing = false, report: file } = options;
  const tally = createTally(start);
  const seeds = options.seeds === undefined ? Infinity : countOf(seedsToRun(start));
  const goal = budget === undefined ? { seeds } : { seeds: Infinity, share: (): number => budget.spent };
  const progress = createProgress({ name: system.name, seconds, ...goal }, options.quiet === true);
  const startedAt = performance.now();
  const realMs = (): number => Math.round(performance.now() - startedAt);
  const reportNow = (afterMs = realMs()): SweepReport => {
    const report = tally.report(afterMs);
    return seeds === Infinity || budget !== undefined ? { ...report, count: seedsDone(report) } : report;
  };

  let heardAt = 0;
  options.onStanding?.(() => ({ report: reportNow(heardAt) }));

  let savedAt = 0;
  let isOver = budget?.spent === 1;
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
    if (behind !== undefined && second !== undefined) {
      const goingOn = present(
        sweepHooksOf(system).behindFailure?.(scenario(), result.report),
        () => `seed ${result.report.seed} has a second failure, but no scenario that goes on after its first`,
      );
      options.onFinding?.({ failure: second, report: behind, scenario: goingOn }, place);
    }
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

  const hearSeed = (result: SeedResult): void => {
    const { extra, report } = result;
    hear(
      result,
      () => (extra ? scenarioOfExtra(system, extra) : scenarioOfSeed(system, report.seed)),
      report.seed,
    );
  };
  const hearInBudget = (result: SeedResult): void => {
    for (const each of budget?.due(result) ?? []) if (!isOver) hearSeed(each);
    isOver ||= budget?.spent === 1;
  };

  const usual = keepGoing && seconds === Infinity && budget === undefined ? SEEDS_PER_TASK : 1;
  const perTask = formOf(system).seedsPerTask?.(usual) ?? usual;
  const pool = poolOf(system, options, start, Math.min(jobs, Math.ceil(seeds / perTask)));
  try {
    if (options.guided === true) await runGuided(pool, system, start, () => !isOver, hear);
    else {
      const tasks = tasksOf(seedsToRun(start), perTask);
      await pool.run(
        () => (isOver ? undefined : tasks.next().value),
        budget === undefined ? hearSeed : hearInBudget,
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
  return options.resume === true && report !== undefined
    ? resumeSweep(report, fresh, options.mayGoOn)
    : fresh;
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
