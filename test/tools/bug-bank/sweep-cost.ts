/**
 * The CPU time that the default sweep needs to find a mistake.
 *
 * A process that holds all mistakes cannot tell, because it is warm and runs probes. So a fresh process runs the same seeds with the built
 * simulator, and its start and its compilations count.
 */

import { ALL_PROFILES } from '../../../sim/index.js';
import { timeSeeds, type SeedCost } from './mutant.js';

export interface Failed {
  readonly seed: number;
  /** The events of the failing run; absent where it did not come to an end. */
  readonly events?: number;
}

export function timeSweep(seeds: readonly number[]): Promise<readonly SeedCost[]> {
  return timeSeeds(ALL_PROFILES, seeds);
}

/** The time of all seeds before the failing one, and as much of its own as its events make up. */
export function secondsUntil(costs: readonly SeedCost[], { seed, events }: Failed): number {
  const cost = costs.find((each) => each.seed === seed);
  if (cost === undefined) throw new Error(`seed ${seed} was not timed`);
  const part = events === undefined ? 1 : events / cost.events;
  return cost.fromSeconds + part * (cost.seconds - cost.fromSeconds);
}

/** The median, where a miss (undefined) takes for ever. Undefined when that is a miss. */
export function medianOf(values: readonly (number | undefined)[]): number | undefined {
  return values.filter((value) => value !== undefined).sort((a, b) => a - b)[values.length >>> 1];
}
