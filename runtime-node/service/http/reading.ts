/**
 * Bounds the memory of reads with many rows. A read reserves the bytes of a page before it asks for the page, and keeps the bytes of
 * its rows until its answer is made.
 *
 * A read that finds no room waits, and the oldest goes first. Reads that have begun may hold all the room, and need more. So the
 * oldest read may always load one more page.
 */

import { NOTHING } from '../../../core/machine/refusals.js';
import { gauge, renderMetrics } from '../../adapter/support/exposition.js';
import { shareNow } from '../../adapter/support/memory-budget.js';

export interface Reading {
  readonly maxBytes: number;
  /** Gives `work` a place among the reads, and frees its bytes when it ends. */
  run<Result>(work: (read: Read) => Promise<Result>): Promise<Result>;
  /** In Prometheus's text format. */
  metrics(): string;
}

export interface Read {
  /** Calls `load` when there is room for `bytes`, and reserves them until it ends. Gives a reason if no room came in time. */
  load<Page extends object>(bytes: number, load: () => Promise<Page>): Promise<Page | string>;
  /** Counts bytes that the read keeps until it ends. Returns false if it should load no more. */
  keep(bytes: number): boolean;
}

interface Entry {
  kept: number;
  loading: number;
  readonly waiters: Set<() => void>;
}

/** Our client gives up an attempt after 3 s. After a longer wait, a node would only begin reads that nobody lets it end. */
const LONGEST_WAIT_MS = 1_000;

export function createReading(maxBytes: number, freeHeap: () => number = () => Infinity): Reading {
  const most = (): number => shareNow('rowsOfReads', maxBytes, freeHeap());
  /** The reads that have asked for bytes, oldest first. */
  const entries = new Set<Entry>();
  let held = 0;
  let waiting = 0;

  function hasRoom(entry: Entry): boolean {
    return held < most() || (entry.loading === 0 && isOldest(entry));
  }

  function isOldest(entry: Entry): boolean {
    return entries.values().next().value === entry;
  }

  function beginMore(): void {
    for (const entry of entries) {
      if (waiting === 0) return;
      for (const begin of entry.waiters) {
        if (!hasRoom(entry)) return;
        begin();
      }
    }
  }

  /** Resolves with whether the bytes are reserved. */
  function reserve(entry: Entry, bytes: number): Promise<boolean> {
    return new Promise((resolve) => {
      const leave = (isReserved: boolean): void => {
        clearTimeout(timeout);
        entry.waiters.delete(begin);
        waiting -= 1;
        resolve(isReserved);
      };
      const begin = (): void => {
        entry.loading += bytes;
        held += bytes;
        leave(true);
      };
      const timeout = setTimeout(() => {
        // The oldest read waits only for its own pages, so a retry would end the same way.
        if (!isOldest(entry)) leave(false);
      }, LONGEST_WAIT_MS);
      entries.add(entry);
      entry.waiters.add(begin);
      waiting += 1;
      beginMore();
    });
  }

  return {
    maxBytes,
    metrics: () =>
      renderMetrics([
        gauge('wavetank_client_reading_bytes', 'Memory that reads of many keys have reserved.', held),
      ]),
    async run(work) {
      const entry: Entry = { kept: 0, loading: 0, waiters: new Set() };
      try {
        return await work({
          async load(bytes, load) {
            if (!(await reserve(entry, bytes))) return noRoom(most());
            try {
              return await load();
            } finally {
              entry.loading -= bytes;
              held -= bytes;
              // The read first counts the rows that it keeps.
              if (waiting > 0) setImmediate(beginMore);
            }
          },
          keep(bytes) {
            entries.add(entry);
            entry.kept += bytes;
            held += bytes;
            return hasRoom(entry);
          },
        });
      } finally {
        held -= entry.kept;
        if (entries.delete(entry)) beginMore();
      }
    },
  };
}

export function noRoom(maxBytes: number): string {
  return (
    `overloaded: the reads of many keys on this node have used up their ${maxBytes} bytes of memory; ` +
    `${NOTHING.executed}: retry it later`
  );
}
