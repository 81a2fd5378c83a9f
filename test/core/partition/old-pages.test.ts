import fc from 'fast-check';
import { expect, it } from 'vitest';
import { emptyOrderedMap, mapSet, type OrderedMap } from '../../../core/collections/ordered-map.js';
import { appendLeaf, withLoaded } from '../../../core/collections/paged-map.js';
import type { Leaf, Page } from '../../../core/collections/tree-node.js';
import type { KeyEntry } from '../../../core/operations/entries.js';
import { nameOfPage, pageName, type HistoryPage } from '../../../core/partition/mvcc/archived-revisions.js';
import { findOldPages } from '../../../core/partition/mvcc/old-pages.js';
import { searchOld } from '../../../core/partition/mvcc/trim.js';
import { EMPTY_PARTITION } from '../../../core/partition/partition.js';
import { runs } from '../../support/tiers.js';

const pagesOf = (key: string, count: number) =>
  Array.from({ length: count }, (_, i) => ({ key, oldest: i, newest: i }) as HistoryPage);
const leafOf = (values: readonly HistoryPage[]): Leaf<HistoryPage> => ({
  keys: values.map(nameOfPage),
  values,
});

it('finds every old page in steps of any size, wherever the leaves end and whichever are on the disk', () => {
  const histories = fc.array(fc.record({ count: fc.nat(40), old: fc.nat(40) }), { maxLength: 8 });
  const leaves = fc.array(fc.record({ size: fc.integer({ min: 1, max: 12 }), isOnDisk: fc.boolean() }), {
    minLength: 1,
  });
  fc.assert(
    fc.property(histories, leaves, fc.integer({ min: 1, max: 200 }), (keys, shapes, budget) => {
      const all = keys.flatMap(({ count }, key) => pagesOf(`${key}`, count));
      const isOld = ({ key, oldest }: HistoryPage) => oldest < (keys[Number(key)]?.old ?? 0);
      const disk = new Map<Page, Leaf<HistoryPage>>();
      let pages: OrderedMap<HistoryPage> = emptyOrderedMap();
      while (pages.size < all.length) {
        const { size, isOnDisk } = shapes[disk.size % shapes.length] as (typeof shapes)[number];
        const leaf = leafOf(all.slice(pages.size, pages.size + size));
        const page = { first: leaf.keys[0], count: leaf.keys.length } as Page;
        disk.set(page, leaf);
        pages = appendLeaf(pages, isOnDisk ? page : leaf);
      }

      const found: HistoryPage[] = [];
      for (let from: string | undefined = ''; from !== undefined;) {
        const step = findOldPages(pages, { from, isWithin: (_, cost) => cost < budget, isOld });
        for (const page of step.missing) pages = withLoaded(pages, disk.get(page) as Leaf<HistoryPage>);
        if (step.missing.length > 0) continue;
        found.push(...step.found);
        from = step.to === '' ? undefined : step.to;
      }

      expect(found).toEqual(all.filter(isOld));
    }),
    { numRuns: runs(1_000) },
  );
});

it('a command spans at most 1,024 leaves, because an earlier release loads them all', () => {
  const pages = [...pagesOf('a', 1_500), ...pagesOf('b', 1_500)].reduce<OrderedMap<HistoryPage>>(
    (map, page) => appendLeaf(map, leafOf([page])),
    emptyOrderedMap(),
  );
  const entry = { revision: 1_500, history: [] } as unknown as KeyEntry;
  const contents = {
    ...EMPTY_PARTITION,
    keys: mapSet(mapSet(emptyOrderedMap<KeyEntry>(), 'a', entry), 'b', entry),
    past: { pages, written: 0 },
  };
  const fallback = { prefix: '', keepRevisions: 1_500, keepMs: 0, removeAfterMs: 0 };
  const search = (from: string) =>
    searchOld(contents, { from, count: 1_000, policies: [], fallback, now: contents.lastModified });

  const first = search('');

  expect(first).toMatchObject({ found: [{ key: 'a', oldest: 0 }], to: pageName('a', 1_024) });
  expect(search(first.to).found).toMatchObject([{ key: 'b', oldest: 0 }]);
});
