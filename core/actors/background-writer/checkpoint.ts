/**
 * Checkpoints: snapshots of a group's own state, taken without stopping the group.
 *
 * The state is an immutable value, so to keep it is enough to have the image, and the group goes on meanwhile. One chunk is made and written
 * at a time, and the next when that one is durable. The write of the last one also has the record that makes the snapshot count, and drops
 * the log behind it: until then a crash leaves the old snapshot and the whole log. A small snapshot has a single chunk, and is taken in the
 * turn in which it is due. It contains references to separated values; these are written with the chunk, unless they were before. Of a
 * leaf that is on the disk already it has only the reference too (`consensus/eviction.ts`).
 */

import { EMPTY_LIST, listWith } from '../../collections/list.js';
import { mixBytes } from '../../data/digest.js';
import { buggify } from '../../machine/bend.js';
import {
  monotonicMs,
  writeNumber,
  type GroupId,
  type LogIndex,
  type MonotonicMs,
} from '../../machine/units.js';
import { COPY_TERM } from '../../messages/repair.js';
import type { ValueReference } from '../../operations/entries.js';
import { CHECKPOINT_NOW } from '../../partition/dead/erase.js';
import { withoutCache } from '../../partition/paging/paged-maps.js';
import { encodeChunk, FIRST_CHUNK } from '../../wire/records/snapshot-chunk.js';
import { isWorthCheckpoint, RECORD_BYTES, shareOfRecords } from '../garbage.js';
import { store } from '../outbox.js';
import { send, type Turn } from '../turn.js';
import { groupView } from '../views.js';
import { planCleaning } from './block-cleaning.js';
import { dropChunks, putChunk } from './journal.js';
import { outlineOf } from './outline.js';
import {
  beginSnapshot,
  openedRecords,
  openRecords,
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
  // One in a turn: Raft does not take the snapshot of a node that knows no members yet.
  if ((openedRecords(own, group)?.snapshots ?? EMPTY_LIST).length > 0) return;
  const known = own.writing.find((writing) => writing.group === group);
  if (known !== undefined) goOn(turn, own, known);
  else if (hasChanged && isDue(turn, own, group, freedBytes) && mayBegin(turn, own, group))
    begin(turn, own, group);
}

/** Begins a checkpoint if that is possible now, also of a state that has one. It replaces damaged records. */
export function checkpointNow(turn: Turn, own: BackgroundWriter, group: GroupId): void {
  const { partition, raft } = groupView(turn, group);
  const isBusy =
    (openedRecords(own, group)?.snapshots ?? EMPTY_LIST).length > 0 ||
    own.writing.some((writing) => writing.group === group);
  if (isBusy || partition.applied < (raft.snapshot?.index ?? 1) || !mayBegin(turn, own, group)) return;
  send(turn, { to: 'consensus', type: 'CheckTransfer', group });
  begin(turn, own, group);
}

/** A copy that is arriving needs the log from its index on. */
function mayBegin({ options }: Turn, { writing, receiving }: BackgroundWriter, group: GroupId): boolean {
  return (
    writing.length < options.maxSnapshotsWriting &&
    !receiving.some((one) => one.group === group && one.term === COPY_TERM)
  );
}

function isDue(turn: Turn, own: BackgroundWriter, group: GroupId, freedBytes: number): boolean {
  const { partition, raft } = groupView(turn, group);
  const since = writesSince(raft.snapshot?.state, partition);
  if (since > 0 && buggify(turn.bend, SNAPSHOT_NOW)) return true;
  if (isWorthCheckpoint(turn, groupView(turn, group))) return true;
  const { snapshotEveryEntries, snapshotEveryValueBytes } = turn.options;
  // The log has the separated values too: it is cut sooner, so that memory has room for others.
  const appliedBytes = knownValues(own, group)?.appliedBytes ?? 0;
  const { paged } = partition;
  const pages = (paged?.written ?? 0) - (raft.snapshot?.state.paged?.written ?? 0);
  if (
    freedBytes === 0 &&
    since < snapshotEveryEntries &&
    appliedBytes < snapshotEveryValueBytes &&
    pages < REPLAYED_PAGES
  )
    return false;
  const share = shareOfRecords(turn.options, partition);
  if (since > 0 && freedBytes > share * RECORD_BYTES) return true;
  if (Math.min(since, pages) >= Math.max(REPLAYED_PAGES, share / ENTRIES_PER_PAGE)) return true;
  if (since >= snapshotEveryEntries && since >= share)
    return isItsTurn(turn, group, since, Math.max(snapshotEveryEntries, share));

  return since > 0 && appliedBytes >= Math.max(snapshotEveryValueBytes, share * RECORD_BYTES);
}

function writesSince(snapshot: PartitionState | undefined, state: PartitionState): number {
  return writesApplied(state) - (snapshot === undefined ? 0 : writesApplied(snapshot));
}

/** `keepEntries` counts writes. So fewer entries stay when the entries since the last checkpoint have joined some. */
function entriesToKeep(turn: Turn, group: GroupId, state: PartitionState): number {
  const snapshot = groupView(turn, group).raft.snapshot?.state;
  const entries = state.applied - (snapshot?.applied ?? 0);
  const writes = writesSince(snapshot, state);
  return writes > entries
    ? Math.ceil((turn.options.keepEntries * entries) / writes)
    : turn.options.keepEntries;
}

