import fc from 'fast-check';
import { expect, it } from 'vitest';
import { lastLeaf, loaded } from '../../../core/collections/tree-node.js';
import { decoded, encoded } from '../../../core/wire/fields.js';
import { decodeLeaf, encodeLeaf } from '../../../core/wire/records/leaf-pages.js';
import { STORED_KEYS } from '../../../core/wire/records/stored-maps.js';
import { LEAF_PAGE } from '../../../core/wire/records/page-record.js';
import { ask } from '../node/kept-apart.js';
import { setFor } from '../node/operations.js';
import { groupOf, set, startReadyNode } from '../node/support.js';
import { runs } from '../../support/tiers.js';

const node = startReadyNode();
for (const request of [set('a', 'one'), set('a', 'two'), set('b', 'x'.repeat(600)), setFor(1_000, 'ключ')])
  ask(node, request);
const leaf = loaded(lastLeaf(groupOf(node.state, 1).partition.keys.root));

it('a leaf that is too large becomes several pages, which say what is in them', () => {
  const pages = encodeLeaf(STORED_KEYS, leaf, 0, 1_000);

  expect(pages.map(({ page }) => page)).toMatchObject([
    { first: 'a', count: 2, referredBytes: 600, timed: false },
    { first: 'ключ', count: 1, referredBytes: 0, timed: true },
  ]);
  expect(
    pages
      .map((record) => decodeLeaf(STORED_KEYS, record))
      .flatMap((read) => (read.ok ? read.value.values : [])),
  ).toEqual(leaf.values);
  for (const { page } of pages)
    expect(decoded(encoded(page, LEAF_PAGE.write), '', LEAF_PAGE.read)).toEqual({ ok: true, value: page });
});

it('a damaged page gives a reason, or a leaf that fits into its tree', () => {
  const records = fc.constantFrom(...encodeLeaf(STORED_KEYS, leaf, 0, 100_000));
  fc.assert(
    fc.property(
      records,
      fc.nat(),
      fc.nat(3),
      fc.uint8Array({ maxLength: 3 }),
      ({ page, bytes }, at, removed, added) => {
        const damaged = [...bytes];
        damaged.splice(at % bytes.length, removed, ...added);

        const read = decodeLeaf(STORED_KEYS, { page, bytes: Uint8Array.from(damaged) });

        if (!read.ok) return void expect(read.reason).toContain('a page of keys');
        expect(read.value.keys).toHaveLength(3);
        expect(read.value.keys).toEqual([...new Set(['a', ...read.value.keys])].sort());
      },
    ),
    { numRuns: runs(2_000) },
  );
});
