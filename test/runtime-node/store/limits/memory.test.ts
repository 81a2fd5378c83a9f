import { getHeapStatistics } from 'node:v8';
import { expect, it } from 'vitest';
import { DEFAULT_TUNING } from '../../../../core/settings/tuning.js';
import { limitsWithin, responseRowsWithin } from '../../../../runtime-node/service/http/heap.js';
import { watchSettingsOf } from '../../../../runtime-node/service/http/watch-limits.js';
import { sharesWithin, tuningWithin } from '../../../../runtime-node/store/memory.js';
import { memoryLimit } from '../../../../runtime-node/adapter/support/memory-limit.js';

it('the lowest limit counts', () => {
  expect(memoryLimit(300e6)).toBe(300e6);
  expect(memoryLimit(1e15)).toBeLessThanOrEqual(getHeapStatistics().heap_size_limit);
});

it('caches shrink with the limit, but not to nothing, and never exceed their defaults', () => {
  expect(tuningWithin(512e6).maxKeyBytesInMemory).toBeLessThan(32e6);
  expect(tuningWithin(100e6).maxValueBytesInMemory).toBeGreaterThan(1e6);
  expect(DEFAULT_TUNING).toMatchObject(tuningWithin(1e12));
});

/** With the young generation. */
const HEAP_OF_128_MB = 176 << 20;

it.each([
  [512e6, [10_000, 65_536, 100_000, 10_000]],
  [HEAP_OF_128_MB, [10_000, 13_653, 20_480, 6_301]],
])('%d bytes lower the numbers of clients only where they would fill the heap', (bytes, expected) => {
  const { maxConnections } = limitsWithin(bytes, {});
  const { watchMaxPerNode } = watchSettingsOf({}, bytes);
  const { maxSessions, maxScripts } = tuningWithin(bytes);

  expect([maxConnections, watchMaxPerNode, maxSessions, maxScripts]).toEqual(expected);
});

it('the rows of one answer may fill the free heap, and a given maxResponseBytes lifts that limit', () => {
  expect(responseRowsWithin(HEAP_OF_128_MB, {})).toBe(209_715);
  expect(responseRowsWithin(HEAP_OF_128_MB, { maxResponseBytes: 64 << 20 })).toBe(Infinity);
});

it('without the guard of the heap, no share ends a transaction or a script', () => {
  const { sessionBytes, transactionLockBytes, scriptBytes, planBytes } = sharesWithin(
    HEAP_OF_128_MB,
    false,
  ).limits;

  expect([sessionBytes, transactionLockBytes, scriptBytes, planBytes]).toEqual(
    Array(4).fill(Number.MAX_SAFE_INTEGER),
  );
});
