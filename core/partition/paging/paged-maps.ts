/**
 * The maps of a partition whose leaves may be on the disk: its keys, the index of its archived revisions, its locks and its sequences.
 *
 * Which leaves are pages differs from replica to replica, and no command depends on it. A page is stored like a separated value
 * (`value-reference.ts`), under a number from `FIRST_LEAF_PAGE` on.
 */

import { censusOf, type Mortality } from '../../collections/census.js';
import { emptyOrderedMap, type OrderedMap } from '../../collections/ordered-map.js';
import {
  countPages,
  measured,
  memoryOf,
  missingPageOf,
  usedAtOf,
  withoutCleanLeaves,
  type WeighEntry,
} from '../../collections/paged-map.js';
import type { Page } from '../../collections/tree-node.js';
import { withFields } from '../../collections/with-fields.js';
import type { KeyEntry, KeyVersion, ValueReference } from '../../operations/entries.js';
import type { Contents } from '../contents.js';
import { IMMORTAL, KEY_MORTALITY, LOCK_MORTALITY } from '../dead/mortality.js';
import type { LockEntry } from '../lock-entry.js';
import { FIRST_LEAF_PAGE, forEachOfPage, type HistoryPage } from '../mvcc/archived-revisions.js';
import { numbersOf } from '../mvcc/block-pages.js';
import { forEachReference } from '../mvcc/key-history.js';
import type { SequenceEntry } from '../sequence-entry.js';

export interface PagedMap<V> {
  /** Identifies the map in the references to its pages (`Page.map`). */
  readonly number: number;
  readonly of: (contents: Contents) => OrderedMap<V>;
  readonly with: <C extends Contents>(contents: C, map: OrderedMap<V>) => C;
  readonly weigh: WeighEntry<V>;
  readonly mortality: Mortality<V>;
  readonly forEachReference: (value: V, visit: (reference: ValueReference) => void) => void;
}

/** Estimates of V8 heap bytes: for a version without the bytes of its value, for a key without its versions, and for a history page. */
const VERSION_BYTES = 360;
const KEY_BYTES = 80;
const HISTORY_PAGE_BYTES = 480;
/** The heap bytes that a history page needs for the number and the time of one version that is stored in a block. */
const NUMBER_BYTES = 16;
const REFERENCE_BYTES = 140;
const LOCK_BYTES = 400;
const EARLIER_EXPIRY_BYTES = 120;
const SEQUENCE_BYTES = 400;
const ALLOCATION_BYTES = 240;
/** The heap bytes of the reference to a page on the disk, with its digest, its first key and its statistics of live and dead entries. */
const PAGE_REFERENCE_BYTES = 400;

/** The maximum memory that a write adds, besides its key and value. */
export const WRITE_BYTES = KEY_BYTES + VERSION_BYTES;

export const KEYS: PagedMap<KeyEntry> = {
  number: 0,
  of: ({ keys }) => keys,
  with: (contents, keys) =>
    keys === contents.keys ? contents : withFields(contents, { keys } as Partial<typeof contents>),
  weigh: (key, entry) =>
    entry.history.reduce(addVersion, addVersion(KEY_BYTES + key.length, entry)) +
    (entry.openPage === undefined ? 0 : weighPage(entry.openPage)),
  mortality: KEY_MORTALITY,
  forEachReference,
};

function addVersion(bytes: number, { value, earlierExpiries }: KeyVersion): number {
  return (
    bytes +
    VERSION_BYTES +
    (earlierExpiries?.length ?? 0) * EARLIER_EXPIRY_BYTES +
    (value instanceof Uint8Array ? value.length : 0)
  );
}

function weighPage(page: Pick<HistoryPage, 'versions' | 'values'>): number {
  return HISTORY_PAGE_BYTES + numbersOf(page).length * NUMBER_BYTES + page.values.length * REFERENCE_BYTES;
}

export const PAST: PagedMap<HistoryPage> = {
  number: 1,
  of: ({ past }) => past?.pages ?? emptyOrderedMap(),
  with(contents, pages) {
    const { past } = contents;
    return past === undefined || pages === past.pages
      ? contents
      : { ...contents, past: { pages, written: past.written } };
  },
  weigh: (name, page) => 2 * name.length + weighPage(page),
  mortality: IMMORTAL,
  forEachReference: forEachOfPage,
};

