import fc from 'fast-check';
import { expect, it } from 'vitest';
import { closeContents, openContents } from '../../../core/replicated/contents.js';
import { entriesIn, type KeyRange } from '../../../core/replicated/key-ranges.js';
import type { Touch } from '../../../core/replicated/touches.js';

type Entries = Map<string, { n: number }>;

const stored = (map: Map<unknown, unknown>, touches: Touch[] = []) =>
  openContents(closeContents({ map }), false, { seesFields: false, observe: (touch) => touches.push(touch) })[
    'map'
  ] as Entries;

/** JSON escapes some of these, or sorts them around its closing quote. */
const unit = fc.constantFrom(...'a/ !"\\\n\0\uffff'.split(''), '\ud83d', '\ude00');
const text = (maxLength: number) => fc.string({ unit, maxLength });

it('a stored Map and an ordinary one give the keys of a range in the order of `<`', () => {
  const bounds = {
    prefix: text(2),
    from: text(3),
    before: text(3),
    limit: fc.oneof(fc.nat(50), fc.constant(Infinity)),
  };
  const keys = fc.tuple(text(2), fc.array(text(3), { maxLength: 400, size: 'max' }), fc.array(text(3)));

  fc.assert(
    fc.property(keys, fc.record(bounds, { requiredKeys: [] }), ([common, ends, others], range) => {
      const all = [...new Set([...ends.map((end) => common + end), ...others])];
      const map = new Map<unknown, unknown>([
        [7, 0],
        [null, 0],
        ...all.map((key, n) => [key, { n }] as const),
      ]);
      const { prefix = '', from = '', before, limit } = range;
      const expected = all
        .filter((key) => key.startsWith(prefix) && key >= from && (before === undefined || key < before))
        .sort((a, b) => (a < b ? -1 : 1))
        .slice(0, limit)
        .map((key) => [key, map.get(key)]);

      expect(entriesIn(stored(map), range)).toEqual(expected);
      expect(entriesIn(map as Entries, range)).toEqual(expected);
    }),
    { numRuns: 300 },
  );
});

it('a range sees the changes of its command, and its values can be changed in place', () => {
  const map = stored(new Map(['a/1', 'a/2', 'b/1'].map((key) => [key, { n: 0 }])));
  map.delete('a/1');
  map.set('a/3', { n: 5 });

  for (const [, value] of entriesIn(map, { prefix: 'a/' })) value.n += 1;

  const after = openContents(closeContents({ map }))['map'] as Entries;
  expect([...after].map(([key, { n }]) => `${key} ${n}`)).toEqual(['a/2 1', 'b/1 0', 'a/3 6']);
});

it('a range decodes only what it finds, and scans nothing', () => {
  const touches: Touch[] = [];
  const map = stored(new Map(Array.from({ length: 5_000 }, (_, n) => [`${n % 100}/${n}`, { n }])), touches);

  expect(entriesIn(map, { prefix: '7/' })).toHaveLength(50);
  expect(entriesIn(map, { from: '8', limit: 1 })).toEqual([['8/1008', { n: 1_008 }]]);
  expect(touches.filter(({ type }) => type !== 'Range').map(({ type }) => type)).toEqual(
    Array(51).fill('Entry'),
  );
});

it.each<[unknown, string]>([
  ['a/', 'takes a range'],
  [{ to: 'b' }, 'has "to"'],
  [{ from: 1 }, 'padStart'],
  [{ limit: -1 }, 'whole number'],
])('the range %j is refused', (range, message) => {
  expect(() => entriesIn(new Map(), range as KeyRange)).toThrow(message);
});
