/** The system that a command tries: ours, or one that a file exports. */

import { CommanderError, type Command } from 'commander';
import {
  ALL_PROFILES,
  chooseProfile,
  keyValueRules,
  keyValueSubject,
  keyValueSystem,
  scenarioOf,
  thrownInWords,
  type AnySystem,
} from '../../sim/index.js';
import { refuseArguments } from './refuse.js';
import { loadService } from './service-file.js';

export type { AnySystem };

export const DEFAULT_PROFILE = ALL_PROFILES;

/**
 * @param file a module that exports `system` or entities; ours when undefined.
 * @param profile the kind of storms.
 * @throws Error that says what is wrong with the file, or names the profiles when there is none of this name.
 */
export async function loadSystem(
  file: string | undefined,
  profile: string = DEFAULT_PROFILE,
): Promise<AnySystem> {
  if (file !== undefined) {
    const system = await importSystem(file);
    return profile === DEFAULT_PROFILE ? system : chooseProfile(system, profile);
  }
  scenarioOf(profile, 0);
  const storm = (seed: number): ReturnType<typeof scenarioOf> => scenarioOf(profile, seed);
  const system = { ...keyValueSystem(), subject: keyValueSubject, rules: keyValueRules, storm };
  // A guide chooses among the profiles itself where none was asked for.
  return (profile === DEFAULT_PROFILE ? system : { ...system, flavours: [] }) as unknown as AnySystem;
}

/**
 * Does something with the system that a file exports. What its settings or descriptions throw is for its author to mend: the command ends
 * with where that was. What a machine throws is a failure of its run.
 *
 * @param problem what the system does wrong, before what was thrown.
 */
export async function trySystem<Result>(
  file: string | undefined,
  command: Command,
  run: () => Result | Promise<Result>,
  problem = 'throws',
): Promise<Result> {
  try {
    return await run();
  } catch (error) {
    if (file === undefined || error instanceof CommanderError) throw error;
    return refuseArguments(command, `the system in ${file} ${problem} ${thrownInWords(error)}`);
  }
}

async function importSystem(file: string): Promise<AnySystem> {
  const { system, entities } = await loadService(file);
  if (system !== undefined) return system;
  // Loaded here, because it needs fast-check.
  const { entitySystem } = await import('../systems.js');
  return entitySystem(entities) as unknown as AnySystem;
}
