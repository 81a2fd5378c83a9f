/** Shrinks a failing run of a machine to a short schedule. Removing a step changes no delay or random draw of the others. */

import type { Scenario } from '../../scenario/scenario.js';
import type { ScheduledStep } from '../../scenario/schedule.js';
import { beginRun, withoutFaults } from '../../system/run.js';
import type { AnySystem } from '../../system/system.js';
import type { Failure } from '../../world/state.js';
import type { Budget } from '../budget.js';
import { isSameFailure } from '../shrink.js';
import { PASSES, shake } from './passes.js';
import { recordSteps } from './record.js';
import { costOf, failingSteps, ScheduleSearch, withRequestNumbersFor, type Failing } from './search.js';
import { createTrials, scenarioOf, type Candidate, type Trials } from './trial.js';

/** The number of chunks into which the first rounds of shrinking divide the steps. */
const COARSEST = 8;
/** How many random changes are tried before the search gives up: `perStep` for each step of the schedule, but at most `most`. */
const SHAKES = { perStep: 25, most: 1_500 };
/**
 * How far the recorded steps may extend beyond the end of the faults, in multiples of `paceMs`. Each value is tried in turn,
 * because a stall may need messages that were in flight at that end.
 */
const PACES_INTO_CALM = [0, 2, 8, 32];

/**
 * Converts a failing run to a schedule, and shrinks it. Undefined if no schedule shows the failure, for instance because it needs
 * damaged data. The caller must wrap the call in `system.surround`.
 *
 * @param onRun is called after each candidate, with the best one so far.
 */
export function shrinkSchedule(
  system: AnySystem,
  scenario: Scenario,
  failure: Failure,
  budget: Budget,
  onRun: (best: Failing, pass: string, isTaken: boolean) => void,
): Failing | undefined {
  const { calm } = scenario;
  const trials = createTrials(system, budget, calm.atMs + calm.limitMs);
  const first = asSchedule(system, scenario, failure, trials, budget);
  if (first === undefined) return undefined;
  let pass = '';
  const search: ScheduleSearch = new ScheduleSearch(system, trials, budget, first, (isTaken) =>
    onRun(search.failing, pass, isTaken),
  );
  for (let parts = COARSEST; !search.isOver();) {
    const before = costOf(search.best);
    const isFinest = parts >= 2 * search.best.steps.length;
    for (const [name, take] of Object.entries(PASSES)) {
      pass = name;
      take(search, isFinest ? Infinity : parts);
    }
    if (!search.confirm()) continue;
    if (search.leaveCalm()) parts = COARSEST;
    else if (!isFinest) parts *= costOf(search.best) <= 0.6 * before ? 1 : parts === COARSEST ? 2 : 8;
    else if (costOf(search.best) >= before) {
      pass = 'random changes';
      const shakes =
        Math.min(SHAKES.most, SHAKES.perStep * search.best.steps.length) /
        (search.failing.shownBy === 'calm' ? 4 : 1);
      for (let i = 0; i < shakes && !search.isOver(); i += 1) shake(search);
      for (const name of ['fewer steps', 'less waiting']) PASSES[name]?.(search, Infinity);
      if (search.confirm() && costOf(search.best) >= before) break;
    }
  }
  // Reject the result if its clocks drift for longer than in the original run. They could then exceed the clock error that the
  // system assumes.
  const drifts = search.best.base.clocks.maxDriftPpm > 0 && scenarioOf(search.best).calm.atMs > calm.atMs;
  return drifts && search.failing.shownBy === 'calm' ? undefined : search.failing;
}

/** The scenario to save, with its steps numbered from 1. */
export function savedScenario({ taken: { base, steps }, shownBy }: Failing): Scenario {
  const ids = new Map(steps.map(({ id }, i) => [id, i + 1]));
  const numbered = steps.map((step, i): ScheduledStep => ({
    ...step,
    id: i + 1,
    ...('sentBy' in step && { sentBy: ids.get(step.sentBy) ?? 0 }),
  }));
  return {
    ...scenarioOf({ base, steps }),
    schedule: { steps: numbered, ...(shownBy === 'history' && { judgeEarly: true }) },
  };
}

function asSchedule(
  system: AnySystem,
  scenario: Scenario,
  failure: Failure,
  trials: Trials,
  budget: Budget,
): Failing | undefined {
  const { calm, schedule, settings } = scenario;
  const { steps, messages, events } = recordSteps(
    system,
    scenario,
    failure.answer === undefined ? Infinity : failure.atUs,
  );
  budget.spend(events);
  const recorded: Candidate = {
    base: baseOf(scenario),
    steps: [...(schedule?.steps ?? []), ...steps],
    messages,
    memo: new Map(),
  };
  const failing = failingSteps(trials, recorded, failure);
  if (failing !== undefined) return failing;
  // If the faults ended only for a majority, keep it that way, unless the system limits how many nodes may be down. With such a
  // limit, the other nodes would first need time to recover.
  const keepsMinority = calm.heal === 'quorum' && beginRun(system, scenario).world.mayStop === undefined;
  for (const paces of PACES_INTO_CALM) {
    const endUs = (calm.atMs + paces * (system.paceMs?.(settings) ?? 0)) * 1_000;
    const cut = { ...recorded, steps: recorded.steps.filter(({ atUs }) => atUs < endUs) };
    const base = { ...withRequestNumbersFor(cut), ...(keepsMinority && { calm }) };
    const taken = budget.isSpent() ? undefined : trials.takeSteps({ ...cut, base }, 'content');
    const found = taken && trials.takeCalm(taken, Infinity).failure;
    if (taken !== undefined && found !== undefined && isSameFailure(failure, found))
      return { taken, failure: found, shownBy: 'calm' };
  }
  return undefined;
}

/** The parts of a scenario that stay beside a schedule: its settings, its clocks, and a fault-free final phase. */
export function baseOf(scenario: Scenario): Scenario {
  const base = { ...withoutFaults(scenario), host: scenario.host };
  const network = { ...base.network };
  delete base.linger;
  delete base.interventions;
  delete network.decisions;
  return { ...base, network, workload: { ...scenario.workload, skip: [], operations: [] } };
}
