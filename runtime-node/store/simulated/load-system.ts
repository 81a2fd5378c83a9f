/** Loads the system that a command tests: the store, or one that a file exports. */

import { scenarioOf } from '../../../sim/store/profiles/profiles.js';
import { keyValueRules } from '../../../sim/store/schema.js';
import type { KeyValueScenario } from '../../../sim/store/settings.js';
import { keyValueSystem } from '../../../sim/store/system.js';
import { ALL_PROFILES, narrowSystem } from '../../../sim/system/choose-profile.js';
import { formOf } from '../../../sim/system/form-of.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { withThreads } from '../../../sim/store/threads/scenarios.js';
import { MAX_THREADS } from '../../../sim/store/threads/settings.js';
import { keyValueSubject } from '../../../sim/store/trace/key-value-subject.js';
import { RUNTIME_SYSTEM } from '../../modules/trace-source.js';
import { withStepLimit } from '../../simulator/sweep/step-limit.js';
import { withModuleVariables } from '../../simulator/sweep/variables/reachable.js';
import { loadService } from '../service-file.js';

type Storm = (seed: number) => KeyValueScenario;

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
  if (threads !== undefined && threads > MAX_THREADS)
    throw new Error(`--threads is ${threads}, but a simulated node has at most ${MAX_THREADS}`);
  if (file !== undefined) {
    if (threads !== undefined)
      throw new Error('entities and machines of your own run on one thread: leave out --threads or --system');
    return narrowSystem(withStepLimit(withModuleVariables(await importSystem(file))), { profile, variant });
  }
  if (variant !== undefined)
    throw new Error('--variant needs --system FILE: the built-in system has no variants');
  scenarioOf(profile, 0);
  const threaded =
    (draw: Storm): Storm =>
    (seed) =>
      threads === undefined ? draw(seed) : withThreads(draw(seed), threads);
  const ours = keyValueSystem();
  const storm = threaded((seed) => scenarioOf(profile, seed));
  const flavours = (formOf(ours).sweeping.flavours ?? []).map(threaded);
  const system = { ...ours, subject: keyValueSubject, rules: keyValueRules, storm, flavours };
  // A guided search chooses among the profiles itself only if none was requested.
  return (profile === ALL_PROFILES ? system : { ...system, flavours: [] }) as unknown as AnySystem;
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
    const { runtimeSystem } = await import('./runtime-system.js');
    return runtimeSystem() as unknown as AnySystem;
  }
  const { system, entities, effects } = await loadService(file);
  if (system !== undefined) return system;
  // Loaded here, because it needs fast-check.
  const { entitySystem } = await import('../systems.js');
  return entitySystem([
    ...entities.map((entity) => ({ ...defaults, ...entity })),
    ...effects,
  ]) as unknown as AnySystem;
}
