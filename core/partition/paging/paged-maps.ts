/**
 * The two maps of a partition whose leaves may be on the disk: its keys, and the index of its archived revisions.
 *
 * Which leaves are pages differs from replica to replica, and no command depends on it. A page is stored like a separated value
 * (`value-reference.ts`), under a number from `FIRST_LEAF_PAGE` on.
 */

import { withFields } from '../../collections/with-fields.js';
import { emptyOrderedMap, type OrderedMap } from '../../collections/ordered-map.js';
import {
  measured,
  memoryOf,
  missingPageOf,
  usedAtOf,
  withoutCleanLeaves,
  type WeighEntry,
} from '../../collections/paged-map.js';
import type { Page } from '../../collections/tree-node.js';
import type { Contents } from '../contents.js';
import type { KeyEntry, KeyVersion } from '../key-entry.js';
import { FIRST_LEAF_PAGE, forEachOfPage, type PastPage } from '../mvcc/archived-revisions.js';
import { forEachReference } from '../mvcc/key-history.js';
import type { ValueReference } from '../value-reference.js';
import type { Mortality } from '../../collections/census.js';
import { IMMORTAL, KEY_MORTALITY } from '../dead/mortality.js';

export interface PagedMap<V> {
  /** See `Page.map`. */
  readonly number: number;
  readonly of: (contents: Contents) => OrderedMap<V>;
  readonly with: <C extends Contents>(contents: C, map: OrderedMap<V>) => C;
  readonly weigh: WeighEntry<V>;
  readonly mortality: Mortality<V>;
  readonly forEachReference: (value: V, visit: (reference: ValueReference) => void) => void;
}

/** What the objects of a version take in V8 beside the bytes of its value, and those of a key beside its versions. */
const VERSION_BYTES = 360;
const KEY_BYTES = 80;
const PAST_PAGE_BYTES = 480;
const REFERENCE_BYTES = 140;

/** What a write adds to memory at most, beside its key and value. */
export const WRITE_BYTES = KEY_BYTES + VERSION_BYTES;

export const KEYS: PagedMap<KeyEntry> = {
  number: 0,
  of: ({ keys }) => keys,
  with: (contents, keys) =>
    keys === contents.keys ? contents : withFields(contents, { keys } as Partial<typeof contents>),
  weigh: (key, entry) => entry.history.reduce(addVersion, addVersion(KEY_BYTES + key.length, entry)),
  mortality: KEY_MORTALITY,
  forEachReference,
};

function addVersion(bytes: number, { value }: KeyVersion): number {
  return bytes + VERSION_BYTES + (value instanceof Uint8Array ? value.length : 0);
}

export const PAST: PagedMap<PastPage> = {
  number: 1,
  of: ({ past }) => past?.pages ?? emptyOrderedMap(),
  with(contents, pages) {
    const { past } = contents;
    return past === undefined || pages === past.pages
      ? contents
      : { ...contents, past: { pages, written: past.written } };
  },
  weigh: (name, { values }) => PAST_PAGE_BYTES + 2 * name.length + values.length * REFERENCE_BYTES,
  mortality: IMMORTAL,
  forEachReference: forEachOfPage,
};

function changeBoth<C extends Contents>(
  contents: C,
  change: <V>(map: OrderedMap<V>, kind: PagedMap<V>) => OrderedMap<V>,
): C {
  return PAST.with(KEYS.with(contents, change(contents.keys, KEYS)), change(PAST.of(contents), PAST));
}

/** Whether the contents still refer to this page, and do not have its leaf in memory. */
export function isMissing(contents: Contents, { map, first, digest }: Page): boolean {
  const entries: OrderedMap<unknown> = map === KEYS.number ? contents.keys : PAST.of(contents);
  return missingPageOf(entries, first)?.digest === digest;
}

export function isLeafPage(reference: ValueReference): reference is Page {
  return reference.index >= FIRST_LEAF_PAGE;
}

/** The contents with both maps measured; leaves that have changed count as used now. */
export function measure<C extends Contents>(contents: C, now: number): C {
  return changeBoth(contents, (map, { weigh }) => measured(map, weigh, now));
}

/** Of measured contents. */
export function bytesInMemory(contents: Contents): number {
  return memoryOf(contents.keys.root) + memoryOf(PAST.of(contents).root);
}

export function earliestUse(contents: Contents): number {
  return Math.min(usedAtOf(contents.keys.root), usedAtOf(PAST.of(contents).root));
}

/** The contents for a snapshot, which is kept for long: without the leaves that have pages. */
export function withoutCache<C extends Contents>(contents: C): C {
  return contents.paged === undefined ? contents : changeBoth(contents, withoutCleanLeaves);
}

/** Takes the pages out of the contents whose leaves have changed. */
export function takeStalePages<C extends Contents>(
  contents: C,
): { readonly contents: C; readonly pages: readonly Page[] } {
  const pages: Page[] = [];
  const taken = changeBoth(contents, (map) => {
    for (let stale = map.stale; stale !== undefined; stale = stale.rest) pages.push(stale.page);
    return map.stale === undefined ? map : { size: map.size, root: map.root };
  });
  const { paged } = contents;
  if (paged === undefined || pages.length === 0) return { contents, pages };
  const saved = pages.reduce((left, { count }) => left - (count - 1), paged.saved);
  return { contents: { ...taken, paged: { written: paged.written, saved } }, pages };
}
