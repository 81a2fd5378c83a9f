/**
 * Writes separated values to the disk, and decides which of them stay in memory.
 *
 * A value comes into memory when its entry is applied. Its log entry is durable then, so nothing waits for its record. The record
 * is written when a checkpoint refers to the value, no later than the chunk with the reference. Many records are also written
 * together when unwritten values take too much memory. A value that is overwritten earlier is never written. Values with durable
 * records are evicted, least recently used first, when all values together exceed the memory limit.
 *
 * When the state no longer refers to a value, its record stays as long as the snapshot on the disk, a snapshot that is being
 * written or sent, or a waiting read may refer to it. The record is removed in the write that makes the next snapshot valid, or
 * in a later write.
 */

import { fifoPeek, fifoPop, fifoPush, fifoToArray } from '../../collections/fifo.js';
import { added, EMPTY_LIST } from '../../collections/list.js';
import { mapGet } from '../../collections/ordered-map.js';
import {
  radixDelete,
  radixFilter,
  radixForEach,
  radixGet,
  radixSet,
  radixVisitFrom,
} from '../../collections/radix-array.js';
import { assert, present } from '../../machine/assert.js';
import { logIndex, type GroupId, type LogIndex, type WriteNumber } from '../../machine/units.js';
import type { NewPage } from '../../messages/disk.js';
import type { ToBackgroundWriter } from '../../messages/to-background-writer.js';
import { SetFlag, type Operation } from '../../operations/command.js';
import type { ValueReference } from '../../operations/entries.js';
import {
  FIRST_PAGE,
  forEachOfPage,
  mayReferTo,
  type HistoryChange,
} from '../../partition/mvcc/archived-revisions.js';
import { forEachDropped } from '../../partition/mvcc/key-history.js';
import type { PartitionState } from '../../partition/partition.js';
import { isReference, sizeOf } from '../../partition/value-reference.js';
import type { Outgoing } from '../../raft/turn.js';
import { newRecords } from '../../wire/records/history-records.js';
import { store } from '../outbox.js';
import type { GroupView, Turn } from '../turn.js';
import type { BackgroundWriter } from './state.js';
import { putValue, valueKey } from './value-records.js';
import {
  changeValues,
  emptyGroupValues,
  forgetDamage,
  isCleaning,
  knownValues,
  noteFreed,
  openStore,
  presentValues,
  type HeldValue,
} from './values.js';
import { writtenBy } from '../../partition/written-keys.js';

/** Records which separated values and archived revisions an applied operation has added, and which it has superseded. */
export function applied(
  turn: Turn,
  own: BackgroundWriter,
  {
    group,
    operation,
    before,
    after,
    index,
    pages = NO_PAGES,
  }: Extract<ToBackgroundWriter, { readonly type: 'Applied' }>,
): void {
  const { written, removed, freedBytes = 0 } = pages;
  // Count the bytes that retention has freed towards the next checkpoint, because only a checkpoint lets their records be
  // removed.
  if (freedBytes > 0) noteFreed(own, group, freedBytes);
  const isSeparated = operation?.type === 'Set' && sizeOf(operation.value) >= turn.options.separateValuesFrom;
  const records = newRecords(pages, after.hasOwnBlocks);
  if (!isSeparated && records.length === 0 && knownValues(own, group) === undefined) return;
  if (isSeparated) {
    const is = mapGet(after.keys, operation.key);
    if (is !== undefined && isReference(is.value) && is.value.index === index) {
      const { value } = operation;
      assert(value !== null, () => `group ${group}: entry ${index} writes no value, but it is separated`);
      keep(own, group, index, value);
      changeValues(own, group, (values) => {
        values.appliedBytes += value.length;
      });
    }
  }
  for (const record of records) keep(own, group, record.index, record.bytes);
  if (!turn.isMuted && records.some((record) => (record.index + 1) % RECORDS_PER_WRITE === 0))
    writeArchived(turn, own, group);
  for (const page of removed) {
    forEachOfPage(page, (reference) => supersede(turn, own, group, index, reference));
  }
  for (const reference of pages.values ?? EMPTY_LIST) supersede(turn, own, group, index, reference);
  for (const key of operation ? keysOf(before, operation) : EMPTY_LIST) {
    const was = mapGet(before.keys, key);
    const is = mapGet(after.keys, key);
    if (was === undefined || is === undefined || is === was) continue;
    forEachDropped(was, is, written, (reference) => supersede(turn, own, group, index, reference));
  }
}

