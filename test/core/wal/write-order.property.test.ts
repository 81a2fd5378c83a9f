import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { isStateKey } from '../../../core/actors/background-writer/journal.js';
import type { StorageChange } from '../../../core/machine/machine.js';
import { orderOf } from '../../../core/wal/write-order.js';

const isState = (key: string): boolean => key.startsWith('state/');
const key = fc
  .tuple(fc.constantFrom('log/', 'state/'), fc.constantFrom('a', 'b', 'c', 'd'))
  .map(([store, name]) => store + name);
const change: fc.Arbitrary<StorageChange<number>> = fc.oneof(
  { weight: 3, arbitrary: fc.record({ type: fc.constant('Put' as const), key, value: fc.nat() }) },
  fc.record({ type: fc.constant('Drop' as const), key }),
  fc
    .tuple(fc.constantFrom('log/', 'state/'), fc.constantFrom('a', 'b'), fc.constantFrom('c', 'd'))
    .map(([store, from, before]) => ({
      type: 'DropRange' as const,
      from: store + from,
      before: store + before,
    })),
);

function apply(records: Map<string, number>, changes: readonly StorageChange<number>[]): Map<string, number> {
  for (const each of changes) {
    if (each.type === 'Put') records.set(each.key, each.value);
    else if (each.type === 'Drop') records.delete(each.key);
    else
      for (const known of records.keys())
        if (known >= each.from && known < each.before) records.delete(known);
  }
  return records;
}

describe('the order of a write to two stores', () => {
  it('comes to the same as the write itself', () => {
    fc.assert(
      fc.property(fc.array(change), fc.array(change, { maxLength: 10 }), (before, changes) => {
        const { first, log, last } = orderOf(changes, isState);

        const records = apply(apply(apply(apply(new Map(), before), first), log), last);

        expect(records).toEqual(apply(apply(new Map(), before), changes));
      }),
    );
  });

  it('removes no state before the log says so, and names none before it is there', () => {
    fc.assert(
      fc.property(fc.array(change, { maxLength: 10 }), (changes) => {
        const { first, log, last } = orderOf(changes, isState);

        expect(log.some((each) => isState(each.type === 'DropRange' ? each.from : each.key))).toBe(false);
        if (log.length > 0) expect(first.every(({ type }) => type === 'Put')).toBe(true);
        expect(last.every(({ type }) => type !== ('Put' as string))).toBe(true);
      }),
    );
  });
});

describe('of the records of a node', () => {
  it('chunks and values are state, and all others are log', () => {
    const state = [
      'cold/00000001/0000000000000000/000000000000000c',
      'group/00000001/snapshot/0000000000000007/00000003',
    ];
    const log = [
      'group/00000001/hard',
      'group/00000001/segment/000000000000002a',
      'group/00000001/snapshot',
      'other',
    ];

    expect([...state, ...log].filter(isStateKey)).toEqual(state);
  });
});
