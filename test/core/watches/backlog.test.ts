import { expect, it } from 'vitest';

import { closeWatch, takeFrames } from '../../../core/feed/feed.js';
import type { Watcher } from '../../../core/feed/watcher.js';
import { LagReason } from '../../../core/watches/frames.js';
import { feeding, LIMITS } from './feeding.js';

it('stalled watchers of different keys stay within the limit together, and one that reads loses nothing', () => {
  const { feed, watch, write } = feeding();
  const stalled = Array.from({ length: 20 }, (_, i) => watch(`k${i}`));
  const reader = watch('k0');
  let [most, read] = [0, 0];

  for (let count = 0; count < 200; count += 1) {
    write(`k${count % 20}`, 10_000);
    most = Math.max(most, feed.backlog.bytes);
    read += takeFrames(feed, reader).filter(({ type }) => type === 'Change').length;
  }

  expect(most).toBeLessThanOrEqual(LIMITS.watchMaxTotalBufferedBytes);
  expect([read, reader.ending]).toEqual([10, undefined]);
  expect(takeFrames(feed, stalled[0] as Watcher)).toMatchObject([{ lagReason: LagReason.overflow }]);
});

it('a change counts once for all its watchers, fits whatever its size, and is forgotten with them', () => {
  const { feed, watch, write } = feeding();
  const [shared, other] = [Array.from({ length: 100 }, () => watch('k')), watch('other')];

  write('k', 30_000);
  write('k', 30_000);
  const endings = shared.filter(({ ending }) => ending !== undefined);
  for (const watcher of shared) closeWatch(feed, watcher);
  write('other', 500_000);

  expect(endings).toEqual([]);
  expect(takeFrames(feed, other)[0]).toMatchObject({ type: 'Change' });
  expect(feed.backlog).toEqual({ bytes: 0, counts: new Map() });
});