const RECORDS_PER_WRITE = 64;

/**
 * Writes the group's unwritten records of archived revisions now. They are rarely dropped soon, so waiting for a checkpoint would
 * save no writes.
 */
function writeArchived(turn: Turn, own: BackgroundWriter, group: GroupId): void {
  radixVisitFrom(presentValues(own, group).unwritten, FIRST_PAGE, (_, index) => {
    writeValue(turn, own, group, logIndex(index));
    return true;
  });
}

const NO_PAGES: HistoryChange = { written: [], removed: [] };

/**
 * The keys of which an operation may drop a version. The values that a transaction writes are not separated, but the values that
 * it replaces may be.
 */
function keysOf(before: PartitionState, operation: Operation): readonly string[] {
  if (operation.type === 'Set')
    return (operation.flags & SetFlag.noRevision) === 0 ? EMPTY_LIST : [operation.key];
  return writtenBy(before, operation)
    .filter((write) => write.type === 'Set' && write.noRevision === true)
    .map(({ key }) => key);
}

/**
 * Writes pages of keys now, together with the unwritten values to which they refer. A checkpoint would miss those values, because
 * it does not look inside a page.
 */
export function writePages(
  turn: Turn,
  own: BackgroundWriter,
  group: GroupId,
  pages: readonly NewPage[],
): void {
  for (const { page, bytes, references } of pages) {
    for (const reference of references)
      if (isUnwritten(own, group, reference)) writeValue(turn, own, group, reference.index);
    keep(own, group, page.index, bytes);
    writeValue(turn, own, group, page.index);
  }
}

/** Replaces a record that is durable. */
export function rewriteValue(
  turn: Turn,
  own: BackgroundWriter,
  group: GroupId,
  index: LogIndex,
  bytes: Uint8Array,
): void {
  const held = radixGet(presentValues(own, group).held, index);
  if (held !== undefined) letGo(own, group, index, held);
  keep(own, group, index, bytes);
  writeValue(turn, own, group, index);
}

function keep(own: BackgroundWriter, group: GroupId, index: LogIndex, bytes: Uint8Array): void {
  const values = openStore(own);
  values.heldBytes += bytes.length;
  values.unwrittenBytes += bytes.length;
  changeValues(own, group, (changed) => {
    changed.held = radixSet<HeldValue>(changed.held, index, { type: 'Unwritten', bytes });
    changed.unwritten = radixSet<true>(changed.unwritten, index, true);
  });
}

/** Marks a value as unreferenced from the entry at `at` on. */
export function supersede(
  turn: Turn,
  own: BackgroundWriter,
  group: GroupId,
  at: LogIndex,
  { index }: ValueReference,
): void {
  changeValues(own, group, (values) => {
    values.superseded = fifoPush(values.superseded, { at, index });
  });
  const held = radixGet(presentValues(own, group).held, index);
  if (held === undefined) return;
  if (held.type === 'Unwritten') {
    // A checkpoint that is being written may refer to the value, perhaps in a chunk that is still to come.
    const isInImage = own.writing.some((each) => each.group === group && mayReferTo(each.state, index));
    // A state that is being sent to a peer may refer to the value too, because that state need not be a checkpoint
    // (`outline.ts`).
    const isSent = own.sending.some((each) => each.group === group && mayReferTo(each.snapshot.state, index));
    if (!isInImage && !isSent) return letGo(own, group, index, held);
    writeValue(turn, own, group, index);
  }
  if (held.type === 'Durable') return letGo(own, group, index, held);
  changeValues(own, group, (values) => {
    const { bytes } = held;
    values.held = radixSet<HeldValue>(values.held, index, { type: 'Writing', bytes, superseded: true });
  });
}

/** Drops a value from memory. */
function letGo(own: BackgroundWriter, group: GroupId, index: LogIndex, held: HeldValue): void {
  const values = openStore(own);
  values.heldBytes -= held.bytes.length;
  if (held.type === 'Unwritten') values.unwrittenBytes -= held.bytes.length;
  if (held.type === 'Durable') values.byUse = radixDelete(values.byUse, held.use);
  changeValues(own, group, (changed) => {
    changed.held = radixDelete(changed.held, index);
    if (held.type === 'Unwritten') changed.unwritten = radixDelete(changed.unwritten, index);
  });
}

