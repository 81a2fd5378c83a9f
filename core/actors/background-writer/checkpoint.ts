/**
 * Checkpoints: snapshots of a group's own state, taken without stopping the group.
 *
 * The state is an immutable value, so the checkpoint keeps a reference to it while the group continues. One small chunk is
 * encoded at a time and written in the disk's background lane. The next chunk follows when the previous chunk is durable. After
 * the last chunk, one record in the log's store makes the snapshot valid and drops the entries that it covers. Until then a crash
 * leaves the old snapshot and the whole log.
 *
 * A chunk holds only references to separated values. The values that are not on the disk yet are written with the chunk. A leaf
 * of keys that is already on the disk as a page is stored as a reference too (`consensus/eviction.ts`).
 */

import { EMPTY_LIST, listWith } from '../../collections/list.js';
import { mixBytes } from '../../data/digest.js';
import { buggify } from '../../machine/bend.js';
import { writeNumber, type GroupId, type LogIndex } from '../../machine/units.js';
import { COPY_TERM } from '../../messages/repair.js';
import type { ValueReference } from '../../operations/entries.js';
import { CHECKPOINT_NOW } from '../../partition/dead/erase.js';
import { withoutCache } from '../../partition/paging/paged-maps.js';
import { encodeChunk, FIRST_CHUNK } from '../../wire/records/snapshot-chunk.js';
import { isOutvoted } from '../damage.js';
import { isWorthCheckpoint, RECORD_BYTES, shareOfRecords } from '../garbage.js';
import { store } from '../outbox.js';
import { send, type GroupView, type Turn } from '../turn.js';
import { groupBefore, groupView, isAway } from '../views.js';
import { planCleaning } from './block-cleaning.js';
import { withImagePacked } from './image-packing.js';
import { dropChunks, putChunk } from './journal.js';
import { outlineOf } from './outline.js';
import {
  beginSnapshot,
  openedRecords,
  setSnapshotRecords,
  type BackgroundWriter,
  type SnapshotWriting,
} from './state.js';
import { countFromHere, isUnwritten, writeValue } from './value-writer.js';
import { knownValues } from './values.js';
import { writesApplied } from '../../partition/write-count.js';
import type { PartitionState } from '../../partition/partition.js';

/** Takes a checkpoint once enough was applied since the last one, or continues with the one that is being taken. */
export function checkpointIfDue(
  turn: Turn,
  own: BackgroundWriter,
  group: GroupId,
  hasChanged: boolean,
  freedBytes: number = 0,
): void {
  // At most one snapshot per turn. If a snapshot was already completed in this turn, do not make another: Raft may have refused
  // it because the node knows no members yet.
  if ((openedRecords(own, group)?.snapshots ?? EMPTY_LIST).length > 0) return;
  const known = own.writing.find((writing) => writing.group === group);
  if (known !== undefined) goOn(turn, own, known);
  else if (
    hasChanged &&
    isDue(turn, own, group, freedBytes) &&
    mayBegin(turn, own, group) &&
    !givesWay(turn, own, group)
  )
    begin(turn, own, group);
}

/**
 * Whether another group needs the checkpoint more: this turn has changed it too, it is due, and its log is longer. A turn visits
 * its groups in a fixed order. Under full load the first ones would take all checkpoints, and the other logs would never shrink.
 */
function givesWay(turn: Turn, own: BackgroundWriter, group: GroupId): boolean {
  const lengthOf = ({ raft, partition }: GroupView): number => writesSince(raft.snapshot?.state, partition);
  const long = Math.max(turn.limits.smallCheckpointWrites, lengthOf(groupView(turn, group)));
  return turn.published.consensus.open.some((other) => {
    const id = other.raft.group;
    return (
      lengthOf(other) > long &&
      other.partition.applied > groupBefore(turn, id).partition.applied &&
      !isAway(turn, id) &&
      !isWriting(own, id) &&
      mayBegin(turn, own, id) &&
      isDue(turn, own, id, 0)
    );
  });
}

/** Whether the group writes a checkpoint, or has completed a snapshot in this turn. */
function isWriting(own: BackgroundWriter, group: GroupId): boolean {
  return (
    (openedRecords(own, group)?.snapshots ?? EMPTY_LIST).length > 0 ||
    own.writing.some((writing) => writing.group === group)
  );
}

