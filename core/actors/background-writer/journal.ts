/**
 * The layout of a group's durable state in the node's ordered key/value storage, and how it is read back.
 *
 *     group/00000001/hard                      term and vote
 *     group/00000001/commit                    how much of the log was committed some time ago
 *     group/00000001/replica                   only for a partition that has a record in the partition map
 *     group/00000001/segment/000000000000002a  entries that one turn appended; segments are numbered in order
 *     group/00000001/snapshot                  which snapshot is valid, and the first segment that is still needed
 *     group/00000001/snapshot/0000000000000007/00000003   a chunk of the snapshot number 7
 *
 * Separated values are stored elsewhere (`value-records.ts`). A snapshot names the generation of its values.
 *
 * A snapshot is written chunk by chunk, over many turns, and is ignored until the small record `snapshot` names it. Writing that
 * record and dropping the replaced records is one atomic change (data first, then the switch). Every snapshot that is begun gets
 * a new number, so chunks of two snapshots never mix. The chunks of an abandoned snapshot are garbage until the next switch drops
 * them.
 *
 * A later segment overrides earlier segments from its first index on. So truncation needs no record of its own, and all that a
 * group appends in one turn is one record. Segments before the first needed segment are garbage: they may linger after a crash,
 * and are ignored.
 */

import { mixBytes } from '../../data/digest.js';
import { assert, present } from '../../machine/assert.js';
import {
  emptyRadixArray,
  radixGet,
  radixSet,
  radixSlice,
  type RadixArray,
} from '../../collections/radix-array.js';
import { COLD_PREFIX, type StorageChange, type StoredRecord } from '../../machine/machine.js';
import { inKeyOrder } from '../../machine/record-order.js';
import { groupId, logIndex, NO_NODE, term, type GroupId, type LogIndex } from '../../machine/units.js';
import { FIRST_LEAF_PAGE, FIRST_PAGE } from '../../partition/mvcc/archived-revisions.js';
import type { PartitionState } from '../../partition/partition.js';
import { META_GROUP } from '../../placement/roster.js';
import type { RaftWrite } from '../../raft/durability.js';
import type { Entry } from '../../raft/messages.js';
import type { Snapshot } from '../../raft/messages.js';
import type { DurableImage } from '../../raft/state.js';
import { decodeChunkOfNode, FEW_ENTRIES, NO_CHUNKS, wholeState } from '../../wire/records/snapshot-chunk.js';
import {
  DAMAGED_CHUNK,
  isDamagedRecord,
  isOfGroup,
  type SnapshotRecords,
  type Stored,
  type StoredHardState,
  type StoredReplica,
  type StoredSegment,
  type StoredSnapshot,
} from '../../messages/disk.js';
import { hexadecimal } from '../../collections/hexadecimal.js';
import { groupPrefix } from '../../messages/commit-record.js';
import { LOST_STATE } from '../damage.js';
import { dropGenerations, generationOf, indexInKey } from './value-records.js';

const CHUNKS = 'snapshot/';
/** The length of `group/00000001/`. */
const PREFIX_LENGTH = 15;

/**
 * Whether a record belongs to the materialized state (chunks of snapshots, separated values) and not to the log.
 * Hosts may keep the two in different stores, if they write them in the order of `orderOf`.
 */
export function isStateKey(key: string): boolean {
  return key.startsWith(COLD_PREFIX) || (key.startsWith('group/') && key.startsWith(CHUNKS, PREFIX_LENGTH));
}

/**
 * The kind of file for a record of the state; records of one kind live about equally long. Undefined for pages of keys, which are replaced
 * often and compress well.
 */
export function fileKindOf(key: string): 'snapshot' | 'history' | 'values' | undefined {
  if (!key.startsWith(COLD_PREFIX)) return isStateKey(key) ? 'snapshot' : undefined;
  const index = indexInKey(key);
  if (index >= FIRST_LEAF_PAGE) return undefined;
  return index >= FIRST_PAGE ? 'history' : 'values';
}

export interface Journal {
  readonly group: GroupId;
  readonly firstSegment: number;
  readonly nextSegment: number;
  /** The number of the next snapshot that is begun. */
  readonly nextSnapshot: number;
  /** The last log index of each segment, by segment number, from `firstSegment` to `nextSegment - 1`. */
  readonly segmentEnds: RadixArray<LogIndex>;
}

export function emptyJournal(group: GroupId): Journal {
  return { group, firstSegment: 0, nextSegment: 0, nextSnapshot: 0, segmentEnds: emptyRadixArray() };
}

function segmentKey(group: GroupId, segment: number): string {
  return `${groupPrefix(group)}segment/${hexadecimal(segment, 16)}`;
}

/** The group whose log segment is stored under this key; undefined for the key of any other record. */
export function groupOfSegment(key: string): GroupId | undefined {
  return key.startsWith('segment/', PREFIX_LENGTH) ? groupInKey(key) : undefined;
}

