/** An encoder ends when its value is far beyond the limit. Without that, most of these values would fill the heap. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { COUNTED_EXCESS } from '../../../core/data/budget.js';
import { writeValue, writeWithin } from '../../../core/data/tagged-json.js';
import { textOf } from '../../../core/machine/error-text.js';
import { counted, doubled, MANY } from '../../support/huge-values.js';

it('a value that fits is never given up', () => {
  const anything = fc.anything({
    withBigInt: true,
    withMap: true,
    withSet: true,
    withDate: true,
    withSparseArray: true,
    maxDepth: 3,
    values: [fc.double(), fc.string(), fc.boolean(), fc.constantFrom(null, undefined, -0), fc.uint8Array()],
  });

  fc.assert(
    fc.property(anything, (value) => {
      const text = writeValue(value);

      expect(writeWithin(value, 'it', text.length - COUNTED_EXCESS)).toBe(text);
    }),
  );
});

it.each([
  ['texts', 'x'.repeat(10_000)],
  ['bytes', new Uint8Array(10_000)],
  ['big integers', 10n ** 9_000n],
  ['names', { ['x'.repeat(10_000)]: 1 }],
  ['holes', new Array<unknown>(1_000)],
])('%s count, so only the first of many are visited', (_what, part) => {
  const { items, visits } = counted(part);

  expect(writeWithin(items, 'it', 1_000)).toBeUndefined();
  expect(visits()).toBeLessThan(MANY / 10);
});

it('a value that holds one list 2^60 times is given up', () => {
  expect(writeWithin(doubled(60), 'it', 1_000)).toBeUndefined();
});

it('the text of a thrown value has its beginning', () => {
  const { items, visits } = counted('x'.repeat(10_000));

  expect(textOf({ items })).toMatch(/^\{"items":\[\{"part":"x{10000}"/);
  expect(visits()).toBeLessThan(MANY / 10);
});
