/**
 * Builds the state of a partition from keys in ascending order. Large values, archived revisions and full leaves go to the disk
 * at once, so memory holds only references to them, as on a node that has evicted its keys.
 */

import { putValue } from '../actors/background-writer/value-records.js';
import { ZERO_TIMESTAMP, type Timestamp } from '../clock/hybrid-clock.js';
import { emptyOrderedMap, type OrderedMap } from '../collections/ordered-map.js';
import { appendLeaf } from '../collections/paged-map.js';
import { MAX_KEYS, type Leaf, type Page } from '../collections/tree-node.js';
import { mixNumber } from '../data/digest.js';
import type { StorageChange } from '../machine/machine.js';
import { logIndex, type GroupId, type LogIndex, type NodeId, type Revision } from '../machine/units.js';
import type { Stored } from '../messages/disk.js';
import type { KeyEntry, KeyVersion, Removed } from '../operations/entries.js';
import { MAX_EXPIRES_MS } from '../operations/key-value-command.js';
import { endOfLease } from '../partition/contents.js';
import type { LockEntry } from '../partition/lock-entry.js';
import { UNKNOWN_OWNER } from '../partition/locks.js';
import { pageName, type HistoryPage } from '../partition/mvcc/archived-revisions.js';
import { pageOf } from '../partition/mvcc/archiving.js';
import { isLive, pagedAfter } from '../partition/mvcc/key-history.js';
import { EMPTY_PARTITION, type PartitionState } from '../partition/partition.js';
import type { Ownership } from '../partition/ranges/ownership.js';
import type { SequenceEntry } from '../partition/sequence-entry.js';
import { isReference, keptValue } from '../partition/value-reference.js';
import { encodeVersions } from '../wire/records/archived-revisions.js';
import { encodeLeaf } from '../wire/records/leaf-pages.js';
import {
  STORED_HISTORY,
  STORED_KEYS,
  STORED_LOCKS,
  STORED_SEQUENCES,
  type StoredMap,
} from '../wire/records/stored-maps.js';
import { snapshotChanges } from './founding.js';
import { withLockWait } from './lock-wait.js';
import type { LockRecord } from './records.js';
import type { Task } from './task.js';
import { awaitingFloors, type FirstStart } from './first-start.js';

/** Fixed values, not settings: replicas that are restored on different computers must be equal. */
const SEPARATION = { separateFrom: 512, hotRevisions: 1, encodeVersions };
const PAGE_BYTES = 64 << 10;
const WRITE_BYTES = 4 << 20;

export interface PartitionBuilder {
  readonly group: GroupId;
  /** The point in time that the restored partition represents. */
  readonly at: Timestamp;
  /** The key whose versions are being added. */
  entry: KeyEntry | undefined;
  readonly keys: Run<KeyEntry>;
  /**
   * The history pages, in one sorted run for each length of key. The name of a history page begins with the length of its key, so
   * only the pages of one length arrive in order.
   */
  readonly past: Map<number, Run<HistoryPage>>;
  readonly locks: Run<LockEntry>;
  readonly sequences: Run<SequenceEntry>;
  /** How many separated values, pages of revisions and pages of leaves were written. */
  readonly written: { values: number; past: number; leaves: number };
  /** The number of snapshot records that the written pages save, because a page stands for all its entries. See `Paged.saved`. */
  saved: number;
  readonly unwritten: Unwritten;
}

/** The records that wait for the next write. Builders that are open at the same time share them. */
export interface Unwritten {
  readonly changes: StorageChange<Stored>[];
  bytes: number;
}

/** A map that is being built in key order: its finished pages, and the entries of the leaf that is not full yet. */
interface Run<V> {
  readonly pages: Page[];
  readonly keys: string[];
  readonly values: V[];
  weight: number;
}

function emptyRun<V>(): Run<V> {
  return { pages: [], keys: [], values: [], weight: 0 };
}

export function startPartition(group: GroupId, at: Timestamp, unwritten: Unwritten): PartitionBuilder {
  return {
    group,
    at,
    entry: undefined,
    keys: emptyRun(),
    past: new Map(),
    locks: emptyRun(),
    sequences: emptyRun(),
    written: { values: 0, past: 0, leaves: 0 },
    saved: 0,
    unwritten,
  };
}

/** Adds the next version of the current key. Versions must come oldest first. */
export function* addVersion(builder: PartitionBuilder, key: string, version: KeyVersion): Task<void> {
  const { written, entry: current } = builder;
  let { value } = version;
  if (value instanceof Uint8Array) {
    const bytes = value;
    value = keptValue(bytes, logIndex(written.values + 1), SEPARATION.separateFrom);
    if (isReference(value)) {
      written.values += 1;
      yield* store(builder, value.index, bytes);
    }
  }
  const { history = [], paged } = current === undefined ? {} : pagedAfter(current, SEPARATION.hotRevisions);
  builder.entry = { ...version, value, expiresMs: 0, armedAt: logIndex(0), history };
  if (paged === undefined) return;
  const past = { pages: emptyOrderedMap<HistoryPage>(), written: written.past };
  const { page, bytes } = pageOf(past, key, builder.entry, paged, SEPARATION);
  written.past += 1;
  yield* store(builder, page.versions.index, bytes);
  const run = builder.past.get(key.length) ?? emptyRun();
  builder.past.set(key.length, run);
  yield* append(builder, STORED_HISTORY, run, pageName(key, page.oldest), page);
}

