/**
 * Repairs single records: separated values, records of history, and pages of keys. They are no part of the log, so the replica
 * goes on voting, and only the requests that need a damaged record fail.
 *
 * 1. A read fails, or the host reports a key. The record becomes a `Damage` of its group.
 * 2. The node reads the record again. If it is good, the damage is forgotten.
 * 3. Otherwise the node takes the record from memory, or asks the other replicas (`repair-source.ts`). It writes a valid copy to
 *    the disk, and continues at 2.
 *
 * A copy from a peer is never cached in memory, so every answer still comes from a disk read that is checked against the state.
 * If the peers have no such record, a copy of a peer's whole state replaces the replica's state (`consensus/state-copy.ts`).
 */

import { fifoToArray } from '../../collections/fifo.js';
import { emptyRadixArray, radixGet, radixSet } from '../../collections/radix-array.js';
import { forEachLeaf, isPage, type Page } from '../../collections/tree-node.js';
import { monotonicMs, writeNumber, type GroupId, type LogIndex, type NodeId } from '../../machine/units.js';
import { isDamagedRecord, type Stored } from '../../messages/disk.js';
import { repairMessage, type RecordAnswer, type RecordAsk } from '../../messages/repair.js';
import type { ValueReference } from '../../operations/entries.js';
import { FIRST_BLOCK, FIRST_LEAF_PAGE, mayReferTo } from '../../partition/mvcc/archived-revisions.js';
import { blockReference, isBlock } from '../../partition/mvcc/block-pages.js';
import { isLeafPage, PAGED_MAPS } from '../../partition/paging/paged-maps.js';
import type { PartitionState } from '../../partition/partition.js';
import { membersOf } from '../../raft/configuration.js';
import { isRecordOf } from '../../wire/records/history-records.js';
import { sealOf } from '../../wire/records/version-blocks.js';
import { damageOf } from '../damage.js';
import { sendAtOnce, store } from '../outbox.js';
import { send, type GroupView, type Turn } from '../turn.js';
import { groupView } from '../views.js';
import { addDue } from './block-cleaning.js';
import { checkpointNow } from './checkpoint.js';
import { isShared, probe, recordInMemory } from './repair-source.js';
import { openRecords, type BackgroundWriter } from './state.js';
import { putValue, valueKey } from './value-records.js';
import { imagesOf } from './value-writer.js';
import { changeValues, forgetDamage, knownValues, noteFreed, presentValues, type Damage } from './values.js';

/** After this number of unanswered requests a record is forgotten until it is read or reported again, so that others can be repaired. */
const MAX_FAILURES = 8;

/** Marks a record as damaged, because a disk read returned nothing or bytes that do not match the reference. */
export function readFailed(
  turn: Turn,
  own: BackgroundWriter,
  group: GroupId,
  reference: ValueReference,
): void {
  const known = find(turn, group, reference.index);
  if (known === undefined && damageOf(turn, group).length >= turn.limits.damagedRecords) return;
  const damage = known ?? newDamage(turn, group, reference.index);
  keep(own, group, { ...damage, reference, failures: Math.max(damage.failures, 1) });
  reopen(turn, group);
}

/** The host has found a wrong checksum. The record may have been removed or written again since. */
export function recordReported(turn: Turn, own: BackgroundWriter, group: GroupId, index: LogIndex): void {
  const { partition } = groupView(turn, group);
  // The state cannot refer to this record: it was written after the last checkpoint, before a restart. It is written again if it
  // is needed.
  if (!mayReferTo(partition, index))
    return store(turn, {
      type: 'Drop',
      key: valueKey(group, knownValues(own, group)?.generation ?? 0, index),
    });
  if (
    find(turn, group, index) !== undefined ||
    damageOf(turn, group).length >= turn.limits.damagedRecords / 2
  )
    return;
  const reference = index >= FIRST_LEAF_PAGE ? pageNumbered(partition, index) : undefined;
  keep(own, group, { ...newDamage(turn, group, index), ...(reference && { reference }) });
  reopen(turn, group);
}

