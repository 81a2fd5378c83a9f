/**
 * Cleaning of blocks. A block is one record with superseded versions of keys (`partition/mvcc/version-blocks.ts`). Cleaning
 * writes the record again without the versions that are no longer retained (dead).
 *
 * A block is due when its live versions fall to 16, 8, 4, 2 or 1. So less than half of its versions stay dead, and all its
 * cleanings together write fewer versions than it had. A compaction makes every block with a dead version due, because that
 * version may have been erased. A block without live versions is dropped like any separated value.
 *
 * The new record replaces the old record, and holds only the versions to which the group's snapshot refers. So that snapshot must
 * be durable, and no older state may be in use.
 */

import {
  emptyRadixArray,
  radixDelete,
  radixFilter,
  radixFirstDifference,
  radixForEach,
  radixGet,
  radixSet,
  radixVisitFrom,
  type RadixArray,
} from '../../collections/radix-array.js';
import { logIndex, NO_NODE, type GroupId, type LogIndex } from '../../machine/units.js';
import { FIRST_BLOCK } from '../../partition/mvcc/archived-revisions.js';
import { blockReference, type BlockReference } from '../../partition/mvcc/block-pages.js';
import { BLOCK_SLOTS, countSlots, type Slots } from '../../partition/mvcc/version-blocks.js';
import type { PartitionState } from '../../partition/partition.js';
import { cleanedRecord } from '../../wire/records/history-records.js';
import { isDamaged } from '../damage.js';
import type { GroupView, Turn } from '../turn.js';
import type { BackgroundWriter } from './state.js';
import { addWait, dropWait, gather, loadAll, waitOf } from './value-reading.js';
import { imagesOf, rewriteValue } from './value-writer.js';
import { changeValues, knownValues, presentValues, type Cleaning, type CleaningWait } from './values.js';

const NO_BLOCKS: RadixArray<Slots> = emptyRadixArray();

/**
 * Finds the blocks that have become due for cleaning between the group's last snapshot and this state. Called when the last chunk
 * of the state's checkpoint is written.
 */
export function planCleaning(
  own: BackgroundWriter,
  view: GroupView,
  { blocks, applied }: PartitionState,
): void {
  if (blocks === undefined) return;
  const before = view.raft.snapshot?.state.blocks?.live ?? NO_BLOCKS;
  let due = NO_BLOCKS;
  let block = radixFirstDifference(before, blocks.live, 0);
  for (; block !== undefined; block = radixFirstDifference(before, blocks.live, block + 1)) {
    const slots = radixGet(blocks.live, block);
    const had = radixGet(before, block);
    const count = had === undefined ? blocks.size : countSlots(had);
    if (slots !== undefined && Math.clz32(countSlots(slots) - 1) > Math.clz32(count - 1))
      due = radixSet(due, block, slots);
  }
  addDue(own, view, due, applied);
}

/** Plans the cleaning of every block with a dead version, for a compaction. */
export function planFullCleaning(own: BackgroundWriter, view: GroupView): void {
  const { blocks, applied } = view.partition;
  const due = radixFilter(blocks?.live ?? NO_BLOCKS, (slots) => countSlots(slots) < BLOCK_SLOTS);
  addDue(own, view, due, applied);
}

export function addDue(
  own: BackgroundWriter,
  { raft }: GroupView,
  more: RadixArray<Slots>,
  from: LogIndex,
): void {
  if (more.root === undefined) return;
  const known = knownValues(own, raft.group)?.cleaning;
  let due = more;
  radixForEach(known?.due ?? NO_BLOCKS, (slots, block) => void (due = radixSet(due, block, slots)));
  const latest = logIndex(Math.max(from, known?.from ?? 0));
  setCleaning(own, raft.group, { ...known, due, from: latest, write: raft.lastWrite });
}

/**
 * Called when this turn writes a snapshot of the group. Makes the cleaning wait until that write is durable.
 *
 * @returns the record indexes of the blocks that are due. The snapshot stores this list, so that the cleaning continues after a
 * crash.
 */
