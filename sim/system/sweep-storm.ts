/** Gives sweeps other scenarios than `storm`. Programs rely on the results of `storm`, and change its faults. */

import type { Scenario } from '../scenario/scenario.js';

interface Swept<Settings> {
  readonly storm: (seed: number) => Scenario<Settings>;
  readonly sometimes: readonly string[];
}

/** The two members of a system. A copy of the system that replaces `storm` is swept with its own. */
export function withSweepStorm<Settings>(
  storm: Swept<Settings>['storm'],
  ofSweep: (seed: number, goals: readonly string[]) => Scenario<Settings> | undefined,
): Record<'storm' | 'sweepStorm', Swept<Settings>['storm']> {
  return {
    storm,
    sweepStorm(this: Swept<Settings>, seed) {
      return (this.storm === storm ? ofSweep(seed, this.sometimes) : undefined) ?? this.storm(seed);
    },
  };
}
