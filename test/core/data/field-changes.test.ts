import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { fieldChanges } from '../../../core/data/field-changes.js';
import { LONG_LIST } from '../../../core/data/list-changes.js';
import { isSameData, isSameSuccessor } from '../../../core/data/same-data.js';

const large = Object.fromEntries(Array.from({ length: LONG_LIST }, (_, i) => [`k${i}`, { i }]));

it('names the fields that are new or replaced, also behind a removed one', () => {
  const { k0: _, ...rest } = large;

  const changes = fieldChanges(large, { ...rest, k5: { i: 5 }, added: undefined });

  expect(changes).toMatchObject({ changed: ['k5', 'added'], hasSameNames: false });
});

it('lists each large object of a chain once, however often it is asked', () => {
  let listings = 0;
  const counted = (fields: typeof large) =>
    new Proxy(fields, { ownKeys: (target) => ((listings += 1), Reflect.ownKeys(target)) });
  const [first, second, third] = [counted(large), counted({ ...large, a: { i: 0 } }), counted({ ...large })];

  const changed = [fieldChanges(first, second), fieldChanges(first, second), fieldChanges(second, third)];

  expect(changed.map((each) => each.changed)).toEqual([['a'], ['a'], []]);
  expect(listings).toBe(3);
  expect(fieldChanges({ ...large, k1: { i: 1 } }, third).changed).toEqual(['k1']);
});

it('a successor is the same exactly if its contents are, in the same order', () => {
  const edit = fc.tuple(fc.constantFrom('k0', 'k63', 'new'), fc.constantFrom(0, 63, 'remove'));

  const law = fc.property(fc.array(edit, { maxLength: 3 }), (edits) => {
    const after = { ...large };
    for (const [name, i] of edits) {
      if (typeof i === 'number') after[name] = { i };
      else Reflect.deleteProperty(after, name);
    }
    return isSameSuccessor({ map: large }, { map: after }) === isSameData(large, after);
  });

  fc.assert(law, { seed: 1, numRuns: 1_000 });
});
