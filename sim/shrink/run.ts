/**
 * Shrinks a failure with real runs of a system. The failure of a user's state machine is shrunk as a schedule, an explicit list
 * of steps. Any other failure is shrunk by removing faults and operations.
 */

import { withNodeDown, withoutLasting } from '../scenario/lasting.js';
import type { Scenario } from '../scenario/scenario.js';
import { migrateScenario } from '../scenario/migrations/migrate.js';
import { watchRun, type WatchedRun } from '../story/watch.js';
import { isAboutCosts } from '../system/cost-limits.js';
import { formOf } from '../system/form-of.js';
import { operationsOf, pinFaults } from '../system/pin.js';
import { isStall } from '../system/stall.js';
import type { AnySystem, System } from '../system/system.js';
import { createBudget, scheduleBudget, timedBudget, hasLimit, type Budget } from './budget.js';
import { foundIn, ownShrinker, type ShrunkRun } from './hooks.js';
import type { Failing } from './schedule/search.js';
import { savedScenario, shrinkSchedule } from './schedule/shrink.js';
import { scenarioOf } from './schedule/trial.js';
import {
  isSameFailure,
  type ShrinkOptions,
  type ShrinkProgress,
  type ShrinkStep,
  type Shrunk,
} from './shrink.js';
import { sizeOf, type Size } from './size.js';
import type { Found } from './steps.js';
import { failureOf, shrinkTimed } from './timed.js';

/** A schedule with more events than this may be a bad local minimum, so the search restarts from a smaller scenario. */
const RESTART_EVENTS = 60;
const SMALL = { faults: 3, operations: 10, events: 120 };

/**
 * Shrinks a failing scenario: it removes steps, faults and operations for as long as the run still fails.
 *
 * @returns undefined when the scenario does not fail.
 */
export function shrinkRun<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  options: ShrinkOptions<Settings> = {},
): Shrunk<Settings> | undefined {
  const any = system as unknown as AnySystem;
  const current = migrateScenario(scenario, system.rules);
  if (ownShrinker(any, current) !== undefined) {
    const watch = (each: Scenario): WatchedRun => watchRun(any, each);
    const shrunk = shrinkWatched(any, watch(current), options as ShrinkOptions<unknown>, watch);
    if (shrunk === undefined) return undefined;
    const { run: _, ...result } = shrunk;
    return result as Shrunk<Settings>;
  }
  const pinned = pinFaults(system, current);
  const failure = failureOf(system, pinned);
  return failure && shrinkFailing(system, pinned, failure, options);
}

/**
 * As `shrinkRun`, for a run that `watchRun` has just made.
 *
 * @param watch runs a shrunk scenario and records it, so that the caller can make its report without another run.
 */
export function shrinkWatched(
  system: AnySystem,
  run: WatchedRun,
  options: ShrinkOptions<unknown>,
  watch: (scenario: Scenario) => WatchedRun,
): ShrunkRun | undefined {
  const { scenario } = run.timeline.trace.header;
  const failure = foundIn(run);
  if (failure === undefined) return undefined;
  const shrink = ownShrinker(system, scenario);
  return shrink === undefined
    ? shrinkFailing(system, scenario, failure, options)
    : shrink(system, run, failure, options, watch);
}

function shrinkFailing<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  given: Scenario<Settings>,
  failure: Found,
  options: ShrinkOptions<Settings>,
): Shrunk<Settings> | undefined {
  if (failure.isOfTwin === true) {
    // Only the twin's own run has the steps that lead to the failure.
    const twin = withNodeDown(given);
    const own = failureOf(system, twin);
    if (own?.property === failure.property) return shrinkFailing(system, twin, own, options);
  }
  const pinned = failure.lasting === undefined ? withoutLasting(given) : given;
  const hasSchedules = system.rules?.hasSchedules === true;
  let size = sizeOf(pinned, failure);
  if (isAboutCosts(system, failure.property))
    return { scenario: pinned, failure, before: size, size, runs: 1, steps: [], unfinished: false };
  // The caller's `allows` and `smaller` work on faults and operations, and not on schedules.
  const hasOwnRules = (options.allows ?? options.smaller) !== undefined;
  // A system that assumes a fixed message delay (`linkMs`) is not shrunk as a schedule, because removing steps makes timers late,
  // which that assumption rules out.
  // A schedule has no lasting condition either, so it cannot show a stall under one.
  const isTimed =
    !hasSchedules ||
    (failure.lasting !== undefined && isStall(failure)) ||
    (pinned.schedule === undefined && hasLoad(pinned)) ||
    (pinned.schedule === undefined && (hasOwnRules || system.assumes?.linkMs !== undefined));
  const byDefault = isTimed
    ? timedBudget(
        failure.events ?? 0,
        () => size.faults <= SMALL.faults && size.operations <= SMALL.operations,
      )
    : scheduleBudget(() => (size.events ?? 0) <= SMALL.events);
  const budget = hasLimit(options) ? createBudget(options) : byDefault;
  const onProgress = (progress: ShrinkProgress): void => {
    ({ size } = progress);
    options.onProgress?.(progress);
  };
  if (isTimed) return shrinkTimed(system, pinned, failure, { ...options, onProgress }, budget);
  const sized = { ...system, ...(options.sizes && { sizes: options.sizes }) } as unknown as AnySystem;
  return shrinkMachine(
    sized,
    pinned,
    failure,
    { ...options, onProgress } as ShrinkOptions<unknown>,
    budget,
  ) as Shrunk<Settings>;
}

