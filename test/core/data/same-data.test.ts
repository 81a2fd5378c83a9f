import fc from 'fast-check';
import { expect, it } from 'vitest';
import { hashOfData, isSameData } from '../../../core/data/same-data.js';
import { readValue, writeValue } from '../../../core/data/tagged-json.js';

const DATA = fc.anything({
  withMap: true,
  withSet: true,
  withDate: true,
  withBigInt: true,
  maxKeys: 2,
  key: fc.constantFrom('a', 'b'),
  values: [fc.constantFrom(0, -0, NaN, '0', null, undefined), fc.uint8Array({ maxLength: 1, max: 1 })],
});

it('values are the same exactly if they are stored alike', () => {
  fc.assert(
    fc.property(DATA, DATA, (a, b) => {
      const copy = readValue(writeValue(a));

      expect([isSameData(a, copy), hashOfData(copy)]).toEqual([true, hashOfData(a)]);
      expect(isSameData(a, b)).toBe(writeValue(a) === writeValue(b));
    }),
  );
});

it('the order of fields and the kind of a collection count', () => {
  expect(isSameData({ a: 1, b: 1 }, { b: 1, a: 1 })).toBe(false);
  expect(isSameData(new Set([1]), [1])).toBe(false);
});

it('an instance of a class equals only itself', () => {
  expect(isSameData([/a/], [/b/])).toBe(false);
});

it('a value may contain itself', () => {
  const [a, b]: [unknown[], unknown[]] = [[], []];
  a.push(a);
  b.push(b);

  expect([isSameData(a, b), hashOfData(a)]).toEqual([false, hashOfData(b)]);
});
