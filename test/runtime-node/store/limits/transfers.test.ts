import { expect, it, onTestFinished, vi } from 'vitest';

import { openLimits } from '../../../../runtime-node/service/http/client-port.js';
import {
  createTransfers,
  MIN_MOVED_BYTES,
  type Transfers,
} from '../../../../runtime-node/service/http/transfers.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';

const TIMEOUT_MS = 1_000;
const MAX_BYTES = 10 << 20;

function transfers(): Transfers {
  vi.useFakeTimers();
  const made = createTransfers({ maxBytes: MAX_BYTES, timeoutMs: TIMEOUT_MS, now: () => performance.now() });
  onTestFinished(() => {
    made.close();
    vi.useRealTimers();
  });
  return made;
}

it('a port logs that it has cut off readers, but not for each', () => {
  const warn = vi.fn();
  const limits = openLimits({ maxSendingBytes: 1_024 }, { ...SILENT_LOG, warn });
  onTestFinished(() => limits.close());

  for (let i = 0; i < 3; i += 1) limits.sending.begin(() => undefined, { mayPause: true }).hold(2_000);

  expect(warn.mock.calls.filter(([{ event }]) => event === 'reader-cut-off')).toEqual([
    [expect.anything(), expect.stringContaining('raise maxSendingBytes')],
  ]);
});

it('gives up a client that moves too little, whether it stands still or sends byte by byte', () => {
  const all = transfers();
  const given: string[] = [];
  const still = all.begin((reason) => given.push(`still ${reason}`));
  const slow = all.begin((reason) => given.push(`slow ${reason}`));
  const sound = all.begin((reason) => given.push(`sound ${reason}`));
  const waiting = all.begin((reason) => given.push(`waiting ${reason}`));
  still.hold(10);
  waiting.hold(10);
  waiting.complete();

  for (let at = 0; at < 3 * TIMEOUT_MS; at += 10) {
    slow.move(1);
    sound.move(MIN_MOVED_BYTES / 50);
    vi.advanceTimersByTime(10);
  }

  expect(given.sort()).toEqual(['slow slow', 'still slow']);
  expect(all.held()).toBe(10);
  expect(all.aborted()).toBe(2);
});

it('gives up the slowest when the memory budget is exceeded, and never a request that is complete', () => {
  const all = transfers();
  const given: string[] = [];
  const half = MAX_BYTES / 2;
  const complete = all.begin(() => given.push('complete'));
  complete.hold(half);
  complete.complete();
  const slow = all.begin(() => given.push('slow'), { mayPause: true });
  slow.hold(half / 2);
  vi.advanceTimersByTime(10 * TIMEOUT_MS);
  const fast = all.begin(() => given.push('fast'));
  fast.move(half / 2);

  fast.hold(half / 2);
  expect(given).toEqual([]);
  fast.hold(1);

  expect(given).toEqual(['slow']);
  expect(all.held()).toBe(half + half / 2 + 1);
});

it('forgets what has ended, and what it gave up', () => {
  const all = transfers();
  const one = all.begin(() => undefined);
  one.hold(5);
  one.end();
  one.end();
  one.hold(7);

  expect(all.held()).toBe(0);
});

it('refuses a single transfer that exceeds the whole budget', () => {
  const all = transfers();
  const abort = vi.fn();

  all.begin(abort).hold(MAX_BYTES + 1);

  expect(abort).toHaveBeenCalledExactlyOnceWith('full');
  expect(all.held()).toBe(0);
});