function snapshotKey(group: GroupId, number: number): string {
  return `${groupPrefix(group)}snapshot/${hexadecimal(number, 16)}/`;
}

/** Takes the next number for a snapshot. */
export function withSnapshotBegun(journal: Journal): Journal {
  const { group, firstSegment, nextSegment, nextSnapshot, segmentEnds } = journal;
  return { group, firstSegment, nextSegment, nextSnapshot: nextSnapshot + 1, segmentEnds };
}

export function putChunk(
  group: GroupId,
  number: number,
  chunk: number,
  bytes: Uint8Array,
): Extract<StorageChange<Stored>, { readonly type: 'Put' }> {
  return { type: 'Put', key: chunkKey(group, number, chunk), value: { type: 'SnapshotChunk', bytes } };
}

function chunkKey(group: GroupId, number: number, chunk: number): string {
  return snapshotKey(group, number) + hexadecimal(chunk, 8);
}

/** Removes the chunks of a snapshot that was given up. */
export function dropChunks(group: GroupId, number: number): StorageChange<Stored> {
  return dropSnapshots(group, number, number + 1);
}

function dropSnapshots(group: GroupId, from: number, before: number): StorageChange<Stored> {
  return { type: 'DropRange', from: snapshotKey(group, from), before: snapshotKey(group, before) };
}

export function putReplica(group: GroupId, value: StoredReplica): StorageChange<Stored> {
  return { type: 'Put', key: `${groupPrefix(group)}replica`, value };
}

export function putHardState(
  group: GroupId,
  hardState: Omit<StoredHardState, 'type'>,
): StorageChange<Stored> {
  return { type: 'Put', key: `${groupPrefix(group)}hard`, value: { type: 'HardState', ...hardState } };
}

/** Removes all that a group has stored but its term and vote. */
export function purgeRecords(
  group: GroupId,
  hardState: Omit<StoredHardState, 'type'>,
): readonly StorageChange<Stored>[] {
  const prefix = groupPrefix(group);
  return [
    putHardState(group, hardState),
    { type: 'Drop', key: `${prefix}commit` },
    { type: 'Drop', key: `${prefix}snapshot` },
    { type: 'DropRange', from: segmentKey(group, 0), before: segmentKey(group, Number.MAX_SAFE_INTEGER) },
    ...purgeState(group),
  ];
}

/**
 * Deletes a group's snapshot chunks and separated values. These may be in another store than the log, where a crash may undo the
 * deletion.
 */
export function purgeState(group: GroupId): readonly StorageChange<Stored>[] {
  return [
    dropSnapshots(group, 0, Number.MAX_SAFE_INTEGER),
    dropGenerations(group, 0, Number.MAX_SAFE_INTEGER),
  ];
}

export interface JournalStep {
  readonly journal: Journal;
  readonly changes: readonly StorageChange<Stored>[];
}

/**
 * The storage changes that make a turn's write durable.
 *
 * @param records where the write's snapshot lies, when it has one: all of its chunks are in this or in earlier writes.
 * @param underWay the number of another snapshot, which is still being received.
 */
export function recordWrite(
  journal: Journal,
  write: RaftWrite<PartitionState>,
  records?: SnapshotRecords,
  underWay?: number,
): JournalStep {
  const changes: StorageChange<Stored>[] = [];
  const { group, nextSnapshot } = journal;
  let { firstSegment, nextSegment, segmentEnds } = journal;

  if (write.hardState !== undefined) {
    const { term: storedTerm, vote } = write.hardState;
    changes.push({
      type: 'Put',
      key: `${groupPrefix(group)}hard`,
      value: { type: 'HardState', term: storedTerm, vote },
    });
  }
  if (write.snapshot !== undefined) {
    const before = firstSegment;
    if (write.replacesLog) firstSegment = nextSegment;
    else {
      // Drop all segments up to the last segment that ends within the snapshot. If an earlier segment has entries beyond the
      // snapshot, they were overridden.
      for (let segment = before; segment < nextSegment; segment += 1)
        if (endOf(segmentEnds, segment) <= write.snapshot.index) firstSegment = segment + 1;
    }
    const { index, term: ofTerm, config } = write.snapshot;
    const {
      number,
      chunks,
      digest,
      generation,
      superseded = [],
      isCopy,
    } = present(records, () => `group ${group}: a snapshot that is not on the disk`);
    changes.push({
      type: 'Put',
      key: `${groupPrefix(group)}snapshot`,
      value: {
        type: 'Snapshot',
        index,
        term: ofTerm,
        config,
        number,
        chunks,
        digest,
        firstSegment,
        ...(generation === undefined || generation === 0 ? {} : { generation }),
        ...(superseded.length === 0 ? {} : { superseded }),
        ...(isCopy && { isCopy }),
      },
    });
    // Drop from the first snapshot on: a crash may have left chunks of an unfinished one.
    if (underWay === undefined || underWay > number) changes.push(dropSnapshots(group, 0, number));
    else changes.push(dropSnapshots(group, 0, underWay), dropSnapshots(group, underWay + 1, number));
    if (generation !== undefined) changes.push(...dropOtherGenerations(group, generation, number, underWay));
    if (firstSegment > before) {
      // Drop from the first segment on: a crash may have undone an earlier drop.
      const from = segmentKey(group, 0);
      changes.push({ type: 'DropRange', from, before: segmentKey(group, firstSegment) });
      segmentEnds = radixSlice(segmentEnds, firstSegment, nextSegment);
    }
  }
  if (write.append !== undefined) {
    const { firstIndex, entries } = write.append;
    const value: Stored = { type: 'Segment', firstIndex, entries };
    changes.push({ type: 'Put', key: segmentKey(group, nextSegment), value });
    segmentEnds = radixSet(segmentEnds, nextSegment, logIndex(firstIndex + entries.length - 1));
    nextSegment += 1;
  }
  return { journal: { group, firstSegment, nextSegment, nextSnapshot, segmentEnds }, changes };
}