export const LOCKS: PagedMap<LockEntry> = {
  number: 2,
  of: ({ locks }) => locks,
  with: (contents, locks) =>
    locks === contents.locks ? contents : withFields(contents, { locks } as Partial<typeof contents>),
  weigh: (name, { owner }) => LOCK_BYTES + name.length + (owner?.length ?? 0),
  mortality: LOCK_MORTALITY,
  forEachReference: () => undefined,
};

export const SEQUENCES: PagedMap<SequenceEntry> = {
  number: 3,
  of: ({ sequences }) => sequences,
  with: (contents, sequences) =>
    sequences === contents.sequences
      ? contents
      : withFields(contents, { sequences } as Partial<typeof contents>),
  weigh: (name, { keyed }) =>
    keyed.reduce((bytes, { key }) => bytes + ALLOCATION_BYTES + key.length, SEQUENCE_BYTES + name.length),
  mortality: IMMORTAL,
  forEachReference: () => undefined,
};

/** All paged maps, indexed by `number`. The cast is safe because callers pass each map's functions only entries of that map. */
export const PAGED_MAPS = [KEYS, PAST, LOCKS, SEQUENCES] as readonly unknown[] as PagedMaps;
export type PagedMaps = readonly PagedMap<unknown>[];

function changeMaps<C extends Contents>(
  contents: C,
  change: <V>(map: OrderedMap<V>, kind: PagedMap<V>) => OrderedMap<V>,
): C {
  return PAGED_MAPS.reduce((changed, kind) => kind.with(changed, change(kind.of(changed), kind)), contents);
}

/** Whether the contents still refer to this page, and do not have its leaf in memory. */
export function isMissing(contents: Contents, { map, first, digest }: Page): boolean {
  const entries = PAGED_MAPS[map]?.of(contents);
  return entries !== undefined && missingPageOf(entries, first)?.digest === digest;
}

export function isLeafPage(reference: ValueReference): reference is Page {
  return reference.index >= FIRST_LEAF_PAGE;
}

/** Updates the memory estimates of all paged maps. Leaves that changed since the last measurement get `now` as their time of last use. */
export function measure<C extends Contents>(contents: C, now: number): C {
  return changeMaps(contents, (map, { weigh }) => measured(map, weigh, now));
}

/** The estimated heap bytes of the leaves in memory. `measure` must have been applied to the contents. */
export function bytesInMemory(contents: Contents): number {
  return PAGED_MAPS.reduce((bytes, { of }) => bytes + memoryOf(of(contents).root), 0);
}

/** The memory of the references to pages. They cannot be evicted. */
export function bytesOfReferences(contents: Contents): number {
  if (contents.paged === undefined) return 0;
  const pages = PAGED_MAPS.reduce((sum, { of }) => sum + countPages(of(contents).root), 0);
  return pages * PAGE_REFERENCE_BYTES;
}

export function earliestUse(contents: Contents): number {
  return Math.min(...PAGED_MAPS.map(({ of }) => usedAtOf(of(contents).root)));
}

/** The number of deleted or expired keys and of free locks, including those in pages on the disk. */
export function countDead({ keys, locks }: Contents): number {
  const live = censusOf(keys.root, KEY_MORTALITY).live + censusOf(locks.root, LOCK_MORTALITY).live;
  return keys.size + locks.size - live;
}

/** The contents without the cached leaves that are also on the disk. A snapshot lives long, and should not keep those in memory. */
export function withoutCache<C extends Contents>(contents: C): C {
  return contents.paged === undefined ? contents : changeMaps(contents, withoutCleanLeaves);
}

export function hasStalePages({ keys, past, locks, sequences }: Contents): boolean {
  return (keys.stale ?? past?.pages.stale ?? locks.stale ?? sequences.stale) !== undefined;
}

/** Removes and returns the lists of stale pages: pages on the disk whose leaves have changed in memory since they were written. */
export function takeStalePages<C extends Contents>(
  contents: C,
): { readonly contents: C; readonly pages: readonly Page[] } {
  const pages: Page[] = [];
  const taken = changeMaps(contents, (map) => {
    for (let stale = map.stale; stale !== undefined; stale = stale.rest) pages.push(stale.page);
    return map.stale === undefined ? map : { size: map.size, root: map.root };
  });
  const { paged } = contents;
  if (paged === undefined || pages.length === 0) return { contents, pages };
  const saved = pages.reduce((left, { count }) => left - (count - 1), paged.saved);
  return { contents: { ...taken, paged: { written: paged.written, saved } }, pages };
}
