/** Scenarios from files: plain JSON, or the header of a trace; checked before anything is done with them. */

import type { Command } from 'commander';
import { parseJsonFile } from '../../../core/data/json-file.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { describeProblem } from '../../../sim/scenario/shape.js';
import { parseScenario } from '../../../sim/store/defaults.js';
import { systemsOf } from '../../../sim/system/rules.js';
import { systemFileOf, type Origin } from '../../modules/trace-source.js';
import { reasonOf } from '../../support/reason.js';
import { readTextFile } from '../../support/text-file.js';
import { refuseArguments } from '../shared/refuse.js';
import type { AnySystem } from '../../../sim/system/system.js';

const PROBLEMS_SHOWN = 10;

/**
 * The scenario that a file holds for this system; anything else ends the command with what is wrong.
 *
 * @param variant replaces that of the file.
 */
export function readScenario(file: string, system: AnySystem, command: Command, variant?: string): Scenario {
  let json: unknown;
  try {
    json = scenarioIn(readTextFile(file));
  } catch (error) {
    return refuseArguments(command, `cannot read ${file}: ${reasonOf(error)}`);
  }
  if (variant !== undefined && typeof json === 'object' && json !== null) json = { ...json, variant };
  const parsed = parseScenario(json, systemsOf(system));
  if (parsed.ok) return parsed.scenario;
  const { system: named } = json as { readonly system?: unknown };
  if (typeof named === 'string' && named !== system.name) {
    refuseArguments(
      command,
      `${file} is a scenario of the system "${named}", not of "${system.name}"; ` +
        (named === 'key-value' ? 'leave out --system' : 'name the file that exports it with --system FILE'),
    );
  }
  const shown = parsed.problems.slice(0, PROBLEMS_SHOWN).map(describeProblem);
  const more = parsed.problems.length - shown.length;
  const lines = more > 0 ? [...shown, `… and ${more} more`] : shown;
  return refuseArguments(command, `${file} holds no scenario that can be run:\n${lines.join('\n')}`);
}

/** The file that exports the system: the one that was named, or else the one that a trace names; neither for ours. */
export function systemFileFor(
  scenarioFile: string | undefined,
  named: string | undefined,
  command: Command,
): { readonly system?: string } {
  if (named !== undefined || scenarioFile === undefined) return {};
  let header: Origin | undefined;
  try {
    header = headerIn(readTextFile(scenarioFile));
  } catch {
    // Whoever reads the scenario says what is wrong with the file.
  }
  if (typeof header?.scenario.system !== 'string') return {};
  try {
    const system = systemFileOf(scenarioFile, header);
    return system === undefined ? {} : { system };
  } catch (error) {
    return refuseArguments(command, reasonOf(error));
  }
}

/** A scenario's text is one JSON value; a trace's is one a line, of which the first holds the scenario. */
function scenarioIn(text: string): unknown {
  return headerIn(text)?.scenario ?? parseJsonFile(text);
}

/** The first line of a trace; undefined for the text of a scenario. */
function headerIn(text: string): Origin | undefined {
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
    // A scenario that is written over several lines: its first line is no JSON by itself.
    return undefined;
  }
}