/**
 * Under even load all checkpoints of a cluster would be due at the same time, and clients would notice. So each replica delays its first one
 * by a part of the interval; that distance stays.
 */
function isItsTurn(turn: Turn, group: GroupId, since: number, interval: number): boolean {
  const { partitions, node } = turn.options;
  if (interval < STAGGERED_FROM || partitions === 1 || groupView(turn, group).raft.snapshot !== undefined)
    return true;
  return (
    since >=
    interval *
      (1 + ((group > partitions ? group % partitions : group - 1) + ((node - 1) % 3) / 3) / partitions)
  );
}

/** Checkpoints that follow each other more closely are small. */
const STAGGERED_FROM = 5_000;

/** A restart loads and writes again the pages that the entries after the checkpoint changed. So writes of cold keys make it due sooner. */
const REPLAYED_PAGES = 2_500;

/** A write of a cold key costs about as much as so many other entries. */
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

function goOn(turn: Turn, own: BackgroundWriter, writing: SnapshotWriting): void {
  const { raft, partition } = groupView(turn, writing.group);
  const overtaken = (raft.snapshot?.index ?? 0) > writing.state.applied;
  if (!overtaken && writing.write > turn.durableWrite) return;
  const { pause } = writing;
  if (
    !overtaken &&
    pause !== undefined &&
    turn.now.monotonic < pause.until &&
    partition.applied < pause.applied + PAUSE_ENTRIES
  )
    return;
  own.writing = own.writing.filter((known) => known !== writing);
  if (overtaken) store(turn, dropChunks(writing.group, writing.number));
  else writeChunk(turn, own, writing);
}

/** Writes the next chunk; after the last one the snapshot is taken. */
function writeChunk(turn: Turn, own: BackgroundWriter, writing: SnapshotWriting): void {
  const { options } = turn;
  const { group, state, number, chunks, keepsNoEntries } = writing;
  const unwritten: LogIndex[] = [];
  const weigh = (reference: ValueReference): number => {
    if (!isUnwritten(own, group, reference)) return 0;
    unwritten.push(reference.index);
    return reference.bytes;
  };
  const { bytes, next } = encodeChunk(state, writing.next, options.snapshotChunkBytes, weigh);
  for (const index of unwritten) writeValue(turn, own, group, index);
  const digest = mixBytes(writing.digest, bytes);
  store(turn, putChunk(group, number, chunks, bytes));
  openRecords(own, group).writes = true;
  if (next.in === 'end') {
    planCleaning(own, groupView(turn, group), state);
    const generation = knownValues(own, group)?.generation;
    const written = { number, chunks: chunks + 1, digest };
    const isBusy = writesSince(groupView(turn, group).raft.snapshot?.state, state) >= STAGGERED_FROM;
    const image = isBusy || buggify(turn.bend, 'only the outline of a snapshot') ? outlineOf(state) : state;
    setSnapshotRecords(own, group, image, generation === undefined ? written : { ...written, generation });
    const keepEntries = buggify(turn.bend, 'nothing kept behind a snapshot')
      ? 0
      : entriesToKeep(turn, group, state);
    return send(turn, {
      to: 'consensus',
      type: 'Compact',
      group,
      state: image,
      keepEntries: keepsNoEntries ? 0 : keepEntries,
    });
  }
  const { write } = turn;
  own.writing = listWith(own.writing, {
    group,
    state,
    number,
    chunks: chunks + 1,
    digest,
    next,
    write,
    ...(keepsNoEntries && { keepsNoEntries }),
    ...pauseAfter(turn, own, writing),
  });
}

const PAUSE_MS = 30;
const PAUSE_ENTRIES = 32;

/**
 * The log waits for the write of each chunk. So a partition that is being written pauses between them, until it has applied some entries.
 * It does not while large values come in: those fill the memory until the checkpoint is complete.
 */
function pauseAfter(
  turn: Turn,
  own: BackgroundWriter,
  { group, state }: SnapshotWriting,
): Pick<SnapshotWriting, 'pause'> {
  const { applied } = groupView(turn, group).partition;
  const { snapshotEveryEntries, snapshotChunkBytes } = turn.options;
  const isLarge = snapshotEveryEntries >= STAGGERED_FROM && applied >= snapshotEveryEntries;
  if (
    !isLarge ||
    applied === state.applied ||
    (knownValues(own, group)?.appliedBytes ?? 0) > snapshotChunkBytes
  )
    return {};
  return { pause: { until: monotonicMs(turn.now.monotonic + PAUSE_MS), applied } };
}

/** When a checkpoint of the group that pauses continues at the latest; undefined for none. */
export function endOfPause(
  { now }: Turn,
  { writing }: BackgroundWriter,
  group: GroupId,
): MonotonicMs | undefined {
  const until = writing.find((each) => each.group === group)?.pause?.until;
  return until !== undefined && until > now.monotonic ? until : undefined;
}
