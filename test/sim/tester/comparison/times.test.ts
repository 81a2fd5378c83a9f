import fc from 'fast-check';
import { expect, it } from 'vitest';
import { timeIn } from '../../../../sim/tester/comparison/times.js';

it('reads a time stamp as Date does, in any zone', () => {
  const zones = fc.constantFrom('Z', '+00:00', '-03:30', '+14:00');
  fc.assert(
    fc.property(fc.integer({ min: 0, max: 5e12 }), zones, (ms, zone) => {
      const text = new Date(ms).toISOString().replace('Z', zone);
      expect(timeIn(text, 0)).toBe(Date.parse(text));
    }),
    { seed: 1, numRuns: 300 },
  );
});

it('takes a number for a time only if it is near', () => {
  expect(['1750000000', '1750000000000', '4915100000000', '17'].map((text) => timeIn(text, 1.7e12))).toEqual([
    1.75e12,
    1.75e12,
    undefined,
    undefined,
  ]);
});
