/** A system with storms of one kind. */

import { suggest } from '../scenario/shape.js';
import type { System } from './system.js';
import type { Scenario } from '../scenario/scenario.js';

/** @throws Error that names the profiles of the system, when there is none of this name. */
export function chooseProfile<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  name: string,
): System<Settings, S, M, Q, A, D> {
  const { profiles = [] } = system;
  const chosen = profiles.find((profile) => profile.name === name);
  // A guide chooses among other profiles only where none was asked for.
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
  return system.sweepStorm?.(seed) ?? system.storm(seed);
}
