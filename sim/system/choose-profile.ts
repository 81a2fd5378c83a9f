/** Restricts a system to the scenarios of one profile. */

import { suggest } from '../scenario/shape.js';
import { chooseVariant } from './choose-variant.js';
import { formOf } from './form-of.js';
import type { AnySystem, HintedSystem, System } from './system.js';
import type { Scenario } from '../scenario/scenario.js';

/** The name of the default sweep, in which the profiles take turns. */
export const ALL_PROFILES = 'all';

/** The system with the scenarios of this profile and variant. @throws Error that lists the available ones. */
export function narrowSystem(
  plain: AnySystem,
  { profile = ALL_PROFILES, variant }: { readonly profile?: string; readonly variant?: string | undefined },
): AnySystem {
  const system = variant === undefined ? plain : chooseVariant(plain, variant);
  return profile === ALL_PROFILES ? system : chooseProfile(system, profile);
}

/** @throws Error that names the profiles of the system, when there is none of this name. */
export function chooseProfile<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  name: string,
): HintedSystem<Settings, S, M, Q, A, D> {
  const { profiles = [] } = system;
  const chosen = profiles.find((profile) => profile.name === name);
  // Clear the other profiles, so that a guided sweep keeps to the chosen one.
  if (chosen !== undefined)
    return { ...system, storm: (seed) => chosen.storm(seed), sweepStorm: undefined, flavours: [] };
  const names = profiles.map((profile) => profile.name);
  const known = names.length === 0 ? 'It has none.' : suggest(name, names);
  throw new Error(`the system "${system.name}" has no profile "${name}". ${known}`);
}

/** The scenario of a seed, in every sweep and command. */
export function scenarioOfSeed<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  seed: number,
): Scenario<Settings> {
  return formOf(system).sweeping.sweepStorm?.(seed) ?? system.storm(seed);
}