function newDamage(turn: Turn, group: GroupId, index: LogIndex): Damage {
  const { applied } = groupView(turn, group).partition;
  const write = writeNumber(turn.write - 1);
  return { index, applied, failures: 0, write, dueAt: turn.now.monotonic, step: 'waiting' };
}

function pageNumbered(partition: PartitionState, index: LogIndex): Page | undefined {
  let found: Page | undefined;
  for (const { of } of PAGED_MAPS) {
    forEachLeaf(of(partition).root, '', (leaf) => {
      const page = isPage(leaf) ? leaf : leaf.page;
      if (page?.index === index) found = page;
      return found === undefined;
    });
  }
  return found;
}

/** Reads again the damaged records whose next check is due. Called at the end of a group's turn. */
export function checkDamage(turn: Turn, own: BackgroundWriter, group: GroupId): void {
  const now = turn.now.monotonic;
  const all = damageOf(turn, group);
  // Records whose first requests went unanswered do not hold up the others.
  const busy = all.filter(
    ({ step, dueAt, failures }) => step === 'reading' || (step === 'asking' && dueAt > now && failures <= 2),
  );
  const due = all.filter(
    ({ step, dueAt, write }) => step !== 'reading' && dueAt <= now && write <= turn.durableBackground,
  );
  for (const damage of due.slice(0, Math.max(0, turn.limits.recordsRepairedAtOnce - busy.length))) {
    keep(own, group, { ...damage, step: 'reading' });
    probe(turn, own, { group, index: damage.index });
  }
}

/**
 * Handles the result of a read that `checkDamage` started. If the record is still bad, restores it from memory or asks the peers
 * for it.
 */
export function recordChecked(
  turn: Turn,
  own: BackgroundWriter,
  group: GroupId,
  index: LogIndex,
  value: Stored | undefined,
): void {
  const known = find(turn, group, index);
  if (known?.step !== 'reading') return;
  reopen(turn, group);
  const view = groupView(turn, group);
  const reference = referenceOf(view, known);
  const isHopeless = known.failures >= MAX_FAILURES && known.lackedBy === undefined;
  if (isHopeless || isGood(reference, value)) return forgetDamage(own, group, index);

  const failures = known.failures + 1;
  const pauseMs = turn.options.heartbeatIntervalMs * 2 * Math.min(failures, MAX_FAILURES);
  const damage: Damage = {
    ...known,
    failures,
    step: 'asking',
    dueAt: monotonicMs(turn.now.monotonic + pauseMs),
  };
  keep(own, group, damage);
  const page = reference !== undefined && isLeafPage(reference) ? reference : undefined;
  const ask: RecordAsk = { type: 'RecordAsk', group, index, applied: damage.applied, ...(page && { page }) };
  const bytes = recordInMemory(turn, own, ask);
  if (bytes !== undefined && isGood(reference, { type: 'Value', bytes }))
    return replace(turn, own, view, damage, bytes);
  if (isOnlyInSnapshot(own, view, index)) {
    // Noting 0 freed bytes turns on the alarm with which even an idle group drops its superseded records.
    noteFreed(own, group, 0);
    if (view.partition.applied > (view.raft.snapshot?.index ?? 0)) checkpointNow(turn, own, group);
  }
  for (const peer of membersOf(view.raft.config))
    if (peer !== view.raft.self) sendAtOnce(turn, peer, repairMessage(ask));
}

/** Without a reference, only the host's checksum can show damage. A missing record then counts as removed, not damaged. */
function isGood(reference: ValueReference | undefined, value: Stored | undefined): boolean {
  if (value === undefined) return reference === undefined;
  if (value.type !== 'Value' || isDamagedRecord(value)) return false;
  return reference === undefined || isRecordOf(reference, value.bytes);
}

/**
 * The reference against which a damaged record is checked. A block must hold every version that is live in the snapshot, because
 * a restart begins from the snapshot.
 */
