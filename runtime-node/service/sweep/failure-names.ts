/** Names the files of a failure, so that they replace those of no other failure in the folder. */

import { existsSync, readFileSync } from 'node:fs';
import { pinFaults } from '../../../sim/system/pin.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { nameOf, scenarioText, type Finding } from './failure-files.js';
import { writeOutput } from '../../adapter/support/output-file.js';
import { hidden } from '../../adapter/support/hiding.js';

/** How many failures of one seed keep their files. Each further one replaces the last of these. */
export const MAX_NAMES = 20;

/**
 * Reserves the base name of a failure's files. The first failure of a seed gets the plain name, and so does the same failure again.
 * Another one gets a number, also if a concurrent test has found it.
 *
 * @param taken the names that this sweep has used. It never replaces its own files.
 */
export function claimName(
  system: AnySystem,
  { failure, scenario }: Finding,
  plain: string = nameOf(scenario),
  taken: ReadonlySet<string> = new Set(),
): string {
  let text: string | undefined;
  const isSame = (name: string): boolean =>
    readFileSync(`${name}.json`, 'utf8') === (text ??= hidden(scenarioText(pinFaults(system, scenario)))) &&
    [undefined, hidden(failure.property)].includes(propertyInTrace(`${name}.jsonl`));
  for (let number = 1; ; number += 1) {
    const name = number === 1 ? plain : `${plain}-${number}`;
    if (!taken.has(name) && (create(`${name}.json`) || number >= MAX_NAMES || isSame(name))) return name;
  }
}

/** False if the file exists. */
function create(file: string): boolean {
  try {
    writeOutput(file, '', { isNew: true });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

/** One scenario may break another property after a change of the code. Undefined if the file is no trace of a failure. */
function propertyInTrace(file: string): string | undefined {
  if (!existsSync(file)) return undefined;
  const bytes = readFileSync(file);
  try {
    const header = JSON.parse(bytes.toString('utf8', 0, bytes.indexOf('\n'))) as {
      readonly failure?: { readonly property?: string } | null;
    };
    return header.failure?.property;
  } catch {
    return undefined;
  }
}