/**
 * Finishes a key after its last version. The key gets the time to live that remained at the restore time, counted from when the
 * new cluster has a leader.
 */
export function* endKey(builder: PartitionBuilder, key: string, forgotten: Revision | undefined): Task<void> {
  let { entry } = builder;
  if (entry === undefined) return;
  builder.entry = undefined;
  if (isLive(entry) && entry.expires.node !== 0) {
    const expiresMs = Math.min(Math.max(1, entry.expires.wall - builder.at.wall), MAX_EXPIRES_MS);
    entry = { ...entry, expiresMs, armedAt: logIndex(1) };
  }
  if (forgotten !== undefined && forgotten < entry.revision) entry = { ...entry, forgotten };
  yield* append(builder, STORED_KEYS, builder.keys, key, entry);
}

/** Adds a lock, whose next grant gets the token after `fencingToken`. A held one has its whole lease again, and no owner. */
export function addLock(
  builder: PartitionBuilder,
  { name, fencingToken, expiresMs }: LockRecord,
): Task<void> {
  const lease =
    expiresMs === undefined
      ? { owner: null, expiresMs: 0, armedAt: logIndex(0), expires: ZERO_TIMESTAMP }
      : { owner: UNKNOWN_OWNER, expiresMs, armedAt: logIndex(1), expires: endOfLease(builder.at, expiresMs) };
  return append(builder, STORED_LOCKS, builder.locks, name, {
    ...lease,
    lapsed: false,
    fencingToken,
    lastModified: builder.at,
  });
}

export function addSequence(builder: PartitionBuilder, entry: SequenceEntry): Task<void> {
  return append(builder, STORED_SEQUENCES, builder.sequences, entry.record.name, entry);
}

export function* endPartition(
  builder: PartitionBuilder,
  voters: readonly NodeId[],
  ownership: Ownership | undefined,
  removed: Removed,
  start: FirstStart,
): Task<void> {
  const { group, at, locks, sequences, written, saved, unwritten } = builder;
  const runs = [...builder.past].sort(([a], [b]) => a - b).map(([, run]) => run);
  // A separated value is named by the log index of its entry. The values here were numbered from 1, so the new log must begin
  // after the highest of these numbers.
  const applied = logIndex(Math.max(1, written.values));
  const state: PartitionState = {
    ...EMPTY_PARTITION,
    keys: mapOf([builder.keys]),
    locks: mapOf([locks]),
    sequences: mapOf([sequences]),
    retries: { ...EMPTY_PARTITION.retries, forgotten: applied },
    applied,
    lastModified: at,
    digest: mixNumber(0, applied),
    ...(written.past === 0 ? {} : { past: { pages: mapOf(runs), written: written.past } }),
    ...(written.leaves === 0 ? {} : { paged: { written: written.leaves, saved } }),
    ...(ownership === undefined ? {} : { ownership }),
    removed,
  };
  unwritten.bytes = 0;
  for (const { changes } of snapshotChanges(
    group,
    withLockWait(awaitingFloors(state, start), start.lockWaitMs),
    voters,
  ))
    yield { type: 'Write', changes: [...unwritten.changes.splice(0), ...changes] };
}

function mapOf<V>(runs: readonly Run<V>[]): OrderedMap<V> {
  const leaves = runs.flatMap(({ pages, keys, values }): (Leaf<V> | Page)[] =>
    keys.length === 0 ? pages : [...pages, { keys, values }],
  );
  return leaves.reduce((map, leaf) => appendLeaf(map, leaf), emptyOrderedMap<V>());
}

function* append<V>(
  builder: PartitionBuilder,
  kind: StoredMap<V>,
  run: Run<V>,
  key: string,
  value: V,
): Task<void> {
  run.keys.push(key);
  run.values.push(value);
  run.weight += kind.weigh(key, value);
  if (run.keys.length < MAX_KEYS && run.weight < PAGE_BYTES) return;
  const leaf = { keys: run.keys.splice(0), values: run.values.splice(0) };
  run.weight = 0;
  for (const { page, bytes } of encodeLeaf(kind, leaf, builder.written.leaves, PAGE_BYTES)) {
    builder.written.leaves += 1;
    builder.saved += page.count - 1;
    run.pages.push(page);
    yield* store(builder, page.index, bytes);
  }
}

function* store({ group, unwritten }: PartitionBuilder, index: LogIndex, bytes: Uint8Array): Task<void> {
  unwritten.changes.push(putValue(group, 0, index, bytes));
  unwritten.bytes += bytes.length;
  if (unwritten.bytes < WRITE_BYTES) return;
  unwritten.bytes = 0;
  yield { type: 'Write', changes: unwritten.changes.splice(0) };
}
