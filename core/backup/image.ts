/** Reads a partition of a pinned image, one leaf or value at a time, whether it is in memory or on the disk. */

import { valueKey } from '../actors/background-writer/value-records.js';
import type { GroupValues } from '../actors/background-writer/values.js';
import { compareTimestamps, type Timestamp } from '../clock/hybrid-clock.js';
import { radixGet } from '../collections/radix-array.js';
import {
  countBelow,
  forEachLeaf,
  isPage,
  leafFor,
  smallestKey,
  type Leaf,
  type Page,
} from '../collections/tree-node.js';
import type { Decoded } from '../data/decoded.js';
import type { GroupId } from '../machine/units.js';
import type { NodeState } from '../node/state.js';
import type { KeyEntry, KeyVersion, ValueReference } from '../operations/entries.js';
import { mayHavePages } from '../partition/dead/reclaim.js';
import { FIRST_BLOCK, pageName, type HistoryPage } from '../partition/mvcc/archived-revisions.js';
import { isBlock, openPageOf, partSince, recordsOfPage } from '../partition/mvcc/block-pages.js';
import type { PartitionState } from '../partition/partition.js';
import { isRecordOf, versionsIn } from '../wire/records/history-records.js';
import { decodeLeaf, STORED_HISTORY, STORED_KEYS, type StoredMap } from '../wire/records/leaf-pages.js';
import { partitionOf } from './cut.js';
import { BackupError } from './outcome.js';
import type { ImageName, Task } from './task.js';

export interface Image {
  readonly name: ImageName;
  readonly group: GroupId;
  readonly partition: PartitionState;
  readonly values: GroupValues | undefined;
  /** Leaves that were loaded lately, by the numbers of their pages: adjacent keys need the same ones. */
  readonly leaves: Map<number, Leaf<unknown>>;
  readonly cache: BlockCache;
}

/** The records of blocks that a backup has loaded lately, oldest first. Its images share them, because many may be open at once. */
export interface BlockCache {
  readonly records: Map<string, Uint8Array>;
  bytes: number;
}

const CACHED_LEAVES = 32;
const CACHED_BLOCK_BYTES = 32 << 20;
/** What a buffer takes beside its bytes. */
const BUFFER_BYTES = 256;

export function openImage(name: ImageName, state: NodeState, group: GroupId, cache: BlockCache): Image {
  const values = state.values && radixGet(state.values.groups, group);
  return {
    name,
    group,
    partition: partitionOf(state, group),
    values,
    leaves: new Map(),
    cache,
  };
}

/** A position in a map of an image. It is before the first entry until `nextEntry` is called. */
export interface Cursor<V> {
  readonly image: Image;
  readonly kind: StoredMap<V>;
  key: string;
  value: V | undefined;
  leaf: Leaf<V>;
  /** Of the next entry in the leaf. */
  place: number;
  /** Where the next leaf is looked for; undefined after the last one. */
  from: string | undefined;
}

export function openCursor<V>(image: Image, kind: StoredMap<V>, from: string): Cursor<V> {
  const isEmpty = kind.of(image.partition).size === 0;
  const leaf = { keys: [], values: [] };
  return { image, kind, key: '', value: undefined, leaf, place: 0, from: isEmpty ? undefined : from };
}

/** @returns false at the end. */
export function* nextEntry<V>(cursor: Cursor<V>): Task<boolean> {
  const { image, kind } = cursor;
  while (cursor.place === cursor.leaf.keys.length) {
    const { from } = cursor;
    if (from === undefined) return false;
    const two: (Leaf<V> | Page)[] = [];
    forEachLeaf(kind.of(image.partition).root, from, (leaf) => two.push(leaf) < 2);
    const [first, second] = two;
    if (first === undefined) return false;
    cursor.leaf = yield* loadLeaf(image, kind, first);
    cursor.place = countBelow(cursor.leaf.keys, from);
    cursor.from = second && smallestKey(second);
  }
  cursor.key = cursor.leaf.keys[cursor.place] as string;
  cursor.value = cursor.leaf.values[cursor.place];
  cursor.place += 1;
  return true;
}

