import fc from 'fast-check';
import { expect, it } from 'vitest';
import { censusOf, forEachWantedLeaf, type Selection } from '../../../core/collections/census.js';
import { emptyOrderedMap, mapAppend, mapDelete, mapSet } from '../../../core/collections/ordered-map.js';
import { forEachInLeaf, loaded, type Page, type TreeNode } from '../../../core/collections/tree-node.js';
import { logIndex } from '../../../core/machine/units.js';

/** A value is the time of its death; 0 while it lives. */
const LIVE: Selection<number> = {
  mortality: { diedAtMs: (ms) => (ms === 0 ? undefined : ms), hasRemains: () => false },
  wantsLive: true,
  wantsDead: () => false,
};
const keyOf = (i: number) => String(i).padStart(7, '0');

function liveKeys(root: TreeNode<number>, from: string, most: number) {
  const keys: string[] = [];
  let leaves = 0;
  forEachWantedLeaf(root, from, LIVE, (leaf) => {
    leaves += 1;
    return forEachInLeaf(loaded(leaf), from, (key, ms) => ms > 0 || keys.push(key) < most);
  });
  return { keys, leaves };
}

it('a walk finds every live entry, and the census counts them, between any changes', () => {
  const change = fc.tuple(fc.nat(300), fc.nat(80), fc.constantFrom(0, 5, 5, undefined));
  fc.assert(
    fc.property(fc.array(change, { maxLength: 20 }), (changes) => {
      let map = emptyOrderedMap<number>();
      const live = new Set<string>();
      for (const [first, count, ms] of changes) {
        for (let i = first; i < first + count; i += 1) {
          map = ms === undefined ? mapDelete(map, keyOf(i)) : mapSet(map, keyOf(i), ms);
          if (ms === 0) live.add(keyOf(i));
          else live.delete(keyOf(i));
        }
        const from = keyOf(count);
        expect(liveKeys(map.root, from, Infinity).keys).toEqual(
          [...live].filter((key) => key >= from).sort(),
        );
      }
      expect(censusOf(map.root, LIVE.mortality).live).toBe(live.size);
    }),
  );
});

it('the head of a queue is found in two leaves at most, however many entries are dead before it', () => {
  const keys = Array.from({ length: 100_100 }, (_, i) => keyOf(i));
  const deaths = keys.map((_, i) => (i < 100_000 ? 5 : 0));
  let map = mapAppend(emptyOrderedMap<number>(), keys, deaths);
  liveKeys(map.root, '', 1);

  for (let head = 100_000; head < 100_099; head += 1) {
    map = mapSet(map, keyOf(head), 5);
    const found = liveKeys(map.root, '', 1);
    expect([found.keys, found.leaves <= 2]).toEqual([[keyOf(head + 1)], true]);
  }
});

it('a walk enters a page that an earlier release wrote without a census', () => {
  const record = { index: logIndex(1), bytes: 90, digest: '', map: 0, referredBytes: 0 };
  const page: Page = { ...record, first: keyOf(0), count: 3, timed: false };
  const visited: unknown[] = [];

  forEachWantedLeaf(page, '', LIVE, (leaf) => visited.push(leaf) > 0);

  expect(visited).toEqual([page]);
});