/** Removes the values of all obsolete and abandoned snapshots. Keeps those of a snapshot that is being received. */
function dropOtherGenerations(
  group: GroupId,
  generation: number,
  number: number,
  underWay: number | undefined,
): readonly StorageChange<Stored>[] {
  const kept = underWay === undefined ? [generation] : [generation, generationOf(underWay)];
  const changes: StorageChange<Stored>[] = [];
  let from = 0;
  for (const each of [...kept, generationOf(number)].sort((a, b) => a - b)) {
    if (from < each) changes.push(dropGenerations(group, from, each));
    from = each + 1;
    if (from > generationOf(number)) break;
  }
  return changes;
}

function endOf(segmentEnds: RadixArray<LogIndex>, segment: number): LogIndex {
  return present(radixGet(segmentEnds, segment), () => `segment ${segment} was never written`);
}

export interface RecoveredGroup {
  readonly image: DurableImage<PartitionState>;
  readonly journal: Journal;
  /** The generation of the group's separated values; undefined if it never had any. */
  readonly generation: number | undefined;
  /** The separated values to which the snapshot no longer refers, but whose records may still be on the disk. */
  readonly superseded: readonly LogIndex[];
  /** See `SnapshotRecords`. */
  readonly isCopy?: true;
  /** Absent for a partition that has no record in the partition map. */
  readonly replica?: StoredReplica;
}

/** Reads the stored state of each group, by group id. Inconsistent storage fails an assertion. */
export function recoverGroups(stored: readonly StoredRecord<Stored>[]): ReadonlyMap<GroupId, RecoveredGroup> {
  const parts = new Map<GroupId, GroupParts>();
  for (const { key, value } of stored) {
    if (!isOfGroup(value)) continue;
    const group = groupInKey(key);
    let part = parts.get(group);
    if (part === undefined) {
      part = { hard: undefined, commit: undefined, snapshot: undefined, chunks: [], segments: [] };
      parts.set(group, part);
    }
    switch (value.type) {
      case 'HardState':
        part.hard = value;
        break;
      case 'Replica':
        part.replica = value;
        break;
      case 'Commit':
        part.commit = value.index;
        break;
      case 'Snapshot':
        part.snapshot = value;
        break;
      case 'Segment':
        part.segments.push({
          number: Number.parseInt(key.slice(key.lastIndexOf('/') + 1), 16),
          segment: value,
        });
        break;
      case 'SnapshotChunk': {
        const [number, chunk] = key.slice(key.indexOf('snapshot/') + 'snapshot/'.length).split('/');
        part.chunks.push({
          number: Number.parseInt(number ?? '', 16),
          chunk: Number.parseInt(chunk ?? '', 16),
          bytes: value.bytes,
        });
        break;
      }
      case 'Value':
        assert(false, () => `the value ${key} is cold, and must not be passed to the machine at its start`);
    }
  }
  return new Map([...parts].map(([group, part]) => [group, recoverGroup(group, part)]));
}

/** Returns the stored records, plus a `DAMAGED_CHUNK` placeholder for each chunk that a snapshot record names but that is missing. */
export function withDamagedChunks(stored: readonly StoredRecord<Stored>[]): readonly StoredRecord<Stored>[] {
  const found = new Set(stored.filter(({ value }) => value.type === 'SnapshotChunk').map(({ key }) => key));
  const missing: StoredRecord<Stored>[] = [];
  for (const { key: name, value } of stored) {
    if (value.type !== 'Snapshot') continue;
    for (let chunk = 0; chunk < value.chunks; chunk += 1) {
      const key = chunkKey(groupInKey(name), value.number, chunk);
      if (!found.has(key)) missing.push({ key, value: DAMAGED_CHUNK });
    }
  }
  return missing.length === 0 ? stored : inKeyOrder([...stored, ...missing]);
}

