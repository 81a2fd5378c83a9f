/** Turns what a run draws as it goes into data of its scenario. The pinned scenario gives the same run, and can be edited and shrunk. */

import type { Fault, PlannedOperation, Scenario } from '../scenario/scenario.js';
import { rulesIn, withoutRules } from '../scenario/timed-rules.js';
import { runSystem, type RunOptions } from './run.js';
import type { System } from './system.js';

/** The scenario with the faults that its step rules draw, instead of the rules. */
export function pinFaults<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
): Scenario<Settings> {
  if (rulesIn(scenario.faults).length === 0) return scenario;
  const drawn: Fault[] = [];
  listen(system, scenario, { onStepFault: (fault) => drawn.push(fault) });
  return withDrawnFaults(scenario, drawn);
}

/** The same, for a caller who has heard the faults of a run. */
export function withDrawnFaults<Settings>(
  scenario: Scenario<Settings>,
  drawn: readonly Fault[],
): Scenario<Settings> {
  if (rulesIn(scenario.faults).length === 0) return scenario;
  return {
    ...scenario,
    faults: [...withoutRules(scenario.faults), ...drawn].toSorted((a, b) => a.atMs - b.atMs),
  };
}

/** The operations that the clients of a scenario begin, and apart from them the final requests that are no final reads. */
export function operationsOf<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
): { readonly during: readonly PlannedOperation[]; readonly final: readonly PlannedOperation[] } {
  const [during, final]: [PlannedOperation[], PlannedOperation[]] = [[], []];
  listen(system, scenario, {
    onOperation: (operation, isFinal) => (isFinal ? final : during).push(operation),
  });
  return { during, final };
}

/** A run that throws has drawn what was heard until then, and the pinned one throws again. */
function listen<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  options: RunOptions<S, M, Q, A, D>,
): void {
  try {
    runSystem(system, scenario, options);
  } catch {
    // Whoever runs the scenario reports it.
  }
}
