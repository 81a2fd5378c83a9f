import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { warnOfLargeCache, withCacheInHeap } from '../../../../runtime-node/store/memory.js';
import type { Overflow } from '../../../../runtime-node/adapter/host/heap-overflow.js';
import { watchHeap } from '../../../../runtime-node/adapter/host/heap-watch.js';
import { heapGuardOf } from '../../../../runtime-node/store/observe/heap-guard.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import { heapLimit } from '../../../../runtime-node/adapter/support/memory-limit.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function heapOf(live: number, garbage = 0, collectsMs = 0) {
  const heap = {
    live,
    garbage,
    estimate: () => heap.live + heap.garbage,
    collect: vi.fn(() => {
      vi.advanceTimersByTime(collectsMs);
      heap.garbage = 0;
    }),
  };
  return heap;
}

function watched(heaps: ReturnType<typeof heapOf>[], maxPercent = 70, overflow?: Overflow) {
  const request = vi.fn().mockResolvedValue({});
  const watch = watchHeap(
    { heaps, limitBytes: 100, maxPercent, overflow },
    heapGuardOf({ request }),
    SILENT_LOG,
  );
  return {
    turn: () =>
      vi
        .advanceTimersByTimeAsync(10)
        .then(watch.afterTurn)
        .then(() => vi.advanceTimersByTimeAsync(0)),
    reports: () => request.mock.calls.map(([{ admin }]) => admin.isFull),
    level: () => vi.advanceTimersByTimeAsync(1_000).then(() => watch.status().level),
  };
}

it('warns first, reports a full heap each second, and leaves a level only well below it', async () => {
  const heap = heapOf(0);
  const { level, reports } = watched([heap]);
  const levels = [];

  for (heap.live of [49, 51, 69, 70, 64, 62, 46, 44]) levels.push(await level());

  expect(levels.join(' ')).toBe('well filling filling full full filling filling well');
  expect(reports()).toEqual([true, true, false]);
});

it('garbage refuses nothing, and causes few collections', async () => {
  const heap = heapOf(20, 0, 500);
  const { level, reports } = watched([heap]);

  for (let second = 0; second < 10; second += 1) {
    heap.garbage = 52;
    await level();
  }

  expect(reports()).toEqual([]);
  expect(heap.collect).toHaveBeenCalledOnce();
});

it('a heap that grows fast after a collection is soon collected again', async () => {
  const heap = heapOf(69, 2, 100);
  const { level } = watched([heap]);
  expect(await level()).toBe('filling');

  heap.live = 75;

  expect(await level()).toBe('full');
});

it('the heaps of all threads count together, and freed room is found', async () => {
  const worker = heapOf(40);
  const { level } = watched([heapOf(40), worker]);
  expect(await level()).toBe('full');

  Object.assign(worker, { live: 0, garbage: 40 });

  expect(await level()).toBe('well');
});

it('without a limit it only warns', async () => {
  const heap = heapOf(95);

  expect(await watched([heap], 0).level()).toBe('filling');
  expect(heap.collect).not.toHaveBeenCalled();
});

it('without a limit, a guarded heap is full only while it is about to overflow', async () => {
  const heap = heapOf(0);
  const { level } = watched([heap], 0, { nearBytes: 95, usedBytes: heap.estimate });
  const levels = [];

  for (heap.live of [80, 94, 95, 94]) levels.push(await level());

  expect(levels.join(' ')).toBe('filling filling full filling');
});

it('a turn notices a near overflow at once, and garbage is none', async () => {
  const heap = heapOf(80, 10);
  const { turn, reports } = watched([heap], 0, { nearBytes: 95, usedBytes: heap.estimate });

  for (heap.garbage of [10, 16]) await turn();
  expect(heap.collect).toHaveBeenCalledOnce();
  expect(reports()).toEqual([]);
  heap.live = 96;
  await turn();

  expect(reports()).toEqual([true]);
});

it.each([
  [1e12, Math.floor(heapLimit() / 2), 1],
  [1e6, 1e6, 0],
])('a key cache of %i bytes is fitted into the heap', (maxKeyBytesInMemory, fitted, warnings) => {
  const warn = vi.fn();

  warnOfLargeCache({ maxKeyBytesInMemory }, { ...SILENT_LOG, warn });

  expect(withCacheInHeap({ maxKeyBytesInMemory })).toEqual({ maxKeyBytesInMemory: fitted });
  expect(warn).toHaveBeenCalledTimes(warnings);
});
