import { describe, expect, it } from 'vitest';
import { endAll, followStep, openWatch, startFeed, takeFrames } from '../../../core/feed/feed.js';
import type { Watcher } from '../../../core/feed/watcher.js';
import { LagReason, WatchCode } from '../../../core/watches/frames.js';
import { Ranged } from '../node/ranging.js';

const LIMITS = {
  watchHistoryBytes: 1 << 20,
  watchHeldHistoryBytes: 1 << 20,
  watchMaxCapacity: 100,
  watchMaxBufferedBytes: 1 << 20,
  watchMaxPerNode: 0,
};

describe('a watch that waits for the end of a split', () => {
  it('is refused like a new one when its keys have left the partitions that it names', () => {
    const ranged = new Ranged();
    ranged.fill('1279');
    const step = () => ({ state: ranged.cluster.node(1).state, effects: [] });
    const split = ranged.beginSplit('k/5');
    ranged.stopAt('ActivateRange');
    ranged.until(() => ranged.partition(1)?.ownership?.transfer.phase === 'ceded');
    const feed = startFeed(step(), { node: 1, partitions: 1, voters: [1, 2, 3] }, LIMITS);
    const request = { scope: { key: 'k/7' }, partitions: [1] };
    const watcher = openWatch(feed, request) as Watcher;
    expect(takeFrames(feed, watcher)).toEqual([]);

    ranged.resume();
    expect(split().status).toBe('Succeeded');
    ranged.rest();
    followStep(feed, step());
    endAll(feed, LagReason.shutdown);

    const refusal = openWatch(feed, request);
    expect(refusal).toMatchObject({ code: WatchCode.invalidInput });
    expect(takeFrames(feed, watcher)).toEqual([refusal]);
  });
});
