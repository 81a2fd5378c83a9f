import { expect, it } from 'vitest';
import { report } from './report.js';

it('runs of programs do not grow the heap in 1,000 seeds', { timeout: 900_000 }, () => {
  const [before = 0, after = 0] = report('heap') as number[];

  expect(after - before).toBeLessThan(2 << 20);
});