export function noteSnapshot(turn: Turn, own: BackgroundWriter, { raft }: GroupView): readonly LogIndex[] {
  const cleaning = knownValues(own, raft.group)?.cleaning;
  const indexes: LogIndex[] = [];
  if (cleaning === undefined) return indexes;
  setCleaning(own, raft.group, { ...cleaning, write: turn.write });
  const live = raft.snapshot?.state.blocks?.live ?? NO_BLOCKS;
  radixForEach(cleaning.due, (_, block) => {
    if (radixGet(live, block) !== undefined) indexes.push(logIndex(FIRST_BLOCK + block));
  });
  return indexes;
}

/** Cleans the blocks that have been read from the disk, and starts to read the next blocks. Called at the end of a group's turn. */
export function cleanBlocks(turn: Turn, own: BackgroundWriter, { raft }: GroupView): void {
  const { group, snapshot } = raft;
  const cleaning = knownValues(own, group)?.cleaning;
  if (cleaning === undefined || snapshot === undefined) return;
  const { wait: number, ...rest } = cleaning;
  const wait = number === undefined ? undefined : waitOf(own, number);
  if (wait !== undefined && wait.missing > 0) return;
  if (snapshot.index < cleaning.from || cleaning.write > turn.durableWrite) return;
  // Wait while a checkpoint is about to complete. Its list of due blocks would omit a block that is cleaned now, and could become
  // durable before the cleaned record does.
  if (own.writing.some((one) => one.group === group && one.next.in === 'end')) return;
  if (number !== undefined && wait !== undefined) dropWait(own, number);
  if (imagesOf(own, group).some((index) => index < snapshot.index)) return;

  const live = snapshot.state.blocks?.live ?? NO_BLOCKS;
  let { due } = cleaning;
  radixForEach(wait?.loaded ?? emptyRadixArray<Uint8Array>(), (bytes, index) => {
    const block = index - FIRST_BLOCK;
    const slots = radixGet(live, block);
    if (slots !== undefined && clean(turn, own, group, blockReference(block, slots), bytes))
      due = radixDelete(due, block);
  });

  const next: BlockReference[] = [];
  radixVisitFrom(due, 0, (_, block) => {
    const slots = radixGet(live, block);
    if (slots === undefined) due = radixDelete(due, block);
    else if (!isDamaged(turn, group, blockReference(block, slots))) next.push(blockReference(block, slots));
    return next.length < turn.limits.blocksCleanedAtOnce;
  });
  if (next.length === 0 && due.root !== undefined) return setCleaning(own, group, { ...rest, due });
  if (next.length === 0) return changeValues(own, group, (values) => void delete values.cleaning);
  const { loaded, missing } = gather(own, group, next);
  const reading: CleaningWait = {
    type: 'Sending',
    group,
    peer: NO_NODE,
    missing: missing.length,
    loaded,
    liveAt: snapshot.index,
  };
  const added = addWait(own, reading);
  loadAll(turn, own, added, group, missing);
  setCleaning(own, group, { ...rest, due, wait: added });
}

/**
 * Writes a block again without its dead versions.
 *
 * @returns false, and does nothing, while the old record is being read or written: the old bytes could then replace the new bytes
 * in memory.
 */
function clean(
  turn: Turn,
  own: BackgroundWriter,
  group: GroupId,
  reference: BlockReference,
  bytes: Uint8Array,
): boolean {
  const { index } = reference;
  const { loading, held } = presentValues(own, group);
  if (radixGet(loading, index) !== undefined || radixGet(held, index)?.type === 'Writing') return false;
  const cleaned = cleanedRecord(reference, bytes);
  if (cleaned !== bytes) rewriteValue(turn, own, group, index, cleaned);
  return true;
}

function setCleaning(own: BackgroundWriter, group: GroupId, cleaning: Cleaning): void {
  changeValues(own, group, (values) => void (values.cleaning = cleaning));
}