function groupInKey(key: string): GroupId {
  return groupId(Number.parseInt(key.slice('group/'.length, PREFIX_LENGTH - 1), 16));
}

interface GroupParts {
  replica?: StoredReplica;
  hard: StoredHardState | undefined;
  commit: LogIndex | undefined;
  snapshot: StoredSnapshot | undefined;
  /** The chunks of all snapshots, sorted by snapshot number and then by chunk. */
  readonly chunks: { readonly number: number; readonly chunk: number; readonly bytes: Uint8Array }[];
  /** In ascending order of numbers. */
  readonly segments: { readonly number: number; readonly segment: StoredSegment }[];
}

function recoverGroup(group: GroupId, parts: GroupParts): RecoveredGroup {
  const firstSegment = parts.snapshot?.firstSegment ?? 0;
  let generation = parts.snapshot?.generation;
  const superseded = parts.snapshot?.superseded ?? [];
  const apart = (): void => void (generation ??= 0);
  const snapshot =
    parts.snapshot === undefined ? undefined : recoverSnapshot(group, parts.snapshot, parts, apart);
  const base = snapshot?.index ?? 0;
  const entries: Entry[] = [];
  let nextSegment = firstSegment;
  let segmentEnds = emptyRadixArray<LogIndex>();
  for (const { number, segment } of parts.segments) {
    if (number < firstSegment) continue;
    assert(
      number === nextSegment,
      () => `group ${group}: log segment ${nextSegment} is missing, the next one stored is ${number}`,
    );
    const { firstIndex } = segment;
    assert(
      firstIndex <= base + entries.length + 1,
      () =>
        `group ${group}: log segment ${number} begins at ${firstIndex}, but ${base + entries.length} comes before it`,
    );
    const kept = Math.max(0, firstIndex - base - 1);
    if (kept < entries.length) entries.length = kept;
    const known = Math.max(0, base + 1 - firstIndex);
    for (const entry of segment.entries.slice(known)) entries.push(entry);
    segmentEnds = radixSet(segmentEnds, number, logIndex(firstIndex + segment.entries.length - 1));
    nextSegment = number + 1;
  }
  return {
    image: {
      term: parts.hard?.term ?? term(0),
      vote: parts.hard?.vote ?? NO_NODE,
      snapshot,
      entries,
      ...(parts.commit === undefined ? {} : { commit: parts.commit }),
    },
    journal: { group, firstSegment, nextSegment, nextSnapshot: unusedNumber(parts), segmentEnds },
    generation: generation ?? (superseded.length > 0 ? 0 : undefined),
    superseded,
    ...(parts.snapshot?.isCopy && { isCopy: true }),
    ...(parts.replica && { replica: parts.replica }),
  };
}

/** A number above that of every snapshot that may have records on the disk. */
function unusedNumber({ snapshot, chunks }: GroupParts): number {
  return Math.max(snapshot?.number ?? -1, chunks[chunks.length - 1]?.number ?? -1) + 1;
}

function recoverSnapshot(
  group: GroupId,
  stored: StoredSnapshot,
  { chunks }: GroupParts,
  apart: () => void,
): Snapshot<PartitionState> {
  const { index, term: ofTerm, config } = stored;
  if (chunks.some((chunk) => chunk.number === stored.number && isDamagedRecord(chunk))) {
    // The lost snapshot may have had separated values, which the next snapshot must remove.
    apart();
    return { index, term: ofTerm, config, state: LOST_STATE };
  }
  let partial = NO_CHUNKS;
  let found = 0;
  let digest = 0;
  for (const { number, chunk, bytes } of chunks) {
    if (number !== stored.number) continue;
    assert(chunk === found, () => `group ${group}: chunk ${found} of snapshot ${number} is missing`);
    const read = decodeChunkOfNode(partial, bytes, apart, group === META_GROUP ? Infinity : FEW_ENTRIES);
    assert(
      read.ok,
      () => `group ${group}: chunk ${chunk} of snapshot ${number}: ${read.ok ? '' : read.reason}`,
    );
    partial = read.value;
    digest = mixBytes(digest, bytes);
    found += 1;
  }
  assert(
    found === stored.chunks && digest === stored.digest,
    () =>
      `group ${group}: the snapshot at ${index} has ${stored.chunks} chunks, but others were found (${found})`,
  );
  const state = present(wholeState(partial), () => `group ${group}: the snapshot at ${index} is not whole`);
  assert(
    state.applied === index,
    () => `group ${group}: a snapshot at ${index} holds a state at ${state.applied}`,
  );
  return { index, term: ofTerm, config, state };
}
