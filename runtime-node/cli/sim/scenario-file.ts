/** The scenario or trace that a command is given, and the system that it belongs to. */

import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { parseJsonFile } from '../../../core/data/json-file.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { STORE_SYSTEM } from '../../../sim/system/forms.js';
import { RUNTIME_SYSTEM, STORE_NAME, systemFileOf, type Origin } from '../../service/modules/trace-source.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import { BadFile } from '../../service/sweep/bad-file.js';
import { headerIn, loadScenario } from '../../service/sweep/scenario-file.js';
import { refuseArguments, refuseCaught } from '../shared/refuse.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { isInUsersProject } from '../../service/modules/users-project.js';

/** Reads the scenario for this system from a file. Any other content ends the command with an error. */
export function readScenario(file: string, system: AnySystem, command: Command, variant?: string): Scenario {
  try {
    return loadScenario(file, system, variant, (named) =>
      named === STORE_SYSTEM ? 'leave out --system' : 'name the file that exports it with --system FILE',
    );
  } catch (error) {
    if (!(error instanceof BadFile)) throw error;
    return refuseArguments(command, error.message);
  }
}

const PROJECT_FILES = ['mjs', 'cjs', 'js', 'ts', 'mts', 'cts'].map((ending) => `wavetank.system.${ending}`);

/** The system file that `init` has made in the current folder. */
export function projectSystemFile(command: Command): string | undefined {
  const [file, other] = PROJECT_FILES.filter((name) => existsSync(name));
  if (other !== undefined)
    refuseArguments(
      command,
      `this folder has both ${file} and ${other}. Name one with --system FILE, or delete the other`,
    );
  return file;
}

/**
 * Fills in `system`: the one that the flags or the file name, or else that of the project. It stays absent for the store, which
 * must be named in a user's project.
 */
export async function withChosenSystem<Flags extends { readonly system?: string }>(
  scenarioFile: string | undefined,
  flags: Flags,
  command: Command,
): Promise<Flags> {
  const { system: given, ...others } = flags;
  if (given === STORE_NAME) return others as Flags;
  const named = { ...flags, ...systemFileFor(scenarioFile, given, command) };
  if (named.system !== undefined || (scenarioFile !== undefined && isOfStore(scenarioFile))) return named;
  const system = projectSystemFile(command);
  if (system !== undefined) return { ...flags, system };
  if (scenarioFile === undefined) await guardAgainstStore(command);
  return flags;
}

async function guardAgainstStore(command: Command): Promise<void> {
  const { REQUESTS_FILE } = await import('../../tester/requests/format.js');
  if (existsSync(REQUESTS_FILE))
    refuseArguments(
      command,
      `this folder has ${REQUESTS_FILE}, but no wavetank.system.* file, as after an interrupted init. Run wavetank init again, or give --system FILE`,
    );
  if (isInUsersProject())
    refuseArguments(
      command,
      `this folder has no wavetank.system.* file. Give --system FILE for your code, or run wavetank init for a service. --system ${STORE_NAME} simulates Wavetank's own store`,
    );
}

function isOfStore(scenarioFile: string): boolean {
  try {
    const text = readTextFile(scenarioFile);
    const { system = STORE_SYSTEM } = headerIn(text)?.scenario ?? (parseJsonFile(text) as Partial<Scenario>);
    return system === STORE_SYSTEM || system === RUNTIME_SYSTEM;
  } catch {
    // The code that reads the scenario reports the problem with the file.
    return false;
  }
}

/** The file that exports the system: the one on the command line, or else the one that a trace names. The store needs none. */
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
    // The code that reads the scenario reports the problem with the file.
  }
  if (typeof header?.scenario.system !== 'string') return {};
  try {
    const system = systemFileOf(scenarioFile, header);
    return system === undefined ? {} : { system };
  } catch (error) {
    return refuseCaught(command, error);
  }
}
