/** Leaves of a partition's maps as pages on the disk (`partition/paging/paged-maps.ts`). */

import { censusOfValues } from '../../collections/census.js';
import { measuredLeaf, memoryOf, missingPageOf, withLoaded } from '../../collections/paged-map.js';
import { sha256 } from '../../collections/sha256.js';
import type { Leaf, Page } from '../../collections/tree-node.js';
import type { Decoded } from '../../data/decoded.js';
import { assert, present } from '../../machine/assert.js';
import { logIndex } from '../../machine/units.js';
import type { NewPage, PageRecord } from '../../messages/disk.js';
import { isEntityKey } from '../../operations/entity-command.js';
import type { KeyEntry, ValueReference } from '../../operations/entries.js';
import type { Contents } from '../../partition/contents.js';
import type { LockEntry } from '../../partition/lock-entry.js';
import { FIRST_LEAF_PAGE, pageName, type HistoryPage } from '../../partition/mvcc/archived-revisions.js';
import { KEYS, LOCKS, PAST, SEQUENCES, type PagedMap } from '../../partition/paging/paged-maps.js';
import type { SequenceEntry } from '../../partition/sequence-entry.js';
import { sizeOf } from '../../partition/value-reference.js';
import {
  decoded,
  encoded,
  malformed,
  readNested,
  skipField,
  writeNested,
  type Reader,
  type Writer,
} from '../fields.js';
import { LOCK_ENTRY } from '../operations/lock-operations.js';
import { HISTORY_PAGE } from './archived-revisions.js';
import { hasTimers } from './entity-record.js';
import { pageOf } from './page-record.js';
import { SEQUENCE_ENTRY } from './sequence-records.js';
import { CHUNK_TAGS } from './state-chunk.js';
import { KEY_ENTRY, KEY_ENTRY_WITH_VIEWS } from './state-records.js';

/** The record of a page is a `StateChunk` with entries of one kind. */
export interface StoredMap<V> extends PagedMap<V> {
  readonly tag: number;
  readonly write: (writer: Writer, key: string, value: V) => void;
  readonly read: (reader: Reader) => { readonly key: string; readonly entry: V };
  readonly isTimed: (key: string, value: V) => boolean;
}

export const STORED_KEYS: StoredMap<KeyEntry> = {
  ...KEYS,
  tag: CHUNK_TAGS.keys,
  write: (writer, key, entry) => KEY_ENTRY.write(writer, { key, entry }),
  // Decoded values share the page's buffer. That wastes nothing, because they are evicted together with the page.
  read: KEY_ENTRY_WITH_VIEWS.read,
  isTimed: (key, { expiresMs, value }) => expiresMs > 0 || (isEntityKey(key) && hasTimers(sizeOf(value))),
};

export const STORED_HISTORY: StoredMap<HistoryPage> = {
  ...PAST,
  tag: CHUNK_TAGS.past,
  write: (writer, _, page) => HISTORY_PAGE.write(writer, page),
  read(reader) {
    const entry = HISTORY_PAGE.read(reader);
    return { key: pageName(entry.key, entry.oldest), entry };
  },
  isTimed: () => false,
};

export const STORED_LOCKS: StoredMap<LockEntry> = {
  ...LOCKS,
  tag: CHUNK_TAGS.locks,
  write: (writer, name, record) => LOCK_ENTRY.write(writer, { name, record }),
  read(reader) {
    const { name, record } = LOCK_ENTRY.read(reader);
    return { key: name, entry: record };
  },
  isTimed: (_, { expiresMs }) => expiresMs > 0,
};

export const STORED_SEQUENCES: StoredMap<SequenceEntry> = {
  ...SEQUENCES,
  tag: CHUNK_TAGS.sequences,
  write: (writer, _, entry) => SEQUENCE_ENTRY.write(writer, entry),
  read(reader) {
    const entry = SEQUENCE_ENTRY.read(reader);
    return { key: entry.record.name, entry };
  },
  isTimed: () => false,
};

/** The maps that can be stored as pages, indexed by map number like `PAGED_MAPS`. */
export const STORED_MAPS = [
  STORED_KEYS,
  STORED_HISTORY,
  STORED_LOCKS,
  STORED_SEQUENCES,
] as readonly unknown[] as readonly StoredMap<unknown>[];

/**
 * Encodes a tree leaf as pages, numbered after the `written` ones. A snapshot sends a page in one chunk with all values that it
 * refers to, so the leaf is split where that would exceed `maxBytes`.
 */
