/**
 * Shrinking passes that search for the failure again in the small scenarios that a system proposes (`smallStorms`). A run is
 * stopped once it has as many events as the smallest failing run so far, so most runs cost little.
 */

import type { PlannedOperation, Scenario } from '../scenario/scenario.js';
import type { OperationsOf } from './plan.js';
import { attempt, type Hand, type Pass, type Steps } from './steps.js';

/** The report of a run with up to this number of events fits on a screen. */
const SHORT_EVENTS = 20;
const FEW_OPERATIONS = 4;
const FURTHER_SEEDS = 400;
const WHAT = 'a small storm';

export function isShort({ failure }: Hand<unknown>): boolean {
  return (failure?.events ?? 0) <= SHORT_EVENTS;
}

/**
 * Tries the first scenario if it lists its operations. Such a scenario has been shrunk by the system. It may have more events than
 * the original run, because one step of that run can apply many commands.
 */
export function listedStorm<S>([first]: Iterable<Scenario<S>>): Pass<S> {
  return {
    name: WHAT,
    mayAddEvents: true,
    steps: (hand) => firstWithin(hand, first?.workload.operations === undefined ? [] : [first], Infinity),
  };
}

/** Finds the first scenario that fails with fewer events than the best one. */
export function smallerStorm<S>(storms: Iterable<Scenario<S>>): Pass<S> {
  return {
    name: WHAT,
    *steps(hand) {
      if (!isShort(hand)) yield* firstWithin(hand, storms, (hand.failure?.events ?? Infinity) - 1);
    },
  };
}

/**
 * Finds the first scenario with few operations that fails within `SHORT_EVENTS` events. Few operations alone are not enough,
 * because repeating timers make most runs long.
 */
export function shortStorm<S>(storms: Iterable<Scenario<S>>): Pass<S> {
  return {
    name: WHAT,
    *steps(hand) {
      if (isShort(hand)) return;
      const few = [...storms].filter(({ workload }) => askedIn(workload) <= FEW_OPERATIONS);
      yield* firstWithin(hand, few, SHORT_EVENTS);
    },
  };
}

/**
 * Shortens a long run with few operations, which consists mostly of timer steps. First it moves the operations to the time of the
 * failure, because the failure may depend on that date. Then it tries many other seeds, each with one more operation, which may
 * stop the timers.
 */
export function fewerTimers<S>(operationsOf: OperationsOf<S>): Pass<S> {
  return {
    name: 'fewer timers',
    *steps(hand) {
      const { best, failure } = hand;
      if (failure === undefined || isShort(hand) || askedIn(best.workload) > FEW_OPERATIONS) return;
      const planned = best.workload.operations ?? operationsOf(best).during;
      const last = planned.at(-1);
      if (last === undefined) return;
      const withPlan = (operations: readonly PlannedOperation[], seed: number): Scenario<S> => ({
        ...best,
        seed,
        workload: { seed: best.seed, ...best.workload, skip: [], operations },
      });
      const moved = planned.map((each) => ({ ...each, atUs: each.atUs + failure.atUs - last.atUs }));
      // Also try each planned operation without the others: under another seed, one may be enough to cause the failure.
      const parts = [planned, ...planned.map((each) => [each])];
      const longer = Array.from({ length: FURTHER_SEEDS }, (_, i) => {
        const next = { ...last, number: last.number + 1 + i, atUs: last.atUs + 1 };
        return withPlan([...(parts[i % parts.length] ?? []), next], best.seed + i);
      });
      yield* firstWithin(hand, [withPlan(moved, best.seed), ...longer], SHORT_EVENTS);
    },
  };
}

function askedIn(workload: Scenario['workload']): number {
  return (
    workload.operations?.length ?? workload.clients * workload.operationsPerClient - workload.skip.length
  );
}

function* firstWithin<S>(hand: Hand<S>, storms: Iterable<Scenario<S>>, events: number): Steps<S> {
  for (const storm of storms) {
    const budgets = { ...storm.budgets, maxEvents: Math.min(events, storm.budgets.maxEvents) };
    // Keep the scenario with its original event limit, so that its run can complete once the bug is fixed.
    if (yield* attempt(hand, { ...storm, budgets }, WHAT)) return void (hand.best = storm);
  }
}
