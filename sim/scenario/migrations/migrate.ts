/**
 * Converts a scenario of any release to today's form. Whatever takes a scenario from outside passes it through here, so no other code
 * knows an old form. The converted scenario need not give the run that it gave in its release.
 *
 * A scenario names no release, so each step decides by the fields. It leaves a scenario of today as it is.
 */

import { withCurrentFaults } from './faults.js';
import { isStored, withoutFields, type Migration } from './stored.js';

/** A system's `SystemRules`. */
interface Rules {
  readonly settings: unknown;
  readonly migrate?: Migration;
}

/** Release 0.7.0 reported a broken `eventually` by its name only with this field. */
const FORMER_FIELDS = ['namesStalls'];

/**
 * Returns the same object if nothing in it is old. The value need not be a valid scenario.
 *
 * @param rules those of the scenario's system, which converts its own settings.
 */
export function migrateScenario<Given>(scenario: Given, rules: Rules | undefined): Given {
  if (!isStored(scenario)) return scenario;
  const common = withCurrentFaults(withoutFields(scenario, FORMER_FIELDS));
  return (rules?.migrate?.(common) ?? common) as Given;
}

/** Converts the scenario in the header of a trace. */
export function migrateTrace<Trace extends { readonly header: { readonly scenario: unknown } }>(
  trace: Trace,
  rules: Rules | undefined,
): Trace {
  return { ...trace, header: { ...trace.header, scenario: migrateScenario(trace.header.scenario, rules) } };
}
