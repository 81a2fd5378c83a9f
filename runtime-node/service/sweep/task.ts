/** A piece of a sweep, which a worker thread or the main thread runs. */

import type { Scenario } from '../../../sim/scenario/scenario.js';
import { withExtraRuns } from '../../../sim/sweep/extra-runs.js';
import { runSampled, type Sampling } from '../../../sim/sweep/purity-sample.js';
import type { SeedResult } from '../../../sim/sweep/report.js';
import { formOf } from '../../../sim/system/form-of.js';
import { runSystem, type Report } from '../../../sim/system/run.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { scenarioOfSeed } from '../../../sim/system/choose-profile.js';
import { createInspector } from './reads/inspector.js';

/** The default percentage of seeds that are run twice. */
export const RECHECK_PERCENT = 2;

/** A worker's task: seeds to draw scenarios from, or one scenario with its index in the sweep. */
export type Task =
  { readonly seeds: readonly number[] } | { readonly scenario: Scenario; readonly place: number } | 'stop';

export interface TaskSettings extends Sampling {
  /** A seed in which a program throws is run again, and goes on after the exception. */
  readonly looksBehindThrows?: boolean;
  readonly hasExtraRuns?: boolean;
}

/** The part of `SweepHooks` that a worker needs. */
export interface TaskHooks {
  /** The scenario that goes on after the failure of this run, and so may show another. Undefined if the run cannot go on. */
  readonly behindFailure?: (scenario: Scenario, report: Report) => Scenario | undefined;
}

/** @param place the index of the seed in its task, or the `place` of the task. */
export type OnResult = (result: SeedResult, place: number) => void;

export function runTask(
  task: Exclude<Task, 'stop'>,
  system: AnySystem,
  settings: TaskSettings,
  onResult: OnResult,
): void {
  const { behindFailure }: TaskHooks = formOf(system).toolHooks;
  const run = (scenario: Scenario, place: number): void => {
    // Do not run a comparison's scenario twice to check determinism: the comparison confirms its findings itself.
    if (scenario.comparison !== undefined)
      return onResult(
        { report: runSystem(system, scenario), rechecked: false, divergence: undefined },
        place,
      );
    const own = runSampled(system, scenario, settings, () => ({ inspector: createInspector() }));
    // No extra run is among the first of the sweep, which get the slow checks.
    const runExtra = (extra: Scenario): SeedResult =>
      runSampled(system, extra, { recheckPercent: 0, from: -Infinity });
    const result =
      settings.hasExtraRuns === true && 'seeds' in task ? withExtraRuns(system, own, runExtra) : own;
    const goingOn =
      settings.looksBehindThrows === true ? behindFailure?.(scenario, result.report) : undefined;
    const behind = goingOn && runSystem(system, goingOn);
    const isOther =
      behind?.failure !== undefined && behind.failure.property !== result.report.failure?.property;
    onResult(isOther ? { ...result, behind } : result, place);
  };
  if ('seeds' in task) task.seeds.forEach((seed, place) => run(scenarioOfSeed(system, seed), place));
  else run(task.scenario, task.place);
}
