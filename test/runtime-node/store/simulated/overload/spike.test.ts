import { expect, it } from 'vitest';
import { runPhases } from './spike.js';

/** About this many puts a second keep the three nodes busy, with the costs of `costs.ts`. */
const CAPACITY = 80;
const HALF = CAPACITY / 2;

it('the real client and nodes serve the earlier rate within 2 s of a spike, and a bystander keeps its locks', async () => {
  const { ok, refused, unknown, keptLocks, report } = await runPhases([
    { perSecond: HALF, seconds: 3 },
    { perSecond: 4 * CAPACITY, seconds: 3 },
    { perSecond: HALF, seconds: 4 },
  ]);
  const table = `puts by second: ok ${ok.join(' ')}; refused ${refused.join(' ')}; unknown ${unknown.join(' ')}`;
  const sum = (counts: number[]): number => counts.reduce((a, b) => a + b);

  expect([report.verdict, report.failure]).toEqual(['valid', undefined]);
  // The puts of the last second before the spike may wait behind it.
  expect(sum(ok.slice(0, 2)), table).toBeGreaterThanOrEqual(2 * HALF - 1);
  expect(sum(ok.slice(3, 6)), `the spike is no overload. ${table}`).toBeLessThan(2 * 3 * CAPACITY);
  expect.soft(Math.min(...ok.slice(8)), table).toBeGreaterThanOrEqual(0.9 * HALF);
  expect.soft(keptLocks).toBe(3);
});
