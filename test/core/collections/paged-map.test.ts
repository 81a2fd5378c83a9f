import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  emptyOrderedMap,
  mapDelete,
  mapForEach,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../../../core/collections/ordered-map.js';
import {
  appendEntries,
  appendLeaf,
  forEachLoaded,
  measured,
  measuredLeaf,
  memoryOf,
  replaceLeaves,
  withLoaded,
} from '../../../core/collections/paged-map.js';
import {
  forEachLeaf,
  isPage,
  PageFault,
  unpacked,
  type Leaf,
  type Page,
} from '../../../core/collections/tree-node.js';
import { runs } from '../../support/tiers.js';

const weigh = () => 1;
const keyOf = (i: number) => String(i).padStart(5, '0');
const number = fc.nat(1_500);

it('a map whose leaves come and go has the entries of a plain one, and reports each page that it drops', () => {
  const step = fc.tuple(fc.constantFrom('set', 'set', 'delete', 'evict', 'split', 'copy'), number, number);
  fc.assert(
    fc.property(fc.array(step, { maxLength: 25, size: 'max' }), (steps) => {
      const disk = new Map<Page, Leaf<number>>();
      const model = new Map<string, number>();
      let map = emptyOrderedMap<number>();
      const loading = <T>(work: () => T, now: number): T => {
        for (;;) {
          try {
            return work();
          } catch (error) {
            if (!(error instanceof PageFault)) throw error;
            map = withLoaded(map, measuredLeaf(disk.get(error.page) as Leaf<number>, weigh, now, error.page));
          }
        }
      };
      const write = (leaf: Leaf<number>): Page => {
        const page = { first: leaf.keys[0], count: leaf.keys.length } as Page;
        disk.set(page, leaf);
        return page;
      };

      steps.forEach(([what, a, b], now) => {
        if (what === 'set' || what === 'delete') {
          for (let i = a; i < a + (b % 400); i += 1 + (b % 3)) {
            map = loading(
              () => (what === 'set' ? mapSet(map, keyOf(i), now) : mapDelete(map, keyOf(i))),
              now,
            );
            if (what === 'set') model.set(keyOf(i), now);
            else model.delete(keyOf(i));
          }
          for (let stale = map.stale; stale !== undefined; stale = stale.rest)
            expect(disk.delete(stale.page)).toBe(true);
          map = { size: map.size, root: map.root };
          return;
        }
        map = replaceLeaves(measured(map, weigh, now), what === 'copy' ? now : now - (a % 2), (held) => {
          const leaf = unpacked(held);
          if (leaf.page !== undefined) return [leaf.page];
          if (what === 'split')
            return leaf.keys.map((key, i) => write({ keys: [key], values: leaf.values.slice(i, i + 1) }));
          return [what === 'copy' ? leaf : write(leaf)];
        });
        if (what === 'copy') map = copyOf(map);
      });

      for (const [key, value] of model) if (loading(() => mapGet(map, key), 0) !== value) expect.fail(key);
      const keys: string[] = [];
      mapForEach(map, (key) => void keys.push(key));
      forEachLeaf(map.root, '', (leaf) => isPage(leaf) || leaf.page === undefined || disk.delete(leaf.page));
      expect(keys).toEqual([...model.keys()].sort());
      expect([map.size, memoryOf(measured(map, weigh, 0).root), disk.size]).toEqual([
        model.size,
        model.size,
        0,
      ]);
    }),
    { numRuns: runs(60) },
  );
});

/** Copies the map in the way that a snapshot is written and read. */
function copyOf(map: OrderedMap<number>): OrderedMap<number> {
  let copy = emptyOrderedMap<number>();
  forEachLoaded(
    map,
    '',
    (key, value) => void (copy = appendEntries(copy, [key], [value])),
    (page) => (copy = appendLeaf(copy, page)).size > 0,
  );
  return copy;
}
