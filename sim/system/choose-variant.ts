/** A system in one of its named variants. */

import type { Scenario } from '../scenario/scenario.js';
import { suggest } from '../scenario/shape.js';
import { formOf } from './form-of.js';
import { withSweepStorm } from './sweep-storm.js';
import type { System } from './system.js';

/**
 * Gives the same system with scenarios that name this variant.
 *
 * @throws Error that names the variants of the system, when there is none of this name.
 */
export function chooseVariant<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  variant: string,
): System<Settings, S, M, Q, A, D> {
  const names = Object.keys(system.variants ?? {});
  if (!names.includes(variant)) {
    const known =
      names.length === 0
        ? 'It has none: name them in `variants` of its definition.'
        : suggest(variant, names);
    throw new Error(`the system "${system.name}" has no variant "${variant}". ${known}`);
  }
  const of =
    (storm: (seed: number) => Scenario<Settings>) =>
    (seed: number): Scenario<Settings> => ({ ...storm(seed), variant });
  const { profiles } = system;
  const { flavours, sweepStorm, extraProfiles } = formOf(system).sweeping;
  const storm = of((seed) => system.storm(seed));
  return {
    ...system,
    storm,
    ...(sweepStorm && withSweepStorm(storm, of(sweepStorm), extraProfiles)),
    ...(flavours && { flavours: flavours.map(of) }),
    ...(profiles && {
      profiles: profiles.map((profile) => ({ ...profile, storm: of((seed) => profile.storm(seed)) })),
    }),
  };
}
