import fc from 'fast-check';
import { expect, it } from 'vitest';
import { occurringIn } from '../../../../sim/check/linearizability/substrings.js';
import { runs } from '../../../support/tiers.js';

it('finds the texts that `includes` finds', () => {
  const texts = (maxLength: number): fc.Arbitrary<string[]> =>
    fc.array(fc.string({ unit: fc.constantFrom('a', 'b', '\uffff'), maxLength }));

  fc.assert(
    fc.property(texts(8), texts(4), (all, wanted) => {
      const expected = wanted.filter((part) => part !== '' && all.some((text) => text.includes(part)));

      expect(occurringIn(all, wanted)).toEqual(new Set(expected));
    }),
    { numRuns: runs(500) },
  );
});
