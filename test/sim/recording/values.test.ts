import fc from 'fast-check';
import { expect, it } from 'vitest';

import { fifoFrom } from '../../../core/collections/fifo.js';
import { firstDifference } from '../../../sim/recording/first-difference.js';
import { readValues } from '../../../sim/recording/value-reader.js';
import { Tag, valueBytes } from '../../../sim/recording/value-writer.js';

const copyOf = <Value>(value: Value): Value => readValues(valueBytes(value))[0] as Value;

it('any plain data is read as it was written', () => {
  const data = fc.anything({
    withBigInt: true,
    withMap: true,
    withSet: true,
    withNullPrototype: true,
    stringUnit: 'binary',
  });
  const examples: [unknown][] = [
    [[-0, 2 ** 32, '\ud800', Uint8Array.of(1), JSON.parse('{"__proto__":{"a":1}}')]],
  ];

  fc.assert(
    fc.property(data, (value) => {
      expect(copyOf(value)).toEqual(value);
      expect(firstDifference(copyOf(value), value)).toBeUndefined();
    }),
    { examples },
  );
});

it('shared objects stay shared, and equal ones stay apart', () => {
  const shared = { a: 1 };

  const [first, second, third] = copyOf([shared, shared, { a: 1 }]);

  expect(second).toBe(first);
  expect(third).not.toBe(first);
});

it('a list may be deeper than the call stack', () => {
  const items = Array.from({ length: 30_000 }, (_, i) => i);
  const copy = copyOf(fifoFrom(items));

  expect(firstDifference(copy, fifoFrom(items))).toBeUndefined();
  expect(firstDifference(copy, fifoFrom([...items, 0]))).toContain('state.front.rest');
});

it('instances of classes and cycles are refused', () => {
  expect(() => valueBytes([/a/])).toThrow('RegExp cannot be recorded');
  expect(() => readValues(Uint8Array.of(Tag.list, 1, Tag.shared, 0))).toThrow('refers to itself');
});