/** Whether no write of this value has been requested yet. */
export function isUnwritten(own: BackgroundWriter, group: GroupId, { index }: ValueReference): boolean {
  const values = knownValues(own, group);
  return values !== undefined && radixGet(values.unwritten, index) === true;
}

/** Puts the record of a value into this turn's write, normally as a background write that the log need not wait for. */
export function writeValue(turn: Turn, own: BackgroundWriter, group: GroupId, index: LogIndex): void {
  const { held, generation } = presentValues(own, group);
  const known = radixGet(held, index);
  assert(
    known?.type === 'Unwritten',
    () => `group ${group}: the value of entry ${index} is to be written, but is ${known?.type ?? 'gone'}`,
  );
  const { bytes } = known;
  const put = putValue(group, generation, index, bytes);
  // Values stay in memory until they are durable. If the disk's background lane is too far behind, write the value with the log
  // instead. That slows clients down, and bounds the memory.
  const isBehind = openStore(own).heldBytes - bytes.length > 2 * turn.memory.maxValueBytesInMemory;
  store(turn, isBehind ? put : { ...put, inBackground: true });
  own.valuesWritten = added(own.valuesWritten, { group, generation, index });
  openStore(own).unwrittenBytes -= bytes.length;
  changeValues(own, group, (values) => {
    values.held = radixSet<HeldValue>(values.held, index, { type: 'Writing', bytes, superseded: false });
    values.unwritten = radixDelete(values.unwritten, index);
  });
}

/** When unwritten values exceed half of the memory limit, writes the group's values, oldest first, until they are down to a quarter. */
export function flushValues(turn: Turn, own: BackgroundWriter, group: GroupId): void {
  const { maxValueBytesInMemory } = turn.memory;
  if (own.values === undefined || own.values.unwrittenBytes * 2 <= maxValueBytesInMemory) return;
  const indexes: LogIndex[] = [];
  const values = knownValues(own, group);
  if (values === undefined) return;
  let left = own.values.unwrittenBytes;
  radixVisitFrom(values.unwritten, 0, (_, index) => {
    if (left * 4 <= maxValueBytesInMemory) return false;
    left -= radixGet(values.held, index)?.bytes.length ?? 0;
    indexes.push(logIndex(index));
    return true;
  });
  for (const index of indexes) writeValue(turn, own, group, index);
}

/** Marks the values whose writes have become durable, so that they can be evicted from memory. */
export function valuesDurable(own: BackgroundWriter, durableWrite: WriteNumber): void {
  for (;;) {
    const { values: known } = own;
    const written = known === undefined ? undefined : fifoPeek(known.writing);
    if (known === undefined || written === undefined || written.write > durableWrite) return;
    openStore(own).writing = fifoPop(known.writing);
    for (const { group, generation, index } of written.places) {
      const values = presentValues(own, group);
      const held = radixGet(values.held, index);
      if (values.generation !== generation || held?.type !== 'Writing') continue;
      // Pages and blocks are written because they are not in use, so they are not cached.
      if (held.superseded || index >= FIRST_PAGE) letGo(own, group, index, held);
      else holdDurable(own, group, index, held.bytes);
    }
  }
}

/** Caches a value whose record is durable, and marks it as the most recently used. */
export function holdDurable(own: BackgroundWriter, group: GroupId, index: LogIndex, bytes: Uint8Array): void {
  const values = openStore(own);
  const known = radixGet(presentValues(own, group).held, index);
  if (known === undefined) values.heldBytes += bytes.length;
  if (known?.type === 'Durable') values.byUse = radixDelete(values.byUse, known.use);
  const use = values.nextUse;
  values.nextUse = use + 1;
  values.byUse = radixSet(values.byUse, use, { group, index });
  changeValues(own, group, (changed) => {
    changed.held = radixSet<HeldValue>(changed.held, index, { type: 'Durable', bytes, use });
  });
}

/** Evicts durable values until memory is within its limit, or none is left. */
export function evictValues(turn: Turn, own: BackgroundWriter): void {
  const { maxValueBytesInMemory } = turn.memory;
  for (;;) {
    const { values } = own;
    if (values === undefined || values.heldBytes <= maxValueBytesInMemory) return;
    let first: { readonly group: GroupId; readonly index: LogIndex } | undefined;
    radixVisitFrom(values.byUse, 0, (place) => {
      first = place;
      return false;
    });
    if (first === undefined) return;
    const { group, index } = first;
    const held = present(
      radixGet(presentValues(own, group).held, index),
      () => `group ${group}: the value of entry ${index} is to be evicted, but is not in memory`,
    );
    letGo(own, group, index, held);
  }
}

