/**
 * Shrinks the failure of a service with built-in clients. Its runs are slow, and its report already selects the relevant rows. So
 * the first candidates have only the requests and faults of that report, and few others follow.
 */

import type { Fault, PlannedOperation, Scenario } from '../../scenario/scenario.js';
import { foundIn, type Shrinker, type ShrinkHooks, type ShrunkRun } from '../../shrink/hooks.js';
import { reportOf } from '../../story/report.js';
import { FAULT, type StoryRow } from '../../story/rows.js';
import type { WatchedRun } from '../../story/watch.js';
import type { AnySystem } from '../../system/system.js';
import { createBudget, hasLimit, type Budget } from '../../shrink/budget.js';
import { fewerOperations } from '../../shrink/cluster.js';
import { neutralConditions } from '../../shrink/conditions.js';
import { fewerFaults } from '../../shrink/faults.js';
import { isSameFailure, shrinkBy, type ShrinkOptions } from '../../shrink/shrink.js';
import { sizeOf } from '../../shrink/size.js';
import { attempt, type Found, type Pass } from '../../shrink/steps.js';
import { failureOf, PART_OF_CALM, shrinkTimed } from '../../shrink/timed.js';
import { cutEnd, endAt } from '../../shrink/times.js';

export const SERVICE_SHRINKING: ShrinkHooks = {
  shrinkerFor: ({ workload }) => (workload.clients > 0 ? shrinkWithin : undefined),
};

/** The default budget. It takes a few seconds for a small service. */
const LIMITS = { maxWork: 10_000, maxRuns: 30 };

/** If the caller has set a limit, the budget that `shrinkService` leaves is spent on the general passes of `shrinkTimed`. */
const shrinkWithin: Shrinker = (system, run, failure, options, watch) => {
  if (!hasLimit(options)) return shrinkService(system, run, failure, options, createBudget(LIMITS), watch);
  const budget = createBudget(options);
  const first = shrinkService(system, run, failure, options, budget, watch);
  const second = budget.isSpent()
    ? undefined
    : shrinkTimed(system, first.scenario, first.failure, options, budget);
  if (second === undefined) return first;
  return { ...second, before: first.before, runs: budget.runs, steps: [...first.steps, ...second.steps] };
};

/** Shrinks a failing run of a service. @param watch runs the shrunk scenario with its whole fault-free phase, to confirm the failure. */
function shrinkService(
  system: AnySystem,
  run: WatchedRun,
  failure: Found,
  given: ShrinkOptions<unknown>,
  budget: Budget,
  watch: (scenario: Scenario) => WatchedRun,
): ShrunkRun {
  const { scenario } = run.timeline.trace.header;
  const { operations = [] } = run.facts;
  const { calm, workload, seed } = scenario;
  const paceMs = system.paceMs?.(scenario.settings) ?? 0;
  const planned = { ...scenario, workload: { seed, ...workload, skip: [], operations } };
  const before = sizeOf(planned, failure);
  const isStall = failure.atUs >= (calm.atMs + calm.limitMs) * 1_000;
  const withLimit = (of: Scenario, limitMs: number): Scenario => ({ ...of, calm: { ...of.calm, limitMs } });
  const told = toldPart(reportOf(run, failure).rows, paceMs);
  // A stalled run costs its whole fault-free phase, so the first search shortens that phase. It can then mistake a slow recovery
  // for a stall.
  for (const limitMs of [...(isStall ? [Math.ceil(calm.limitMs / PART_OF_CALM)] : []), calm.limitMs]) {
    const fails = (candidate: Scenario): Found | undefined =>
      failureOf(system, withLimit(candidate, limitMs), budget);
    const options = { ...given, maxRuns: Infinity, shouldStop: () => budget.isSpent() };
    const shrunk = shrinkBy(planned, failure, fails, options, ({ take }) => {
      for (const pass of [told, cutEnd(paceMs), fewerFaults(), fewerOperations(), neutralConditions()])
        take(pass);
    });
    if (shrunk.steps.length === 0) return { ...shrunk, scenario, run };
    const small = watch(shrunk.scenario);
    const again = foundIn(small);
    if (again !== undefined && isSameFailure(failure, again))
      return { ...shrunk, failure: again, before, size: sizeOf(shrunk.scenario, again), run: small };
  }
  return { scenario, failure, before, size: before, runs: budget.runs, steps: [], unfinished: true, run };
}

/**
 * Keeps only the requests and faults that the failure report shows. If that candidate passes, it tries to reduce only the
 * requests, then only the faults, and then only to cut the run after the report's last row.
 */
function toldPart(rows: readonly StoryRow[], paceMs: number): Pass<unknown> {
  const what = 'the requests of the story';
  return {
    name: what,
    *steps(hand) {
      const { best } = hand;
      const during = rows.filter(({ atMs }) => atMs < best.calm.atMs);
      const short = endAt(best, Math.ceil(during.at(-1)?.atMs ?? best.calm.atMs) + paceMs);
      const all = short.workload.operations ?? [];
      const own = toldOperations(all, rows, best.workload.logins, paceMs);
      const marks = rows.filter(({ who, fault }) => who === FAULT || fault !== undefined);
      const near = short.faults.filter((fault) => marks.some(({ atMs }) => isNear(fault, atMs, paceMs)));
      const parts = [
        [own, near],
        [own, short.faults],
        [all, near],
        [all, short.faults],
      ] as const;
      for (const [operations, faults] of parts)
        if (yield* attempt(hand, { ...short, faults, workload: { ...short.workload, operations } }, what))
          return;
    },
  };
}

/**
 * Finds the client operations behind the requests in the report's rows. A request belongs to the last operation that its client
 * had begun. Clients that share a login appear under one name in the rows, so the recent operations of each of them are kept.
 */
function toldOperations(
  all: readonly PlannedOperation[],
  rows: readonly StoryRow[],
  logins: number = Infinity,
  paceMs: number,
): readonly PlannedOperation[] {
  const firsts = rows.filter(
    (row, place) =>
      row.request !== undefined && rows.findIndex(({ request }) => request === row.request) === place,
  );
  const kept = firsts.flatMap(({ who, atMs }) => {
    const login = Number(/^client (\d+)/.exec(who)?.[1]);
    const begun = all.filter(
      ({ client, atUs }) => ((client - 1) % logins) + 1 === login && atUs <= atMs * 1_000,
    );
    const lasts = [...new Map(begun.map((each) => [each.client, each])).values()];
    return lasts.filter((each) => each === begun.at(-1) || each.atUs >= (atMs - paceMs) * 1_000);
  });
  return all.filter((each) => kept.includes(each));
}

/**
 * Whether a fault is active around `atMs`. `paceMs` is allowed as slack, because a fault that waits for a step may begin later
 * than its time says.
 */
function isNear(fault: Fault, atMs: number, paceMs: number): boolean {
  return fault.atMs <= atMs + 1 && atMs <= ('untilMs' in fault ? fault.untilMs : fault.atMs) + paceMs;
}
