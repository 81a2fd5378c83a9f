/** The pass that removes the times in which clients arrive at a rate, and makes the others shorter and quieter. */

import type { Scenario, WorkloadSettings } from '../scenario/scenario.js';
import { fewer, lower, type Pass } from './steps.js';

type Waves = NonNullable<WorkloadSettings['arrivals']>;

export function fewerArrivals<S>(): Pass<S> {
  const what = 'fewer arrivals';
  return {
    name: what,
    *steps(hand) {
      const waves = (): Waves => hand.best.workload.arrivals ?? [];
      const withWaves = (arrivals: Waves): Scenario<S> => {
        const { arrivals: _, ...workload } = hand.best.workload;
        return { ...hand.best, workload: arrivals.length === 0 ? workload : { ...workload, arrivals } };
      };
      const kept = yield* fewer(hand, waves(), withWaves, what);
      for (const [place, { atMs, untilMs, perSecond }] of kept.entries()) {
        const change = (part: Partial<Waves[number]>): Scenario<S> =>
          withWaves(waves().map((wave, i) => (i === place ? { ...wave, ...part } : wave)));
        yield* lower(hand, { from: untilMs - atMs, least: 1 }, (ms) => change({ untilMs: atMs + ms }), what);
        yield* lower(hand, { from: perSecond, least: 1 }, (rate) => change({ perSecond: rate }), what);
      }
    },
  };
}
