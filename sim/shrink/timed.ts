/** Shrinks the timed faults and the operations of a scenario. Every candidate is a whole simulation. */

import type { Decision, Scenario } from '../scenario/scenario.js';
import { formOf } from '../system/form-of.js';
import { operationsOf, pinFaults } from '../system/pin.js';
import type { RunListener } from '../system/run-listener.js';
import { runListened, runSystem } from '../system/run.js';
import type { System } from '../system/system.js';
import type { Budget } from './budget.js';
import { isSameFailure, shrinkBy, type Shrunk, type ShrinkOptions } from './shrink.js';
import { sizeOf, type Size } from './size.js';
import type { Found } from './steps.js';

export function shrinkTimed<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  pinned: Scenario<Settings>,
  failure: Found,
  options: ShrinkOptions<Settings>,
  budget: Budget,
): Shrunk<Settings> | undefined {
  const { uncheckedMachineOf } = formOf(system).shrinking;
  const quick =
    uncheckedMachineOf &&
    shrinkQuickly({ ...system, machineOf: uncheckedMachineOf }, pinned, failure, options, budget);
  const confirmed = quick && failureOf(system, quick.scenario);
  if (quick === undefined || confirmed === undefined || !isSameFailure(failure, confirmed))
    return shrinkWith(system, pinned, failure, options, budget);
  return {
    ...quick,
    failure: confirmed,
    before: { ...sizeOf(pinned, failure), operations: quick.before.operations },
    size: sizeOf(quick.scenario, confirmed),
  };
}

/**
 * A stalled run lasts its whole fault-free phase, which is expensive. So for candidates, the length of that phase is divided by
 * this number.
 */
export const PART_OF_CALM = 6;

/**
 * Shrinks with a shortened fault-free phase. That may mistake a slow recovery for a stall, so the caller must confirm the result.
 * Undefined if the shortened run does not show the failure.
 */
function shrinkQuickly<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  failure: Found,
  options: ShrinkOptions<Settings>,
  budget: Budget,
): Shrunk<Settings> | undefined {
  const { limitMs } = scenario.calm;
  const withLimit = <S>(of: Scenario<S>, ms: number): Scenario<S> => ({
    ...of,
    calm: { ...of.calm, limitMs: ms },
  });
  const short = withLimit(scenario, Math.ceil(limitMs / PART_OF_CALM));
  const first = failureOf(system, short);
  if (first?.property !== failure.property) return undefined;
  const onBest = (size: Size, best: () => Scenario): void =>
    options.onBest?.(size, () => withLimit(best(), limitMs));
  const shrunk = shrinkWith(system, short, first, { ...options, onBest }, budget);
  return { ...shrunk, scenario: withLimit(shrunk.scenario, limitMs) };
}

function shrinkWith<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  failure: Found,
  options: ShrinkOptions<Settings>,
  budget: Budget,
): Shrunk<Settings> {
  const { smaller, sizes, allows, paceMs } = system;
  const { smallStorms } = formOf(system).shrinking;
  // The run that has shown the failure counts against the budget.
  budget.spend(failure.events ?? 0);
  return shrinkBy(scenario, failure, (candidate) => failureOf(system, candidate, budget), {
    fates: (candidate) => fatesOf(system, candidate),
    operationsOf: (candidate) => operationsOf(system, candidate),
    ...(paceMs && drawnAs(system, scenario)),
    ...(smaller && { smaller }),
    ...(smallStorms && { smallStorms }),
    ...(sizes && { sizes }),
    ...(allows && { allows }),
    ...(paceMs && { paceMs: paceMs(scenario.settings) }),
    ...options,
    maxRuns: Infinity,
    shouldStop: () => budget.isSpent(),
  });
}

/**
 * Recovers the scenario's faults as they were first drawn from its seed, with their `StepRule`s. Returns nothing if the scenario
 * is not the system's default one for that seed.
 */
function drawnAs<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
): Pick<ShrinkOptions<Settings>, 'drawn'> {
  const textOf = ({ nodes, settings, network, workload, calm }: Scenario<Settings>): string =>
    JSON.stringify([nodes, settings, network, workload, calm.atMs]);
  const storm = system.storm(scenario.seed);
  if (textOf(storm) !== textOf(scenario)) return {};
  return {
    drawn: {
      scenario: { ...scenario, faults: storm.faults },
      pin: (candidate) => pinFaults(system, candidate),
    },
  };
}

/** The work that counts against the budget for a run that throws, because its number of events is not known. */
const THROWN_WORK = 100;

/** How a scenario fails; undefined if it does not. An exception counts as a failure like any other. */
export function failureOf<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  budget?: Budget,
): Found | undefined {
  const { extraWork } = formOf(system).shrinking;
  let extra = 0;
  const counter: RunListener<S, M, Q, A, D> | undefined = extraWork && {
    // Reset the count when the run begins again after an interruption by `timeLimit`. Interruptions depend on the computer's
    // speed, and the budget must not.
    begun: () => void (extra = 0),
    started: (_node, _boot, step) => void (extra += extraWork(step, true)),
    stepped: (_node, _before, _turn, step) => void (extra += extraWork(step, false)),
  };
  try {
    const { failure, events } = runListened(system, scenario, {
      listeners: counter === undefined ? [] : [counter],
      mayRestart: true,
      skipsCounts: true,
    });
    budget?.spend(events + extra);
    return failure === undefined ? undefined : { ...failure, events };
  } catch (error) {
    budget?.spend(THROWN_WORK);
    return { property: 'the run threw', detail: String(error), atUs: scenario.calm.atMs * 1_000 };
  }
}

/** Runs a scenario, and returns for every message a decision that reproduces whether and when it arrived. */
export function fatesOf<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
): readonly Decision[] {
  const fates: Decision[] = [];
  try {
    runSystem(system, scenario, { onFate: (fate) => fates.push(fate) });
  } catch {
    // Keep the decisions that were made before the exception. `failureOf` reports the exception itself.
  }
  return fates;
}
