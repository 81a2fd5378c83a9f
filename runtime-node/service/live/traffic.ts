/** The most frequent keys and the rates and latencies of the last seconds, in bounded memory. */

import type { FailureRate, HotKey, Latency, LiveReport } from '../../../sim/live/report.js';

export interface Traffic {
  /**
   * Counts one request. No name of an operation or a failure may come from a client, so that their number has a bound.
   *
   * @param key empty for an operation without a key.
   * @param failure the code of a request that was not served. Its duration says nothing about the service.
   */
  readonly add: (operation: string, key: string, tookMs: number, failure: string | undefined) => void;
  addFailures(operation: string, code: string, count: number): void;
  report(): Pick<LiveReport, 'hotKeys' | 'latencies' | 'failures'>;
}

type Counts<Key> = Map<Key, number>;

interface Second {
  readonly number: number;
  readonly keys: Counts<string>;
  /** For each operation, a histogram of the durations of its served requests. */
  readonly durations: Map<string, Counts<number>>;
  /** For each operation, its other requests by their code. */
  readonly failures: Map<string, Counts<string>>;
}

export const WINDOW_SECONDS = 10;
const COUNTED_KEYS = 256;
const SHOWN_KEYS = 10;
const MAX_KEY_LENGTH = 200;
/** The resolution of the latency histogram: each bucket's bound is 9% above the previous one. */
const BUCKETS_PER_DOUBLING = 8;
const SHORTEST_MS = 0.001;

export function createTraffic(nowMs: () => number = () => performance.now()): Traffic {
  const startedAt = nowMs();
  const elapsedSeconds = (): number => (nowMs() - startedAt) / 1_000;
  let seconds: readonly Second[] = [];

  function currentSecond(): Second {
    const number = Math.floor(elapsedSeconds());
    const last = seconds.at(-1);
    if (last?.number === number) return last;
    const fresh: Second = { number, keys: new Map(), durations: new Map(), failures: new Map() };
    seconds = [...seconds.filter((second) => second.number >= number - WINDOW_SECONDS), fresh];
    return fresh;
  }

  function addFailures(operation: string, code: string, count: number): void {
    if (count > 0) increase(countsOf(currentSecond().failures, operation), code, count);
  }

  return {
    addFailures,
    add(operation, key, tookMs, failure) {
      const { keys, durations } = currentSecond();
      if (key !== '') countKey(keys, key.length > MAX_KEY_LENGTH ? `${key.slice(0, MAX_KEY_LENGTH)}…` : key);
      if (failure !== undefined) return addFailures(operation, failure, 1);
      const bucket = Math.round(Math.log2(Math.max(tookMs, SHORTEST_MS)) * BUCKETS_PER_DOUBLING);
      increase(countsOf(durations, operation), bucket, 1);
    },
    report() {
      const first = Math.max(0, currentSecond().number - WINDOW_SECONDS);
      const span = Math.max(1, elapsedSeconds() - first);
      return {
        hotKeys: hotKeysOf(seconds, span),
        latencies: latenciesOf(seconds, span),
        failures: failuresOf(seconds, span),
      };
    },
  };
}

/** The frequent-items algorithm of Misra and Gries: a count is too low by at most 1/257 of all requests, and never too high. */
function countKey(keys: Counts<string>, key: string): void {
  if (keys.size < COUNTED_KEYS || keys.has(key)) return increase(keys, key, 1);
  for (const [other, count] of keys) {
    if (count === 1) keys.delete(other);
    else keys.set(other, count - 1);
  }
}

function hotKeysOf(seconds: readonly Second[], span: number): readonly HotKey[] {
  return summed(seconds.map(({ keys }) => keys))
    .sort(([, a], [, b]) => b - a)
    .slice(0, SHOWN_KEYS)
    .map(([key, count]) => ({ key, perSecond: rounded(count / span) }));
}

function latenciesOf(seconds: readonly Second[], span: number): readonly Latency[] {
  const operations = new Set(seconds.flatMap(({ durations }) => [...durations.keys()]));
  return [...operations].sort().map((operation) => {
    const buckets = summed(seconds.flatMap(({ durations }) => durations.get(operation) ?? [])).sort(
      ([a], [b]) => a - b,
    );
    const total = buckets.reduce((sum, [, count]) => sum + count, 0);
    const quantileMs = (share: number): number => {
      let seen = 0;
      const [bucket = 0] = buckets.find(([, count]) => (seen += count) >= share * total) ?? [];
      return rounded(2 ** (bucket / BUCKETS_PER_DOUBLING));
    };
    return { operation, perSecond: rounded(total / span), p50Ms: quantileMs(0.5), p99Ms: quantileMs(0.99) };
  });
}

function failuresOf(seconds: readonly Second[], span: number): readonly FailureRate[] {
  const operations = new Set(seconds.flatMap(({ failures }) => [...failures.keys()]));
  return [...operations].sort().flatMap((operation) =>
    summed(seconds.flatMap(({ failures }) => failures.get(operation) ?? []))
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([code, count]) => ({ operation, code, perSecond: rounded(count / span) })),
  );
}

function countsOf<Key>(byOperation: Map<string, Counts<Key>>, operation: string): Counts<Key> {
  const counts = byOperation.get(operation) ?? new Map<Key, number>();
  byOperation.set(operation, counts);
  return counts;
}

function summed<Key>(parts: readonly Counts<Key>[]): [Key, number][] {
  const sum: Counts<Key> = new Map();
  for (const part of parts) for (const [key, count] of part) increase(sum, key, count);
  return [...sum];
}

function increase<Key>(counts: Counts<Key>, key: Key, by: number): void {
  counts.set(key, (counts.get(key) ?? 0) + by);
}

function rounded(value: number): number {
  return Number(value.toPrecision(3));
}
