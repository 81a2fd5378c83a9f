/** The store as the system of a command. */

import { scenarioOf } from '../../../sim/store/profiles/profiles.js';
import type { KeyValueScenario } from '../../../sim/store/settings.js';
import { keyValueSystem } from '../../../sim/store/system.js';
import { withThreads } from '../../../sim/store/threads/scenarios.js';
import { MAX_THREADS } from '../../../sim/store/threads/settings.js';
import { keyValueSubject } from '../../../sim/store/trace/key-value-subject.js';
import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import { formOf } from '../../../sim/system/form-of.js';
import type { AnySystem } from '../../../sim/system/system.js';

type Storm = (seed: number) => KeyValueScenario;

/** @throws Error that lists the profiles if the given name is unknown. */
export function storeSystem(profile: string, threads: number | undefined): AnySystem {
  if (threads !== undefined && threads > MAX_THREADS)
    throw new Error(`--threads is ${threads}, but a simulated node has at most ${MAX_THREADS}`);
  scenarioOf(profile, 0);
  const threaded =
    (draw: Storm): Storm =>
    (seed) =>
      threads === undefined ? draw(seed) : withThreads(draw(seed), threads);
  const ours = keyValueSystem();
  const storm = threaded((seed) => scenarioOf(profile, seed));
  const flavours = (formOf(ours).sweeping.flavours ?? []).map(threaded);
  const system = { ...ours, subject: keyValueSubject, storm, flavours };
  // A guided search chooses among the profiles itself only if none was requested.
  return (profile === ALL_PROFILES ? system : { ...system, flavours: [] }) as unknown as AnySystem;
}
