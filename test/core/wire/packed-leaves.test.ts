/** A map whose leaves are packed at any time behaves, and is stored, like one that has only objects. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import { censusOf } from '../../../core/collections/census.js';
import {
  emptyOrderedMap,
  mapDelete,
  mapFloor,
  mapForEach,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../../../core/collections/ordered-map.js';
import { defineEncoding } from '../../../core/collections/packed.js';
import {
  looseBytesOf,
  measured,
  measuredLeaf,
  NEVER_USED,
  replaceLeaves,
} from '../../../core/collections/paged-map.js';
import { forEachLeaf, loaded, packedLeaf, type LoadedLeaf } from '../../../core/collections/tree-node.js';
import { logIndex } from '../../../core/index.js';
import type { KeyEntry, ValueReference } from '../../../core/operations/entries.js';
import { forEachNotDead } from '../../../core/partition/dead/walk.js';
import { EMPTY_PARTITION } from '../../../core/partition/partition.js';
import { encodeLeaf } from '../../../core/wire/records/leaf-pages.js';
import { pack } from '../../../core/wire/records/packed-leaves.js';
import {
  decodeChunkOfNode,
  encodeChunk,
  FIRST_CHUNK,
  NO_CHUNKS,
} from '../../../core/wire/records/snapshot-chunk.js';
import { STORED_KEYS } from '../../../core/wire/records/stored-maps.js';
import { runs } from '../../support/tiers.js';

type Keys = OrderedMap<KeyEntry>;
const { weigh, mortality } = STORED_KEYS;

// UTF-8 and UTF-16 order the last two prefixes differently.
const keyOf = (n: number) => `${['k', 'ключ/', '\u{1f600}', '\uff5e'][n % 4]}${n >> 2}`;

function entryOf(n: number): KeyEntry {
  const reference = { index: logIndex(n + 1), bytes: 600, digest: 'ab'.repeat(32) };
  const [deleted, isTimed] = [n % 7 === 0, n % 49 === 1];
  return {
    value: deleted ? null : n % 7 === 2 ? reference : new Uint8Array(n % 5).fill(n),
    revision: n,
    deleted,
    lastModified: { node: 1, wall: n + 1, counter: 0 },
    expires: ZERO_TIMESTAMP,
    lapsedAt: ZERO_TIMESTAMP,
    expiresMs: isTimed ? 500 : 0,
    armedAt: isTimed ? 1 : 0,
    history: [],
  } as unknown as KeyEntry;
}

function packAll(map: Keys): Keys {
  if (map.size === 0) return map;
  return replaceLeaves(measured(map, weigh, 0), NEVER_USED, (leaf) => [
    measuredLeaf(packedLeaf<KeyEntry>(pack(STORED_KEYS, leaf)), weigh, 0, undefined),
  ]);
}

const KEYS = 90;
const key = fc.nat(KEYS).map(keyOf);
const maps = fc
  .array(fc.tuple(fc.nat(19), key, fc.nat(1_000)), { minLength: 1, maxLength: 200, size: 'max' })
  .map((steps) => {
    let plain: Keys = emptyOrderedMap();
    let packed = plain;
    for (const [kind, name, n] of steps) {
      const change = (map: Keys) => (kind === 0 ? mapDelete(map, name) : mapSet(map, name, entryOf(n)));
      plain = change(plain);
      packed = kind > 16 ? packAll(change(packed)) : change(packed);
    }
    return { plain, packed };
  });

function entriesOf(map: Keys, from = '', most = Infinity) {
  const entries: unknown[] = [];
  mapForEach(map, (name, entry) => entries.push([name, entry]) < most, from);
  return entries;
}

function leavesOf({ root, size }: Keys) {
  const leaves: LoadedLeaf<KeyEntry>[] = [];
  if (size > 0) forEachLeaf(root, '', (leaf) => leaves.push(loaded(leaf)) > 0);
  return leaves;
}

function chunksOf(keys: Keys, maxBytes: number) {
  const chunks: Uint8Array[] = [];
  const references: ValueReference[] = [];
  for (let place = FIRST_CHUNK; place.in !== 'end' && chunks.length < 2 * KEYS;) {
    const { bytes, next } = encodeChunk(
      { ...EMPTY_PARTITION, keys },
      place,
      maxBytes,
      (one) => references.push(one) % 100,
    );
    chunks.push(bytes);
    place = next;
  }
  return { chunks, references };
}

it('reads give the same, also from a copy as another thread gets it', () => {
  fc.assert(
    fc.property(maps, fc.array(key, { minLength: 5 }), fc.nat(40), ({ plain, packed }, names, most) => {
      const read = (map: Keys) => [
        map.size,
        censusOf(map.root, mortality),
        entriesOf(map),
        entriesOf(map, names[0], most),
        names.map((name) => [mapGet(map, name), mapFloor(map, name)]),
      ];

      expect(read(structuredClone(packed))).toEqual(read(plain));
    }),
    { numRuns: runs(600) },
  );
});

it('the dry run of a scan sees which keys are dead, have a time to live, or are newer than its time', () => {
  fc.assert(
    fc.property(maps, fc.option(fc.integer({ min: 800, max: 1_010 })), ({ plain, packed }, wall) => {
      const at = wall === null ? undefined : entryOf(wall).lastModified;
      const walk = (map: Keys) => {
        const seen: unknown[] = [];
        const visit = (name: string, { deleted, expiresMs, lastModified }: KeyEntry) =>
          seen.push([name, deleted, expiresMs, lastModified.wall >= (at?.wall ?? Infinity)]) > 0;
        forEachNotDead(map, { prefix: '' }, at, visit, true);
        return seen;
      };

      expect(walk(packed)).toEqual(walk(plain));
    }),
    { numRuns: runs(600) },
  );
});

it('pages have the same bytes, references and counts', () => {
  fc.assert(
    fc.property(maps, fc.constantFrom(400, Infinity), ({ plain, packed }, maxBytes) => {
      const pagesOf = (map: Keys) => leavesOf(map).map((leaf) => encodeLeaf(STORED_KEYS, leaf, 3, maxBytes));

      expect(pagesOf(packed)).toEqual(pagesOf(plain));
    }),
    { numRuns: runs(600) },
  );
});

it('a snapshot has the same chunks, and a node reads them into packed leaves', () => {
  fc.assert(
    fc.property(maps, fc.integer({ min: 1, max: 4_000 }), ({ plain, packed }, maxBytes) => {
      const written = chunksOf(packed, maxBytes);
      const references: ValueReference[] = [];

      const { keys } = written.chunks.reduce((partial, bytes) => {
        const read = decodeChunkOfNode(partial, bytes, (one) => references.push(one), 0);
        if (!read.ok) throw new Error(read.reason);
        return read.value;
      }, NO_CHUNKS);

      expect(written).toEqual(chunksOf(plain, maxBytes));
      expect([entriesOf(keys), references]).toEqual([entriesOf(plain), written.references]);
      expect(looseBytesOf(measured(keys, weigh, 0).root)).toBe(0);
    }),
    { numRuns: runs(400) },
  );
});

it('packs a large value between small ones, but leaves a huge leaf as it is', () => {
  const withValue = (bytes: number) =>
    ['a', 'b', 'c'].reduce<Keys>(
      (map, name) => mapSet(map, name, { ...entryOf(3), value: new Uint8Array(name === 'b' ? bytes : 1) }),
      emptyOrderedMap(),
    );

  expect(entriesOf(packAll(withValue(70_000)), 'c')).toEqual(entriesOf(withValue(70_000), 'c'));
  expect(looseBytesOf(measured(withValue(70_000), weigh, 0).root)).toBeGreaterThan(70_000);
  expect(looseBytesOf(measured(withValue(300_000), weigh, 0).root)).toBe(0);
});

it('an encoding cannot be replaced', () => {
  expect(() => defineEncoding(STORED_KEYS.number, () => ({ key: '', entry: 0 }))).toThrow(
    'has an encoding already',
  );
});
