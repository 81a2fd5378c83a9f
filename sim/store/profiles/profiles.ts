/** The scenario of the store for a seed: under a named profile, or in the default sweep. */

import { ALL_PROFILES } from '../../system/choose-profile.js';
import { sweepScenario } from './default-sweep.js';
import { profileNames, profileScenario, type ProfileName } from './services.js';
import type { KeyValueScenario } from '../settings.js';
import { suggest } from '../../scenario/shape.js';

export type { ProfileName } from './services.js';

export { ALL_PROFILES };

/**
 * The scenario of a seed under a profile. Under `all` the profile rotates with the seed, and the scenario is usually much
 * shorter.
 *
 * @throws Error that names the profiles, when there is none of this name.
 * @example scenarioOf('partitions', 7)
 */
export function scenarioOf(name: string, seed: number): KeyValueScenario {
  if (name === ALL_PROFILES) return sweepScenario(seed);
  const profile = profileNames.find((known) => known === name);
  if (profile !== undefined) return profileScenario(profile, seed);
  throw new Error(
    `there is no profile "${name}". ${suggest(name, [...profileNames, ALL_PROFILES])} All: ${profileNames.join(', ')}; ` +
      `${ALL_PROFILES} takes them in turn`,
  );
}

/** The profiles that stress something which the default scenarios have little of. */
export const FOCUSED_PROFILES: readonly ProfileName[] = profileNames.filter(
  (name) =>
    ![
      'calm',
      'months',
      'rounds',
      'slow-network',
      'steps',
      'storm',
      'idle',
      'commit-steps',
      'knots',
      'hasty-scripts',
      'line',
      'big',
      'cold-keys',
      'short-commits',
      'one-round',
      'commit-recovery',
      'yielding',
      'backups',
      'operator',
      'ranges',
      'range-transactions',
      'placement',
      'range-backups',
      'threads',
      'dead-entries',
      'damage',
      'limits',
      'lasting',
    ].includes(name),
);