export function* entryOf(image: Image, key: string): Task<KeyEntry | undefined> {
  const { keys, values } = yield* loadLeaf(image, STORED_KEYS, leafFor(image.partition.keys.root, key));
  return values[keys.indexOf(key)];
}

/** Calls `visit` for the archived versions of a key, oldest first. It may leave out those that were superseded by the time `since`. */
export function* forEachArchived(
  image: Image,
  { key, entry, since }: { readonly key: string; readonly entry: KeyEntry; readonly since: Timestamp },
  visit: (version: KeyVersion) => Task<void>,
): Task<void> {
  function* visitPage(page: HistoryPage | undefined): Task<void> {
    if (page === undefined || compareTimestamps(page.until, since) <= 0) return;
    for (const version of (yield* versionsOf(image, partSince(page, since))).toReversed())
      yield* visit(version);
  }
  if (mayHavePages(entry)) {
    const pages = openCursor(image, STORED_HISTORY, pageName(key, 0));
    while ((yield* nextEntry(pages)) && pages.value?.key === key) yield* visitPage(pages.value);
  }
  yield* visitPage(openPageOf(key, entry));
}

function* versionsOf(image: Image, page: HistoryPage): Task<readonly KeyVersion[]> {
  const { blocks } = image.partition;
  const records = new Map<number, Uint8Array>();
  for (const reference of recordsOfPage(blocks, page))
    records.set(reference.index, yield* (isBlock(reference) ? loadBlock : bytesOf)(image, reference));
  return intact(image, versionsIn(blocks, page, records));
}

function* loadBlock(image: Image, reference: ValueReference): Task<Uint8Array> {
  const { name, group, cache } = image;
  const key = `${name} ${group} ${reference.index - FIRST_BLOCK}`;
  const cached = cache.records.get(key);
  if (cached !== undefined) return cached;
  const bytes = yield* bytesOf(image, reference);
  cache.records.set(key, bytes);
  cache.bytes += bytes.length + BUFFER_BYTES;
  for (const [oldest, { length }] of cache.records) {
    if (cache.bytes <= CACHED_BLOCK_BYTES) break;
    cache.records.delete(oldest);
    cache.bytes -= length + BUFFER_BYTES;
  }
  return bytes;
}

export function* bytesOf(image: Image, reference: ValueReference): Task<Uint8Array> {
  const { name, group, values } = image;
  const held = values && radixGet(values.held, reference.index);
  if (held !== undefined) return held.bytes;
  const key = valueKey(group, values?.generation ?? 0, reference.index);
  const bytes = yield { type: 'Load', image: name, key };
  if (bytes !== undefined && isRecordOf(reference, bytes)) return bytes;
  throw damaged(image, `the record ${key} is ${bytes === undefined ? 'missing' : 'damaged'}`);
}

function* loadLeaf<V>(image: Image, kind: StoredMap<V>, leaf: Leaf<V> | Page): Task<Leaf<V>> {
  if (!isPage(leaf)) return leaf;
  const cached = image.leaves.get(leaf.index);
  if (cached !== undefined) return cached as Leaf<V>;
  const bytes = yield* bytesOf(image, leaf);
  const loaded = intact(image, decodeLeaf(kind, { page: leaf, bytes }));
  if (image.leaves.size === CACHED_LEAVES) image.leaves.clear();
  // A page is larger only for one key with large values.
  if (bytes.length <= 1 << 20) image.leaves.set(leaf.index, loaded);
  return loaded;
}

function intact<T>(image: Image, read: Decoded<T>): T {
  if (!read.ok) throw damaged(image, read.reason);
  return read.value;
}

function damaged({ group }: Image, what: string): BackupError {
  const message = `this node cannot read its own data of partition ${group}: ${what}. Take the backup on another node`;
  return new BackupError('IoError', message);
}