/**
 * Removes the records of values that nothing needs any more: not the snapshot on the disk, not a snapshot that is being written
 * or sent, and not a waiting read. Called when the group writes anyway, or its alarm fires.
 */
export function dropSuperseded(
  turn: Turn,
  own: BackgroundWriter,
  { raft }: GroupView,
  outgoing: readonly Outgoing<PartitionState>[],
): void {
  const { group } = raft;
  const values = knownValues(own, group);
  const first = values === undefined ? undefined : fifoPeek(values.superseded);
  const taken = raft.snapshot?.index ?? 0;
  if (values === undefined || first === undefined || first.at > taken) return;
  const images = imagesOf(own, group);
  for (const { message } of outgoing)
    if (message.type === 'InstallSnapshot') images.push(message.snapshot.index);
  const oldest = Math.min(taken, ...images);
  let { superseded } = values;
  for (
    let next = fifoPeek(superseded), count = 0;
    next !== undefined && next.at <= oldest && count < turn.limits.dropsPerWrite;
    count += 1
  ) {
    const key = valueKey(group, values.generation, next.index);
    store(turn, { type: 'Drop', key });
    // Stop any repair of the record, so that a late answer of a peer does not write it again.
    forgetDamage(own, group, next.index);
    superseded = fifoPop(superseded);
    next = fifoPeek(superseded);
  }
  if (superseded !== values.superseded) {
    changeValues(own, group, (changed) => {
      changed.superseded = superseded;
    });
  }
}

/**
 * The records to which the snapshot no longer refers, but which are not removed yet. The snapshot stores this list, so that they
 * are removed after a crash too.
 */
export function stillSuperseded(own: BackgroundWriter, { raft }: GroupView): readonly LogIndex[] {
  const superseded = knownValues(own, raft.group)?.superseded;
  if (superseded === undefined) return EMPTY_LIST;
  return fifoToArray(superseded).flatMap(({ at, index }) =>
    at <= (raft.snapshot?.index ?? 0) ? [index] : [],
  );
}

/** The log indexes of the group's older states that checkpoints, transfers, waiting reads or the cleaning of blocks still use. */
export function imagesOf({ writing, sending, values }: BackgroundWriter, group: GroupId): number[] {
  const images: number[] = [];
  for (const { group: of, state } of writing) if (of === group) images.push(state.applied);
  for (const { group: of, snapshot } of sending) if (of === group) images.push(snapshot.index);
  if (values === undefined) return images;
  radixForEach(values.waits, (wait) => {
    if (wait.type === 'Read' && wait.group === group) images.push(wait.image.applied);
    if (isCleaning(wait) && wait.group === group && wait.missing > 0) images.push(wait.liveAt);
  });
  return images;
}

/**
 * Forgets all values of a group, and starts a new generation whose records may be read once `write` is durable. Called when
 * another node's snapshot replaces the state, and when the group leaves this thread.
 */
export function valuesReplaced(
  own: BackgroundWriter,
  group: GroupId,
  generation: number,
  write: WriteNumber,
): void {
  const { held, loading } = presentValues(own, group);
  const values = openStore(own);
  // The values are not dropped one by one, because a group that moves to another thread may have very many.
  radixForEach(held, ({ type, bytes }) => {
    values.heldBytes -= bytes.length;
    if (type === 'Unwritten') values.unwrittenBytes -= bytes.length;
  });
  if (held.root !== undefined) values.byUse = radixFilter(values.byUse, (place) => place.group !== group);
  radixForEach(loading, (read) => void (values.loads = radixDelete(values.loads, read)));
  if (values.probes !== undefined)
    values.probes = values.probes.map((probe) =>
      probe.group === group ? { ...probe, isCancelled: true } : probe,
    );
  values.groups = radixSet(values.groups, group, emptyGroupValues(generation, write));
}

/** Resets the counters when a checkpoint begins. Later entries count towards the next checkpoint. */
export function countFromHere(own: BackgroundWriter, group: GroupId): void {
  if (knownValues(own, group) === undefined) return;
  changeValues(own, group, (values) => {
    values.appliedBytes = 0;
    if (values.freedBytes !== undefined) values.freedBytes = 0;
  });
}
