/** The feed of a single node, with changes that a test appends. */

import { append, openWatch, sourcesOf, startFeed, takeFrames } from '../../../core/feed/feed.js';
import type { Source } from '../../../core/feed/source.js';
import type { Watcher } from '../../../core/feed/watcher.js';
import { wallMs, ZERO_TIMESTAMP } from '../../../core/index.js';
import type { KeyChange } from '../../../core/watches/change.js';
import { startReadyNode } from '../node/support.js';

export const LIMITS = {
  watchHistoryBytes: 0,
  watchHeldHistoryBytes: 0,
  watchMaxCapacity: 4_096,
  watchMaxBufferedBytes: 1 << 20,
  watchMaxTotalBufferedBytes: 100_000,
  watchMaxPerNode: 0,
};

export function feeding(limits = LIMITS) {
  const start = { state: startReadyNode().state, effects: [] };
  const feed = startFeed(start, { node: 1, partitions: 1, voters: [1] }, limits);
  let index = 100;
  return {
    feed,
    watch(key: string): Watcher {
      const watcher = openWatch(feed, { scope: { key } }) as Watcher;
      takeFrames(feed, watcher);
      return watcher;
    },
    write(key: string, bytes: number): void {
      index += 1;
      const change = {
        type: 'Change',
        kind: 'set',
        key,
        value: new Uint8Array(bytes),
        revision: index,
        expires: ZERO_TIMESTAMP,
        commitTimestamp: { ...ZERO_TIMESTAMP, wall: wallMs(2e12 + index) },
        transactionId: ZERO_TIMESTAMP,
        origin: null,
        partition: 1,
        index,
      };
      append(feed, sourcesOf(feed)[0] as Source, change as KeyChange);
    },
  };
}
