/** Gives sweeps other scenarios than `storm`. Programs rely on the results of `storm`, and change its faults. */

import type { Scenario } from '../scenario/scenario.js';

/** A profile whose runs a sweep adds to its seeds: see `sweep/extra-runs.ts`. */
export type ExtraProfile = 'bursts' | 'chains';

interface Swept<Settings> {
  readonly storm: (seed: number) => Scenario<Settings>;
  readonly sometimes: readonly string[];
}

/** These members of a system. A copy of the system that replaces `storm` is swept only with its own. */
export function withSweepStorm<Settings>(
  storm: Swept<Settings>['storm'],
  ofSweep: (seed: number, goals: readonly string[]) => Scenario<Settings> | undefined,
  extrasOf?: (seed: number, goals: readonly string[]) => readonly ExtraProfile[],
): Record<'storm' | 'sweepStorm', Swept<Settings>['storm']> & {
  extraProfiles(seed: number): readonly ExtraProfile[];
} {
  return {
    storm,
    sweepStorm(this: Swept<Settings>, seed) {
      return (this.storm === storm ? ofSweep(seed, this.sometimes) : undefined) ?? this.storm(seed);
    },
    extraProfiles(this: Swept<Settings>, seed) {
      return (this.storm === storm ? extrasOf?.(seed, this.sometimes) : undefined) ?? [];
    },
  };
}
