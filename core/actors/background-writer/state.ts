/** The state of the background writer: the journals of all groups, snapshots in transit, and the separated values of the node. */

import { added, EMPTY_LIST, listWith } from '../../collections/list.js';
import { radixGet, type RadixArray } from '../../collections/radix-array.js';
import { present } from '../../machine/assert.js';
import type { GroupId, LogIndex, MonotonicMs, NodeId, Term, WriteNumber } from '../../machine/units.js';
import type { SnapshotRecords } from '../../messages/disk.js';
import type { SnapshotChunk } from '../../messages/node-message.js';
import type { PartitionState } from '../../partition/partition.js';
import type { Snapshot } from '../../raft/messages.js';
import type { ChunkPlace, PartialState } from '../../wire/records/snapshot-chunk.js';
import { withSnapshotBegun, type Journal } from './journal.js';
import type { OpenValues, ValuesWriting } from './values.js';

/** The mutable working copy of the background writer's state during one turn. */
export interface BackgroundWriter extends OpenValues {
  /** The journals as they were when the turn began. */
  readonly groups: RadixArray<{ readonly journal: Journal }>;
  /** The working copies for the groups that this turn has touched. */
  records: readonly GroupRecords[];
  /** Snapshots that are under way, in the order in which they were begun; each list is bounded by a setting. */
  writing: readonly SnapshotWriting[];
  sending: readonly SnapshotSending[];
  receiving: readonly SnapshotReceiving[];
  /** The values whose records are in this turn's write. */
  valuesWritten: ValuesWriting['places'];
}

/** The mutable working copy of a group's storage bookkeeping during one turn. */
export interface GroupRecords {
  readonly group: GroupId;
  journal: Journal;
  /** The snapshots that this turn has finished writing or receiving. Raft may adopt one of them as the group's snapshot. */
  snapshots: readonly WrittenSnapshot[];
  /** True if this turn writes a record for the group in addition to Raft's own writes. */
  writes: boolean;
}

export interface WrittenSnapshot {
  readonly state: PartitionState;
  readonly records: SnapshotRecords;
}

/** A checkpoint of a group's own state, of which some chunks are written. */
export interface SnapshotWriting {
  readonly group: GroupId;
  readonly state: PartitionState;
  /** The snapshot's number, the number of chunks written so far, and their digest. See `SnapshotRecords`. */
  readonly number: number;
  readonly chunks: number;
  readonly digest: number;
  /** @internal */
  readonly next: ChunkPlace;
  /** The write that contains the newest chunk. The checkpoint continues when this write is durable. */
  readonly write: WriteNumber;
  /** Set if no log entries may be kept behind the checkpoint, because they may hold an erased value. */
  readonly keepsNoEntries?: true;
  /** How many writes the partition had applied when the newest chunk was made. */
  readonly writes?: number;
  /** The leaves of `state` that were last used before this time are packed (`image-packing.ts`). @internal */
  readonly packedBefore?: number;
}

/** A snapshot on its way to a follower; see `snapshot-sending.ts`. */
export interface SnapshotSending {
  readonly group: GroupId;
  readonly peer: NodeId;
  /** The term of the sending leader. The transfer is abandoned when this term ends. */
  readonly term: Term;
  readonly snapshot: Snapshot<PartitionState>;
  /** By chunk number: where in the state each chunk begins. Covers the chunks that were encoded so far, and the next chunk. */
  readonly cuts: RadixArray<ChunkCut>;
  /** The highest chunk number in `cuts`. */
  readonly lastCut: number;
  /** The numbers of acknowledged and of sent chunks: `acked <= sent <= lastCut`. */
  readonly acked: number;
  readonly sent: number;
  /** How many chunks may be on their way; grows with every answer. */
  readonly window: number;
  /** When to ask the follower how many chunks it has received, unless it answers sooner. */
  readonly askAt: MonotonicMs;
  /** The follower cannot take another snapshot now. It is asked again, but gets no chunks. */
  readonly busy: boolean;
  /** The number of the `ValueWait` (`values.ts`) while values of the next chunk are read from the disk; otherwise absent. */
  readonly wait?: number;
}

export interface ChunkCut {
  /** @internal */
  readonly place: ChunkPlace;
  /** The digest of all earlier chunks. */
  readonly digest: number;
}

/** A snapshot of which some chunks have arrived. */
export interface SnapshotReceiving {
  readonly group: GroupId;
  readonly from: NodeId;
  /** These three fields identify the snapshot and the leadership. A chunk with other values belongs to another snapshot. */
  readonly term: Term;
  readonly index: LogIndex;
  readonly snapshotTerm: Term;
  readonly number: number;
  readonly chunks: number;
  readonly digest: number;
  /** @internal */
  readonly state: PartialState;
  /** Chunks that arrived out of order, and wait for the chunks before them; at most `maxInflightChunks`. */
  readonly early: readonly SnapshotChunk[];
  readonly heardAt: MonotonicMs;
}

/** This turn's mutable working copy of a group's records. The first call in a turn creates it. */
export function openRecords(own: BackgroundWriter, group: GroupId): GroupRecords {
  const known = openedRecords(own, group);
  if (known !== undefined) return known;
  const { journal } = present(radixGet(own.groups, group), () => `this node has no group ${group}`);
  const opened: GroupRecords = { group, journal, snapshots: EMPTY_LIST, writes: false };
  own.records = added(own.records, opened);
  return opened;
}

export function openedRecords({ records }: BackgroundWriter, group: GroupId): GroupRecords | undefined {
  for (const opened of records) if (opened.group === group) return opened;
  return undefined;
}

/** The records of a snapshot of this state, if this turn has completed it. */
export function snapshotRecords(
  { snapshots }: GroupRecords,
  state: PartitionState,
): SnapshotRecords | undefined {
  return snapshots.find((written) => written.state === state)?.records;
}

export function setSnapshotRecords(
  own: BackgroundWriter,
  group: GroupId,
  state: PartitionState,
  records: SnapshotRecords,
): void {
  const opened = openRecords(own, group);
  const others = opened.snapshots.filter((written) => written.state !== state);
  opened.snapshots = listWith(others, { state, records });
}

/** Takes the next number for a snapshot of the group. */
export function beginSnapshot(own: BackgroundWriter, group: GroupId): number {
  const records = openRecords(own, group);
  const number = records.journal.nextSnapshot;
  records.journal = withSnapshotBegun(records.journal);
  return number;
}
