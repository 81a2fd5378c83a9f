import { expect, it } from 'vitest';
import { logIndex } from '../../../core/machine/units.js';
import { afterTick, leftOf, type LeaseClock } from '../../../core/partition/lease-clock.js';

const YEAR_MS = 31_557_600_000;

it('a lease clock of ten years has few marks, and tells every age to within one percent, never too high', () => {
  const times: number[] = [];
  let clock: LeaseClock | undefined;
  // Ticks become more frequent towards the end, which needs the most marks.
  for (let ageMs = 10 * YEAR_MS; ageMs > 0; ageMs -= Math.max(600, Math.floor(ageMs / 300))) {
    times.push(10 * YEAR_MS - ageMs);
    clock = afterTick(clock, {
      nowMs: 10 * YEAR_MS - ageMs,
      committed: logIndex(times.length),
      forgets: false,
    });
  }

  const parts = times.slice(0, -1).map((atMs, i) => {
    const leftMs = leftOf(clock, { armedAt: logIndex(i + 1), expiresMs: 20 * YEAR_MS }) ?? NaN;
    return (20 * YEAR_MS - leftMs) / ((clock?.nowMs ?? NaN) - atMs);
  });

  expect(times.length).toBeGreaterThan(4_000);
  expect(clock?.marks.length).toBeLessThan(3_300);
  expect(Math.min(...parts)).toBeGreaterThanOrEqual(0.99);
  expect(Math.max(...parts)).toBe(1);
});

it('says nothing of a lease that was armed after its newest mark', () => {
  const clock = afterTick(undefined, { nowMs: 0, committed: logIndex(5), forgets: false });

  const later = afterTick(clock, { nowMs: 700, committed: logIndex(0), forgets: false });

  expect([5, 6].map((at) => leftOf(later, { armedAt: logIndex(at), expiresMs: 1_000 }))).toEqual([
    300,
    undefined,
  ]);
});
