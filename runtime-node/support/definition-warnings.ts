/** Prints the warnings that entities, workflows, effects and systems carry. */

import { warningsOf } from '../../core/machine/definition-fields.js';

const printed = new WeakSet<readonly string[]>();

/** Prints each definition's warnings once. They go to standard error, because tests and embedded nodes often have no log. */
export function printWarnings(defined: readonly object[] = []): void {
  // A later check refuses values that are not definitions.
  for (const warnings of defined.filter(Boolean).map(warningsOf)) {
    if (printed.has(warnings)) continue;
    printed.add(warnings);
    for (const warning of warnings) console.warn(`warning: ${warning}`);
  }
}
