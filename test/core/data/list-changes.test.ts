import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { changedIndexes, LONG_LIST } from '../../../core/data/list-changes.js';

const list = Object.freeze(Array.from({ length: LONG_LIST }, (): unknown => 0));

it('names the indexes of both lists whose items are not the same', () => {
  const before = list.with(1, NaN).with(2, {});

  expect(changedIndexes(before, [...before.with(2, {}).with(5, -0), 1])).toEqual([2, 5]);
  expect(changedIndexes(before, [1])).toEqual([0]);
});

it('compares two long lists once, and another pair anew', () => {
  const after = list.with(3, 1);

  expect(changedIndexes(list, after)).toBe(changedIndexes(list, after));
  expect(changedIndexes(list.with(4, 1), after)).toEqual([3, 4]);
});

it('finds the changes also when one list has several successors', () => {
  const edit = fc.tuple(fc.nat(), fc.nat(LONG_LIST + 2), fc.integer({ min: -2, max: 2 }));

  const law = fc.property(fc.array(edit), (edits) => {
    const lists = [[...list, 0, 0]];
    for (const [from, at, growth] of edits) {
      const before = lists[from % lists.length] as unknown[];
      const after = Array.from({ length: before.length + growth }, (_, i) =>
        i === at ? {} : (before[i] ?? {}),
      );
      lists.push(after);
      expect(changedIndexes(before, after)).toEqual(at < Math.min(before.length, after.length) ? [at] : []);
    }
  });

  fc.assert(law, { seed: 1 });
});
