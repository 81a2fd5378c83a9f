/**
 * Turns the faults and operations that a run draws as it goes into data of its scenario. The pinned scenario gives the same run,
 * and can be edited and shrunk.
 */

import type { Fault, PlannedOperation, Scenario } from '../scenario/scenario.js';
import { rulesIn, withoutRules } from '../scenario/timed-rules.js';
import type { RunListener } from './run-listener.js';
import { runListened, type Report } from './run.js';
import type { System } from './system.js';

/**
 * Replaces the scenario's `StepRule`s (random faults at certain kinds of step) by the concrete faults that a run draws from them.
 * Also drops the `KillChild` faults that were never injected.
 */
export function pinFaults<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
): Scenario<Settings> {
  if (rulesIn(scenario.faults).length === 0) return scenario;
  return runAndPin(system, scenario).pinned;
}

/**
 * Runs a scenario once, for both its report and `pinFaults`. If the run throws, `report` does. The pinned scenario then has what was
 * drawn before the exception, so it throws the same one.
 */
export function runAndPin<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
): { readonly pinned: Scenario<Settings>; readonly report: () => Report } {
  let [drawn, injected]: [Fault[], Fault[]] = [[], []];
  const listener: RunListener<S, M, Q, A, D> = {
    // A time limit may begin the run again.
    begun: () => void ([drawn, injected] = [[], []]),
    faultDrawn: (fault) => void drawn.push(fault),
    faultInjected: (fault) => void injected.push(fault),
  };
  let report: () => Report;
  try {
    const ended = runListened(system, scenario, { listeners: [listener], mayRestart: true });
    report = () => ended;
  } catch (error) {
    report = () => {
      throw error;
    };
  }
  return { pinned: withDrawnFaults(scenario, drawn, injected), report };
}

/** As `pinFaults`, for a caller that has already collected the faults of a run. */
export function withDrawnFaults<Settings>(
  scenario: Scenario<Settings>,
  drawn: readonly Fault[],
  injected: readonly Fault[],
): Scenario<Settings> {
  if (rulesIn(scenario.faults).length === 0) return scenario;
  // A `KillChild` does nothing if the program has no child processes, which is known only after a run.
  const isInert = ({ type, atStep }: Fault): boolean =>
    type === 'KillChild' && atStep !== undefined && !injected.some((fault) => fault.atStep === atStep);
  return {
    ...scenario,
    faults: [...withoutRules(scenario.faults).filter((fault) => !isInert(fault)), ...drawn].toSorted(
      (a, b) => a.atMs - b.atMs,
    ),
  };
}

/** The operations that the clients of a scenario begin. The final requests, other than final reads, are listed separately. */
export function operationsOf<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
): { readonly during: readonly PlannedOperation[]; readonly final: readonly PlannedOperation[] } {
  const [during, final]: [PlannedOperation[], PlannedOperation[]] = [[], []];
  listen(system, scenario, {
    operationBegun: (operation, isFinal) => void (isFinal ? final : during).push(operation),
  });
  return { during, final };
}

/**
 * Runs a scenario with a listener, and ignores an exception. The listener has seen everything that was drawn before the
 * exception, so a scenario made from those draws throws the same exception.
 */
function listen<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  listener: RunListener<S, M, Q, A, D>,
): void {
  try {
    runListened(system, scenario, { listeners: [listener] });
  } catch {
    // The caller's own run of the scenario reports the exception.
  }
}
