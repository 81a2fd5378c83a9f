/** Reads and validates scenarios from files: plain JSON, or the header of a trace. */

import { parseJsonFile } from '../../../core/data/json-file.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { parseScenario } from '../../../sim/scenario/schema.js';
import { describeProblem } from '../../../sim/scenario/shape.js';
import { systemsOf } from '../../../sim/system/rules.js';
import type { Origin } from '../modules/trace-source.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { BadFile } from './bad-file.js';
import { filledIn } from '../../adapter/support/hiding.js';

const PROBLEMS_SHOWN = 10;

/**
 * The scenario that a file holds for this system.
 *
 * @param variant replaces that of the file.
 * @param remedyFor says what to do with a scenario of another system.
 * @throws BadFile
 */
export function loadScenario(
  file: string,
  system: AnySystem,
  variant: string | undefined,
  remedyFor: (named: string) => string,
): Scenario {
  let json: unknown;
  try {
    json = scenarioIn(filledIn(readTextFile(file)));
  } catch (error) {
    throw new BadFile(`cannot read ${file}: ${reasonOf(error)}`, { cause: error });
  }
  if (variant !== undefined && typeof json === 'object' && json !== null) json = { ...json, variant };
  const parsed = parseScenario(json, systemsOf(system));
  if (parsed.ok) return parsed.scenario;
  const { system: named } = (json ?? {}) as { readonly system?: unknown };
  if (typeof named === 'string' && named !== system.name) {
    throw new BadFile(
      `${file} is a scenario of the system "${named}", not of "${system.name}"; ` + remedyFor(named),
    );
  }
  const shown = parsed.problems.slice(0, PROBLEMS_SHOWN).map(describeProblem);
  const more = parsed.problems.length - shown.length;
  const lines = more > 0 ? [...shown, `… and ${more} more`] : shown;
  throw new BadFile(`${file} holds no scenario that can be run:\n${lines.join('\n')}`);
}

/** A scenario file is one JSON value. A trace has one value on each line, and its first line holds the scenario. */
function scenarioIn(text: string): unknown {
  return headerIn(text)?.scenario ?? parseJsonFile(text);
}

/** The first line of a trace; undefined for the text of a scenario. */
export function headerIn(text: string): Origin | undefined {
  const [first = ''] = text.trimStart().split('\n', 1);
  try {
    const header: unknown = JSON.parse(first);
    const isHeader =
      typeof header === 'object' &&
      header !== null &&
      'wavetank' in header &&
      'scenario' in header &&
      typeof header.scenario === 'object' &&
      header.scenario !== null;
    return isHeader ? (header as unknown as Origin) : undefined;
  } catch {
    // The first line is not JSON by itself, so this is a scenario written over several lines.
    return undefined;
  }
}
