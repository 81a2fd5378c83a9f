import { expect, it } from 'vitest';

import { append, openWatch, sourcesOf, startFeed, takeFrames } from '../../../core/feed/feed.js';
import type { Source } from '../../../core/feed/source.js';
import type { Watcher } from '../../../core/feed/watcher.js';
import type { KeyChange } from '../../../core/watches/change.js';
import { startReadyNode } from '../node/support.js';

const LIMITS = {
  watchHistoryBytes: 0,
  watchHeldHistoryBytes: 0,
  watchMaxCapacity: 4_096,
  watchMaxBufferedBytes: 1 << 20,
  watchMaxPerNode: 0,
};

it('each transaction of an entry with joined writes has its own end', () => {
  const start = { state: startReadyNode().state, effects: [] };
  const feed = startFeed(start, { node: 1, partitions: 1, voters: [1] }, LIMITS);
  const watcher = openWatch(feed, { scope: { prefix: 'x/' } }) as Watcher;
  takeFrames(feed, watcher);
  const stamp = (counter: number) => ({
    node: counter === 0 ? 0 : 1,
    wall: counter === 0 ? 0 : 2e12,
    counter,
  });

  [1, 1, 2, 0].forEach((transaction, place) => {
    const change = { type: 'Change', kind: 'set', key: `x/${place}`, value: null, revision: 0, origin: null };
    const times = { expires: stamp(0), commitTimestamp: stamp(9), transactionId: stamp(transaction) };
    append(
      feed,
      sourcesOf(feed)[0] as Source,
      { ...change, ...times, partition: 1, index: 100 } as KeyChange,
    );
  });

  const types = takeFrames(feed, watcher).map(({ type }) => type);
  expect(types).toEqual(['Change', 'Change', 'TransactionEnd', 'Change', 'TransactionEnd', 'Change']);
});