/** A schedule has neither clients that arrive at a rate, nor events that queue. */
function hasLoad({ host, workload, calm }: Scenario): boolean {
  return (
    (host.eventUs ?? 0) > 0 || workload.arrivals !== undefined || calm.lasting?.condition.type === 'spike'
  );
}

type Result = Omit<Shrunk<unknown>, 'before' | 'runs'>;

function shrinkMachine(
  system: AnySystem,
  scenario: Scenario,
  failure: Found,
  options: ShrinkOptions<unknown>,
  budget: Budget,
): Shrunk<unknown> {
  const given: Result = { scenario, failure, size: sizeOf(scenario, failure), steps: [], unfinished: false };
  const eventsOf = (result: Result | undefined): number => result?.size.events ?? Infinity;
  const isStorm = scenario.schedule === undefined;
  let best = asShortSchedule(system, given, options, isStorm ? budget.part(0.6) : budget);
  if (isStorm && eventsOf(best) > (best?.unfinished === true ? SMALL.events : RESTART_EVENTS)) {
    const timed = shrinkTimed(system, scenario, failure, options, budget.part(0.4));
    const second = timed && (asShortSchedule(system, timed, options, budget.part(0.8)) ?? timed);
    if (best === undefined || eventsOf(second) < eventsOf(best)) best = second;
  }
  if (best?.unfinished === true) best = asShortSchedule(system, best, options, budget) ?? best;
  const before = isStorm
    ? { ...given.size, operations: operationsOf(system, scenario).during.length }
    : given.size;
  return { ...(best ?? { ...given, unfinished: budget.isSpent() }), before, runs: budget.runs };
}

/**
 * Shrinks the run as a schedule, an explicit list of steps. It first uses the machines without their checks of purity and
 * effects, which is faster. The result must fail with those checks too.
 */
function asShortSchedule(
  system: AnySystem,
  from: Result,
  { onProgress, onBest }: ShrinkOptions<unknown>,
  budget: Budget,
): Result | undefined {
  const { shrinking, surround } = formOf(system);
  const { uncheckedMachineOf } = shrinking;
  const sizeOfSteps = ({ taken, failure }: Failing): Size =>
    sizeOf(scenarioOf(taken), { ...failure, events: taken.events });
  for (const tried of [
    ...(uncheckedMachineOf ? [{ ...system, machineOf: uncheckedMachineOf }] : []),
    system,
  ]) {
    if (budget.isSpent() || failureOf(tried, from.scenario)?.events === undefined) continue;
    const steps: ShrinkStep[] = [...from.steps];
    const failing = surround(() =>
      shrinkSchedule(tried, from.scenario, from.failure, budget, (best, pass, isTaken) => {
        if (isTaken && best.taken.events !== steps.at(-1)?.size.events)
          steps.push({ run: budget.runs, what: pass, size: sizeOfSteps(best) });
        const size = sizeOfSteps(best);
        onBest?.(size, () => savedScenario(best));
        onProgress?.({ runs: budget.runs, pass, size });
      }),
    );
    if (failing === undefined) continue;
    const scenario = savedScenario(failing);
    const failure = failureOf(system, scenario);
    if (failure === undefined || !isSameFailure(from.failure, failure)) continue;
    // A checker may reject a history only because it ends early. So the run must also fail with its fault-free phase.
    if (failing.shownBy === 'history' && failureOf(system, scenarioOf(failing.taken)) === undefined)
      return undefined;
    return {
      scenario,
      failure,
      size: sizeOfSteps({ ...failing, failure }),
      steps,
      unfinished: budget.isSpent(),
    };
  }
  return undefined;
}
