/** Prints the warnings that systems carry. */

import { warningsOf } from '../../core/machine/definition-fields.js';

const printed = new WeakSet<readonly string[]>();

/** Prints each definition's warnings once. They go to standard error, because tests and embedded nodes often have no log. */
export function printWarnings(system: object): void {
  // A later check refuses a value that is no system.
  const warnings = warningsOf(system ?? {});
  if (printed.has(warnings)) return;
  printed.add(warnings);
  for (const warning of warnings) console.warn(`warning: ${warning}`);
}