/** Begins a checkpoint now if possible, even if the state has not changed since the last checkpoint. Used to replace damaged records. */
export function checkpointNow(turn: Turn, own: BackgroundWriter, group: GroupId): void {
  const { partition, raft } = groupView(turn, group);
  if (isWriting(own, group) || partition.applied < (raft.snapshot?.index ?? 1) || !mayBegin(turn, own, group))
    return;
  send(turn, { to: 'consensus', type: 'CheckTransfer', group });
  begin(turn, own, group);
}

/**
 * No checkpoint begins while a copy of the state arrives from another replica (`consensus/state-copy.ts`): the checkpoint would
 * drop log entries that the copy needs. The same holds while a replica that differs waits for a copy.
 */
function mayBegin(turn: Turn, { writing, receiving }: BackgroundWriter, group: GroupId): boolean {
  return (
    writing.length < turn.options.maxSnapshotsWriting &&
    !isOutvoted(groupView(turn, group)) &&
    !receiving.some((one) => one.group === group && one.term === COPY_TERM)
  );
}

function isDue(turn: Turn, own: BackgroundWriter, group: GroupId, freedBytes: number): boolean {
  const { partition, raft } = groupView(turn, group);
  const since = writesSince(raft.snapshot?.state, partition);
  if (since > 0 && buggify(turn.bend, SNAPSHOT_NOW)) return true;
  if (isWorthCheckpoint(turn, groupView(turn, group))) return true;
  const { snapshotEveryEntries, snapshotEveryValueBytes } = turn.options;
  // The log in memory holds the bytes of separated values too. A large amount of them makes a checkpoint due sooner, which
  // truncates the log and frees that memory.
  const appliedBytes = knownValues(own, group)?.appliedBytes ?? 0;
  const { paged } = partition;
  const pages = (paged?.written ?? 0) - (raft.snapshot?.state.paged?.written ?? 0);
  if (
    freedBytes === 0 &&
    since < snapshotEveryEntries &&
    appliedBytes < snapshotEveryValueBytes &&
    pages < turn.limits.replayedPages
  )
    return false;
  const share = shareOfRecords(turn.options, partition);
  if (since > 0 && freedBytes > share * RECORD_BYTES) return true;
  if (Math.min(since, pages) >= Math.max(turn.limits.replayedPages, share / ENTRIES_PER_PAGE)) return true;
  if (since >= snapshotEveryEntries && since >= share)
    return isItsTurn(turn, group, since, Math.max(snapshotEveryEntries, share));

  return since > 0 && appliedBytes >= Math.max(snapshotEveryValueBytes, share * RECORD_BYTES);
}

function writesSince(snapshot: PartitionState | undefined, state: PartitionState): number {
  return writesApplied(state) - (snapshot === undefined ? 0 : writesApplied(snapshot));
}

/**
 * The number of log entries to keep behind a checkpoint. The option `keepEntries` counts writes, and one entry may hold several
 * writes. So the option is scaled by the ratio of entries to writes since the last checkpoint.
 */
function entriesToKeep(turn: Turn, group: GroupId, state: PartitionState): number {
  const snapshot = groupView(turn, group).raft.snapshot?.state;
  const entries = state.applied - (snapshot?.applied ?? 0);
  const writes = writesSince(snapshot, state);
  return writes > entries
    ? Math.ceil((turn.options.keepEntries * entries) / writes)
    : turn.options.keepEntries;
}

/**
 * Under even load all checkpoints of a cluster would be due at the same time, and clients would notice. So each replica delays
 * its first checkpoint by a different fraction of the interval. Later checkpoints keep that offset.
 */
function isItsTurn(turn: Turn, group: GroupId, since: number, interval: number): boolean {
  const { partitions, node } = turn.options;
  if (
    interval < turn.limits.smallCheckpointWrites ||
    partitions === 1 ||
    groupView(turn, group).raft.snapshot !== undefined
  )
    return true;
  return (
    since >=
    interval *
      (1 + ((group > partitions ? group % partitions : group - 1) + ((node - 1) % 3) / 3) / partitions)
  );
}

/** Replaying a write whose key page is on the disk costs about as much as replaying this number of other entries. */
const ENTRIES_PER_PAGE = 8;

