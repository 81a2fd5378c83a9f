/** Checks the names in the option `tuning` of a node. */

import { knownByName, problemWithOptions } from '../../core/machine/known-options.js';
import { isRecord, type Check } from '../../core/machine/value-checks.js';
import { problemsWithRemoved } from '../../core/settings/removed.js';
import { TUNABLE_NAMES } from '../../core/settings/tuning.js';

/** @param others what it may have beside the settings. */
export function tuningOption(others: readonly string[] = []): Check {
  const known = knownByName([...TUNABLE_NAMES, ...others]);
  return (given, name) =>
    (isRecord(given) ? problemsWithRemoved(given)[0] : undefined) ??
    problemWithOptions(given, known, `${name}.`);
}
