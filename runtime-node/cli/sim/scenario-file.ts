/** The scenario or trace that a command is given, and the system that it belongs to. */

import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { parseJsonFile } from '../../../core/data/json-file.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import { STORE_SYSTEM } from '../../../sim/system/forms.js';
import { RUNTIME_SYSTEM, systemFileOf, type Origin } from '../../modules/trace-source.js';
import { readTextFile } from '../../support/text-file.js';
import { BadFile } from '../../simulator/sweep/bad-file.js';
import { headerIn, loadScenario } from '../../simulator/sweep/scenario-file.js';
import { refuseArguments, refuseCaught } from '../shared/refuse.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { loadSystem } from '../../systems/load-system.js';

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

/** Like `systemFileFor`, but falls back to the project's system if neither the flags nor the file name one. */
export async function chosenSystem(
  scenarioFile: string | undefined,
  flags: {
    readonly system?: string;
    readonly threads?: number;
    readonly seed?: number;
    readonly json?: boolean;
    readonly profile?: string;
  },
  command: Command,
): Promise<{ readonly system?: string }> {
  const named = systemFileFor(scenarioFile, flags.system, command);
  // `--threads` implies the built-in store, because only the store has threads.
  if ((flags.system ?? named.system ?? flags.threads) !== undefined) return named;
  const system =
    scenarioFile !== undefined && isOfStore(scenarioFile) ? undefined : projectSystemFile(command);
  if ((system ?? scenarioFile ?? flags.seed) === undefined)
    await guardAgainstStore(command, flags.json === true);
  if (system === undefined) return {};
  if (scenarioFile !== undefined || !(await isOnlyOfStore(flags.profile, system))) return { system };
  process.stderr.write(
    `warning: ${system} has no profile "${flags.profile}", so this simulates Wavetank's own store, and not your code. \`wavetank sim --profiles\` lists yours\n`,
  );
  return {};
}

/** Whether the store has this profile, and the project's system lacks it. The command reports a system that does not load. */
async function isOnlyOfStore(profile: string | undefined, file: string): Promise<boolean> {
  if (profile === undefined || profile === ALL_PROFILES) return false;
  const system = await loadSystem(file).catch(() => undefined);
  if (system === undefined || system.profiles?.some(({ name }) => name === profile) === true) return false;
  const { profileNames } = await import('../../../sim/store/profiles/services.js');
  return profileNames.some((name) => name === profile);
}

/**
 * Without a system file, a sweep simulates Wavetank's own store. This warns or refuses, so that the store's `valid` is not
 * mistaken for a verdict on the user's project.
 */
async function guardAgainstStore(command: Command, isJson: boolean): Promise<void> {
  const { REQUESTS_FILE } = await import('../../simulator/requests/format.js');
  if (existsSync(REQUESTS_FILE))
    refuseArguments(
      command,
      `this folder has ${REQUESTS_FILE}, but no wavetank.system.* file, as after an interrupted init. Run wavetank init again, or give --system FILE`,
    );
  // JSON output needs no note, because it names the simulated system.
  if (!isJson && existsSync('node_modules/wavetank'))
    process.stderr.write(
      "note: this folder has no wavetank.system.* file, so this simulates Wavetank's own store. For your code, run wavetank init or give --system FILE\n",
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