const SNAPSHOT_NOW = 'a snapshot now';

function begin(turn: Turn, own: BackgroundWriter, group: GroupId): void {
  const number = beginSnapshot(own, group);
  const keepsNoEntries = knownValues(own, group)?.freedBytes === CHECKPOINT_NOW;
  countFromHere(own, group);
  writeChunk(turn, own, {
    group,
    state: withoutCache(groupView(turn, group).partition),
    number,
    chunks: 0,
    digest: 0,
    next: FIRST_CHUNK,
    write: writeNumber(0),
    ...(keepsNoEntries && { keepsNoEntries }),
  });
}

/**
 * For each checkpoint whose newest chunk has become durable, makes consensus visit the group in this turn, so that the next chunk
 * is written.
 */
export function chunksDurable(turn: Turn, own: BackgroundWriter): void {
  for (const { group, write } of own.writing)
    if (write <= turn.durableBackground) send(turn, { to: 'consensus', type: 'CheckTransfer', group });
}

function goOn(turn: Turn, own: BackgroundWriter, writing: SnapshotWriting): void {
  const overtaken = (groupView(turn, writing.group).raft.snapshot?.index ?? 0) > writing.state.applied;
  if (!overtaken && writing.write > turn.durableBackground) return;
  own.writing = own.writing.filter((known) => known !== writing);
  if (overtaken) store(turn, dropChunks(writing.group, writing.number));
  else if (writing.next.in === 'end') complete(turn, own, writing);
  else writeChunk(turn, own, withImagePacked(turn, writing));
}

/**
 * The extra bytes that a turn encodes for each write since the last chunk, so that a checkpoint keeps up with a partition whose
 * turns are long.
 */
const BYTES_PER_WRITE = 1 << 10;

function writeChunk(turn: Turn, own: BackgroundWriter, writing: SnapshotWriting): void {
  const { snapshotChunkBytes } = turn.options;
  const { group, state, number, chunks } = writing;
  const writes = writesApplied(groupView(turn, group).partition);
  const budget = turn.limits.checkpointBytesPerTurn + BYTES_PER_WRITE * (writes - (writing.writes ?? writes));
  const maxBytes = Math.min(snapshotChunkBytes, budget);
  const unwritten: LogIndex[] = [];
  const weigh = (reference: ValueReference): number => {
    if (!isUnwritten(own, group, reference)) return 0;
    unwritten.push(reference.index);
    // Scale the weight down: writing a separated value needs no encoding, so such values may fill a whole `snapshotChunkBytes`,
    // and not only this turn's budget.
    return Math.ceil((reference.bytes * maxBytes) / snapshotChunkBytes);
  };
  const { bytes, next } = encodeChunk(state, writing.next, maxBytes, weigh);
  for (const index of unwritten) writeValue(turn, own, group, index);
  store(turn, { ...putChunk(group, number, chunks, bytes), inBackground: true });
  const digest = mixBytes(writing.digest, bytes);
  const { write } = turn;
  const written = { ...writing, chunks: chunks + 1, digest, next, write, writes };
  own.writing = listWith(own.writing, written);
}

/**
 * Finishes a checkpoint, and has Raft truncate its log. All chunks, and the values to which they refer, are durable with this
 * turn's write at the latest.
 */
function complete(turn: Turn, own: BackgroundWriter, writing: SnapshotWriting): void {
  const { group, state, number, chunks, digest, keepsNoEntries } = writing;
  planCleaning(own, groupView(turn, group), state);
  const generation = knownValues(own, group)?.generation;
  const written = { number, chunks, digest };
  const isBusy =
    writesSince(groupView(turn, group).raft.snapshot?.state, state) >= turn.limits.smallCheckpointWrites;
  const image = isBusy || buggify(turn.bend, 'only the outline of a snapshot') ? outlineOf(state) : state;
  setSnapshotRecords(own, group, image, generation === undefined ? written : { ...written, generation });
  const keepsNone = buggify(turn.bend, 'nothing kept behind a snapshot') || keepsNoEntries === true;
  const keepEntries = keepsNone ? 0 : entriesToKeep(turn, group, state);
  send(turn, { to: 'consensus', type: 'Compact', group, state: image, keepEntries });
}
