import fc from 'fast-check';
import { expect, it } from 'vitest';

import { firstWhere } from '../../../core/collections/binary-search.js';

it('finds the position that a linear search finds', () => {
  fc.assert(
    fc.property(fc.array(fc.nat(20)), fc.integer({ min: -1, max: 21 }), (numbers, bound) => {
      const sorted = numbers.toSorted((a, b) => a - b);

      expect(firstWhere(sorted, (item) => item > bound)).toBe(sorted.filter((item) => item <= bound).length);
    }),
    { seed: 1 },
  );
});