function referenceOf(view: GroupView, { index, reference }: Damage): ValueReference | undefined {
  if (index < FIRST_BLOCK || index >= FIRST_LEAF_PAGE) return reference;
  const slots = slotsIn(view.raft.snapshot?.state, index) ?? slotsIn(view.partition, index);
  return slots === undefined ? undefined : blockReference(index - FIRST_BLOCK, slots);
}

function slotsIn(state: PartitionState | undefined, index: LogIndex): number | undefined {
  return state?.blocks && radixGet(state.blocks.live, index - FIRST_BLOCK);
}

/**
 * Whether the snapshot needs the record, or versions in it, that the current state no longer needs. The peers may already have
 * removed that data.
 */
function isOnlyInSnapshot(own: BackgroundWriter, { raft, partition }: GroupView, index: LogIndex): boolean {
  if (index >= FIRST_BLOCK && slotsIn(raft.snapshot?.state, index) !== slotsIn(partition, index)) return true;
  return fifoToArray(presentValues(own, raft.group).superseded).some((one) => one.index === index);
}

export function recordAnswered(
  turn: Turn,
  own: BackgroundWriter,
  from: NodeId,
  { group, index, bytes }: RecordAnswer,
): void {
  const damage = find(turn, group, index);
  if (damage === undefined || damage.step === 'waiting' || damage.failures === 0) return;
  const view = groupView(turn, group);
  const reference = referenceOf(view, damage);
  // Only a copy that can be verified is accepted. The state has the digest of a key page, but no digest of a block of old
  // versions. The seal of a block tells its origin also if the peer has lost its state.
  const isComparable =
    reference === undefined
      ? index < FIRST_BLOCK
      : !isBlock(reference) ||
        (isShared(turn, view, index) && sealOf(index - FIRST_BLOCK, bytes) === 'shared');
  if (isComparable && isGood(reference, { type: 'Value', bytes })) replace(turn, own, view, damage, bytes);
  else if (!isOnlyInSnapshot(own, view, index)) keep(own, group, { ...damage, lackedBy: from });
}

function replace(
  turn: Turn,
  own: BackgroundWriter,
  view: GroupView,
  damage: Damage,
  bytes: Uint8Array,
): void {
  const { group, snapshot } = view.raft;
  const { lackedBy: _, ...rest } = damage;
  const reference = referenceOf(view, damage);
  if (reference !== undefined && isBlock(reference)) {
    // The peer's copy of the block may lack versions that older states in use here still need: then do not write it. The copy may
    // also have dead versions that this node had removed: so clean it again.
    const isInSnapshot = snapshot !== undefined && slotsIn(snapshot.state, damage.index) !== undefined;
    const from = isInSnapshot ? snapshot.index : view.partition.applied;
    if (imagesOf(own, group).some((image) => image < from)) return;
    if (isInSnapshot)
      addDue(own, view, radixSet(emptyRadixArray(), damage.index - FIRST_BLOCK, reference.slots), from);
  }
  store(turn, putValue(group, presentValues(own, group).generation, damage.index, bytes));
  keep(own, group, { ...rest, step: 'waiting', write: turn.write, dueAt: turn.now.monotonic });
  openRecords(own, group).writes = true;
  reopen(turn, group);
}

function find(turn: Turn, group: GroupId, index: LogIndex): Damage | undefined {
  return damageOf(turn, group).find((damage) => damage.index === index);
}

function keep(own: BackgroundWriter, group: GroupId, damage: Damage): void {
  changeValues(own, group, (values) => {
    values.damaged = [...(values.damaged ?? []).filter(({ index }) => index !== damage.index), damage];
  });
}

/** Makes consensus visit the group in this turn: it retries the work that waits for pages, and the group's end-of-turn work runs. */
function reopen(turn: Turn, group: GroupId): void {
  send(turn, { to: 'consensus', type: 'CheckTransfer', group });
}
