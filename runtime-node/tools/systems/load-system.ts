/** Loads the system that a command tests: the store, or one that a file exports. It loads only the product that the system needs. */

import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { RUNTIME_SYSTEM, STORE_NAME } from '../../service/modules/trace-source.js';
import { testedSystem } from '../../service/sweep/tested-system.js';
import { noteShell } from '../../service/modules/note-shell.js';
import { loadService } from '../../service/modules/service-file.js';

/**
 * @param file a module that exports `system` or entities; undefined for the built-in store.
 * @param profile the name of the profile, which decides the kind of scenarios and faults.
 * @param threads gives the nodes of every scenario between 2 and this many threads.
 * @param variant the variant of the system that every scenario uses.
 * @throws Error that says what is wrong with the file, or lists the profiles or variants if the given name is unknown.
 */
export async function loadSystem(
  file: string | undefined,
  profile: string = ALL_PROFILES,
  threads?: number,
  variant?: string,
): Promise<AnySystem> {
  if (file !== undefined && file !== STORE_NAME) {
    if (threads !== undefined)
      throw new Error(
        'entities and machines of your own run on one thread: leave out --threads, or give --system wavetank:store',
      );
    return testedSystem(await importSystem(file), { profile, variant });
  }
  if (variant !== undefined)
    throw new Error('--variant needs --system FILE: the built-in system has no variants');
  const { storeSystem } = await import('../../store/simulated/own-system.js');
  return storeSystem(profile, threads);
}

/** Loads the user's file to replay a recording. The recording has the messages, so the entities need no `messages` generator. */
export function loadRecordedSystem(file: string): Promise<AnySystem> {
  const messages = (): never => {
    throw new Error('it has none; add an arbitrary of fast-check to its definition');
  };
  return importSystem(file, { messages });
}

async function importSystem(file: string, defaults: object = {}): Promise<AnySystem> {
  if (file === RUNTIME_SYSTEM) {
    const { runtimeSystem } = await import('../../store/simulated/runtime-system.js');
    return runtimeSystem() as unknown as AnySystem;
  }
  noteShell([file]);
  // The file may add variables, as `process.loadEnvFile` does.
  const { system, entities, effects } = await loadService(file).finally(() => noteShell([file]));
  if (system !== undefined) return system;
  const { entitySystem } = await import('../../store/systems.js');
  return entitySystem([
    ...entities.map((entity) => ({ ...defaults, ...entity })),
    ...effects,
  ]) as unknown as AnySystem;
}