export function encodeLeaf<V>(
  kind: StoredMap<V>,
  leaf: Leaf<V>,
  written: number,
  maxBytes: number,
): readonly NewPage[] {
  const { keys, values } = leaf;
  const pages: NewPage[] = [];
  for (let at = 0; at < keys.length;) {
    const start = at;
    const references: ValueReference[] = [];
    let referredBytes = 0;
    let timed = false;
    const refer = (reference: ValueReference): void => {
      references.push(reference);
      referredBytes += reference.bytes;
    };
    const bytes = encoded(leaf, (writer) => {
      for (let weight = 0; at < keys.length && weight + referredBytes < maxBytes; at += 1) {
        const key = keys[at] as string;
        const value = values[at] as V;
        writeNested(writer, kind.tag, value, () => kind.write(writer, key, value));
        kind.forEachReference(value, refer);
        weight += kind.weigh(key, value);
        timed ||= kind.isTimed(key, value);
      }
    });
    const reference = {
      index: logIndex(FIRST_LEAF_PAGE + written + pages.length),
      bytes: bytes.length,
      digest: sha256(bytes),
    };
    const page = pageOf({
      reference,
      map: kind.number,
      first: keys[start] as string,
      count: at - start,
      referredBytes,
      timed,
      census: censusOfValues(values.slice(start, at), kind.mortality),
    });
    pages.push({ page, bytes, references });
  }
  return pages;
}

/** The leaf in the record of a page, or why it holds none; never throws. */
export function decodeLeaf<V>(kind: StoredMap<V>, { page, bytes }: PageRecord): Decoded<Leaf<V>> {
  return decoded(bytes, 'a page of keys', (reader) => {
    const keys: string[] = [];
    const values: V[] = [];
    let last = '';
    while (reader.pos < reader.len) {
      const tag = reader.tag();
      if (tag !== kind.tag) {
        skipField(reader, tag);
        continue;
      }
      const { key, entry } = readNested(reader, kind.read);
      if (key <= last) malformed(reader, 'its keys are not in ascending order');
      keys.push(key);
      values.push(entry);
      last = key;
    }
    if (keys.length !== page.count || keys[0] !== page.first)
      malformed(reader, `it does not have ${page.count} keys from "${page.first}" on`);
    return { keys, values, page };
  });
}

function withKindOf<Result>({ map }: Page, use: <V>(kind: StoredMap<V>) => Result): Result {
  return use(present(STORED_MAPS[map], () => `a page belongs to the unknown map ${map}`));
}

/** The references in the entries of a page, in their order; undefined if the record cannot be read. */
export function referencesIn(record: PageRecord): readonly ValueReference[] | undefined {
  const references: ValueReference[] = [];
  if (record.page.referredBytes === 0) return references;
  return withKindOf(record.page, (kind) => {
    const leaf = decodeLeaf(kind, record);
    if (!leaf.ok) return undefined;
    for (const value of leaf.value.values) kind.forEachReference(value, (one) => void references.push(one));
    return references;
  });
}

/**
 * Loads a page into the contents, if they lack it, and returns the memory that this takes.
 *
 * @param mayOnlyCount if the page is from an earlier release and has no live entries, only its counts (`census`) are stored.
 *   A scan then skips it, and does not fill the memory with such pages. Other work requests the page again.
 */
export function withPageLoaded<C extends Contents>(
  contents: C,
  record: PageRecord,
  now: number,
  mayOnlyCount: boolean = false,
): { readonly contents: C; readonly memory: number } {
  return withKindOf(record.page, (kind) => {
    const page = missingPageOf(kind.of(contents), record.page.first);
    if (page?.digest !== record.page.digest) return { contents, memory: 0 };
    const read = decodeLeaf(kind, { page, bytes: record.bytes });
    assert(read.ok, () => (read.ok ? '' : read.reason));
    const { keys, values } = read.value;
    const counted = page.census ? page : { ...page, census: censusOfValues(values, kind.mortality) };
    if (mayOnlyCount && counted !== page && counted.census?.live === 0)
      return { contents: kind.with(contents, withLoaded(kind.of(contents), counted)), memory: 0 };
    const leaf = measuredLeaf({ keys, values, page: counted }, kind.weigh, now);
    return { contents: kind.with(contents, withLoaded(kind.of(contents), leaf)), memory: memoryOf(leaf) };
  });
}
