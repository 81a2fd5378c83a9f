/**
 * Makes LevelDB free the disk space of removed records. By itself it compacts only while it is written to.
 *
 * Removals are collected in spans (ranges) of keys. When the removed records are estimated to be a large part of the database,
 * those spans are compacted. So the bytes that are rewritten stay in proportion to the bytes that are freed.
 */

import type { Removal } from '../../../core/wal/write-order.js';
import type { Database } from './database.js';
import { storageKey } from './record.js';

export interface DeadSpace {
  note(removals: readonly Removal[]): void;
  /** Compacts if removed records take enough space. `settle` must resolve once the noted removals have reached LevelDB. */
  compactIfDue(settle: () => Promise<void>): Promise<void>;
  /** Rewrites all tables. */
  compactAll(): Promise<void>;
}

interface Span {
  from: string;
  to: string;
  /**
   * `count` is the number of single keys that were removed, and `samples` has every `stride`th of them. A count of 0 means that
   * the whole range was removed.
   */
  count: number;
  samples: string[];
  stride: number;
}

export const MIN_DEAD_BYTES = 8 << 20;
export const DEAD_PART = 1 / 4;
const MAX_SAMPLES = 32;
/** Keys that sort before and after every key in use. */
const [FIRST_KEY, LAST_KEY] = ['\x00', '\x7f'];

export function createDeadSpace(database: Database, signal: AbortSignal): DeadSpace {
  const spans = new Map<string, Span>();
  let hasNews = false;

  function spanOf(name: string, from: string, to: string): Span {
    const span = spans.get(name) ?? { from, to, count: 0, samples: [], stride: 1 };
    if (from < span.from) span.from = from;
    if (to > span.to) span.to = to;
    spans.set(name, span);
    return span;
  }

  function noteKey(key: string): void {
    const span = spanOf(`keys of ${key.slice(0, key.lastIndexOf('/'))}`, key, `${key}\x00`);
    if (span.count % span.stride === 0) span.samples.push(key);
    span.count += 1;
    if (span.samples.length < MAX_SAMPLES) return;
    span.samples = span.samples.filter((_, at) => at % 2 === 0);
    span.stride *= 2;
  }

  /**
   * Estimates the disk space that the removed records of a span still take. Records that LevelDB has already dropped by itself
   * count as 0.
   */
  async function deadBytesIn({ from, to, count, samples }: Span): Promise<number> {
    if (count === 0) return database.approximateSize(from, to);
    let bytes = 0;
    for (const key of samples) bytes += await database.approximateSize(key, `${key}\x00`);
    return (bytes * count) / samples.length;
  }

  return {
    note(removals) {
      hasNews = true;
      for (const removal of removals) {
        if (removal.type === 'Drop') noteKey(storageKey(removal.key));
        else spanOf(removal.from, storageKey(removal.from), storageKey(removal.before));
      }
    },
    async compactIfDue(settle) {
      if (!hasNews) return;
      hasNews = false;
      const noted = [...spans].map(([name, span]) => ({
        name,
        span: { ...span, samples: [...span.samples] },
        deadBytes: 0,
      }));
      await settle();
      for (const one of noted) if (!signal.aborted) one.deadBytes = await deadBytesIn(one.span);
      const deadBytes = noted.reduce((sum, one) => sum + one.deadBytes, 0);
      const isDue =
        deadBytes >=
        Math.max(MIN_DEAD_BYTES, DEAD_PART * (await database.approximateSize(FIRST_KEY, LAST_KEY)));
      for (const { name, span, deadBytes: bytes } of noted) {
        if (signal.aborted) return;
        const isWorth =
          isDue && bytes > 0 && bytes >= DEAD_PART * (await database.approximateSize(span.from, span.to));
        const now = spans.get(name);
        if ((isWorth || bytes === 0) && now?.count === span.count && now.to === span.to) spans.delete(name);
        if (isWorth) await database.compactRange(span.from, span.to);
      }
    },
    async compactAll() {
      // A table that has both a record and its deletion is rewritten only if a newer table overlaps it. The first call flushes
      // such a table to disk, and the two deletions then make a newer table that overlaps all keys.
      await database.compactRange(FIRST_KEY, FIRST_KEY);
      await database.batch().del(FIRST_KEY).del(LAST_KEY).write({ sync: true });
      await database.compactRange(FIRST_KEY, LAST_KEY);
    },
  };
}
