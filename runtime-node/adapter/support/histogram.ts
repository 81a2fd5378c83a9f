/** A histogram of durations, with buckets as Prometheus counts them. */

import type { Sample } from './exposition.js';

type Labels = NonNullable<Sample['labels']>;

export interface Histogram {
  add(tookMs: number): void;
  samples(labels: Labels): readonly Sample[];
}

/** The upper bounds in milliseconds: from a read out of memory to the longest wait of a request. */
const BOUNDS_MS = [0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000];

/** The durations of requests. Refusals are quick, so they are kept apart: they would make a failing node look fast. */
export interface Durations extends Pick<Histogram, 'samples'> {
  add(tookMs: number, isServed: boolean): void;
}

export function createDurations(): Durations {
  const [served, failed] = [createHistogram(), createHistogram()];
  return {
    add: (tookMs, isServed) => (isServed ? served : failed).add(tookMs),
    samples: (labels) => [
      ...served.samples({ ...labels, result: 'served' }),
      ...failed.samples({ ...labels, result: 'failed' }),
    ],
  };
}

export function createHistogram(): Histogram {
  /** The count of each bucket, not cumulative. The last one is for durations above all bounds. */
  const counts = BOUNDS_MS.map(() => 0).concat(0);
  let sumMs = 0;
  return {
    add(tookMs) {
      const bound = BOUNDS_MS.findIndex((most) => tookMs <= most);
      const place = bound < 0 ? BOUNDS_MS.length : bound;
      counts[place] = (counts[place] ?? 0) + 1;
      sumMs += tookMs;
    },
    samples(labels) {
      let total = 0;
      // Prometheus's buckets are cumulative.
      const buckets = counts.map((count, i): Sample => {
        total += count;
        const bound = BOUNDS_MS[i];
        const le = bound === undefined ? '+Inf' : bound / 1_000;
        return { suffix: '_bucket', labels: { ...labels, le }, value: total };
      });
      return [
        ...buckets,
        { suffix: '_sum', labels, value: sumMs / 1_000 },
        { suffix: '_count', labels, value: total },
      ];
    },
  };
}
