/**
 * The background writer: stores the data of a node's groups on disk. Raft decides what must be durable.
 *
 * It writes the log (`journal.ts`), takes checkpoints (`checkpoint.ts`), sends and receives snapshots, and keeps separated values
 * in memory or on the disk. Only reads of values that are not in memory wait for it.
 */

import { fifoFrom, fifoToArray } from '../../collections/fifo.js';
import { radixDelete, radixForEach } from '../../collections/radix-array.js';
import { present, unreachable } from '../../machine/assert.js';
import { COLD_PREFIX } from '../../machine/machine.js';
import { logIndex, type GroupId, type LogIndex } from '../../machine/units.js';
import type { Stored } from '../../messages/disk.js';
import { COPY_TERM } from '../../messages/repair.js';
import type { ToBackgroundWriter } from '../../messages/to-background-writer.js';
import type { PartitionState } from '../../partition/partition.js';
import type { RaftWrite } from '../../raft/durability.js';
import type { Outgoing } from '../../raft/turn.js';
import { isStateLost } from '../damage.js';
import { store } from '../outbox.js';
import { send, type GroupView, type Turn } from '../turn.js';
import { groupView, hasGroup } from '../views.js';
import { noteSnapshot, planFullCleaning } from './block-cleaning.js';
import { checkpointIfDue, checkpointNow, chunksDurable } from './checkpoint.js';
import { CHECKPOINT_NOW } from '../../partition/dead/erase.js';
import { putHardState, recordWrite } from './journal.js';
import { recordAsked, supplyRead, takeProbe } from './repair-source.js';
import { readFailed, recordAnswered, recordChecked, recordReported } from './repair.js';
import { chunkReceived } from './snapshot-receiving.js';
import {
  endTransfers,
  sendCopy,
  snapshotAnswered,
  snapshotConfirmed,
  valuesLoaded,
} from './snapshot-sending.js';
import { openRecords, setSnapshotRecords, snapshotRecords, type BackgroundWriter } from './state.js';
import { dropWait, loadPages, refuseReads, show, valueRead } from './value-reading.js';
import { generationOf, indexInKey, generationKey } from './value-records.js';
import {
  applied,
  dropSuperseded,
  stillSuperseded,
  supersede,
  valuesDurable,
  valuesReplaced,
  writePages,
} from './value-writer.js';
import { changeValues, knownValues, noteFreed, openStore } from './values.js';

export function receive(turn: Turn, own: BackgroundWriter, message: ToBackgroundWriter): void {
  switch (message.type) {
    case 'Show':
      return show(turn, own, message);
    case 'Applied':
      return applied(turn, own, message);
    case 'LoadPages':
      return loadPages(turn, own, message.group, message.pages);
    case 'WritePages':
      return writePages(turn, own, message.group, message.pages);
    case 'DropPages':
      for (const page of message.pages) supersede(turn, own, message.group, message.index, page);
      return;
    case 'SnapshotInstalled':
      return snapshotInstalled(turn, own, message.group, message.state);
    case 'Checkpoint':
      return checkpointIfDue(turn, own, message.group, message.hasChanged, message.freedBytes);
    case 'CheckpointNow':
      noteFreed(own, message.group, CHECKPOINT_NOW);
      planFullCleaning(own, groupView(turn, message.group));
      return send(turn, { to: 'consensus', type: 'CheckTransfer', group: message.group });
    case 'ChunkReceived':
      return chunkReceived(turn, own, message.from, message.chunk, message.after);
    case 'SnapshotAnswered':
      return snapshotAnswered(turn, own, message.from, message.answer);
    case 'SnapshotConfirmed':
      return snapshotConfirmed(turn, own, message.from, message.answer);
    case 'ReadCompleted':
      return readCompleted(turn, own, message.read, message.value);
    case 'DamageReported':
      return damageReported(turn, own, groupView(turn, message.group), message.key);
    case 'RepairReceived':
      if (!hasGroup(turn, message.group)) return;
      return message.message.type === 'RecordAsk'
        ? recordAsked(turn, own, message.from, message.message)
        : recordAnswered(turn, own, message.from, message.message);
    case 'SendCopy':
      return sendCopy(turn, own, groupView(turn, message.group), message.peer);
    case 'WriteCompleted':
      valuesDurable(own, turn.durableBackground);
      return chunksDurable(turn, own);
    default:
      return unreachable(message);
  }
}

function readCompleted(turn: Turn, own: BackgroundWriter, read: number, value: Stored | undefined): void {
  const probe = takeProbe(own, read);
  if (probe?.isCancelled === true) return;
  if (probe?.supply !== undefined) return supplyRead(turn, own, probe.supply, value);
  if (probe !== undefined) return recordChecked(turn, own, probe.group, probe.index, value);
  const result = valueRead(turn, own, read, value);
  if ('reference' in result) {
    const { group, reference, waits } = result;
    readFailed(turn, own, group, reference);
    // The peers may have removed the record, so it may never be repaired. End the transfers of an outdated snapshot that wait for
    // it: a new transfer sends a newer snapshot.
    const taken = groupView(turn, group).raft.snapshot?.index ?? 0;
    endTransfers(own, ({ wait = -1, snapshot }) => waits.includes(wait) && snapshot.index < taken);
  } else for (const wait of result) valuesLoaded(turn, own, wait);
}

/**
 * Handles a stored record that the host has found damaged. Term and vote are written again, the commit index is dropped, and a
 * separated value in use is repaired. Any other record is made obsolete by a checkpoint, which replaces the snapshot and the log,
 * and removes the values of other generations.
 */
function damageReported(turn: Turn, own: BackgroundWriter, { raft }: GroupView, key: string): void {
  const { group, term, vote } = raft;
  if (key.endsWith('/hard')) return store(turn, putHardState(group, { term, vote }));
  // The commit record is only a hint, and the next commit writes it again.
  if (key.endsWith('/commit')) return store(turn, { type: 'Drop', key });
  if (isStateLost(raft)) return;
  const index = indexInKey(key);
  if (key.startsWith(COLD_PREFIX)) changeValues(own, group, () => undefined);
  const isOwn = key.startsWith(generationKey(group, knownValues(own, group)?.generation ?? 0));
  if (isOwn && Number.isSafeInteger(index) && index > 0) recordReported(turn, own, group, logIndex(index));
  else if (!own.receiving.some((one) => one.group === group)) checkpointNow(turn, own, group);
}

function snapshotInstalled(turn: Turn, own: BackgroundWriter, group: GroupId, state: PartitionState): void {
  // End the transfers of copies of this replica's state: the values that they need are dropped with the old state.
  endTransfers(own, (one) => one.group === group && one.term === COPY_TERM);
  // Before a restart the node may have written pages or blocks that no checkpoint names. Register the group as having values, so
  // that these records are removed with their generation.
  if ((state.paged ?? state.blocks) !== undefined) changeValues(own, group, () => undefined);
  if (knownValues(own, group) === undefined) return;
  const snapshot = present(
    snapshotRecords(openRecords(own, group), state),
    () => `group ${group} installs a snapshot that is not on the disk`,
  );
  const generation = generationOf(snapshot.number);
  setSnapshotRecords(own, group, state, { ...snapshot, generation });
  valuesReplaced(own, group, generation, turn.write);
  refuseReads(turn, own, group);
}

/**
 * Forgets the unfinished snapshots and the separated values of a group that is purged or moves to another thread. Reads that
 * waited for values are dropped; after a purge, their gateways repeat them.
 */
export function forgetGroup(turn: Turn, own: BackgroundWriter, group: GroupId): void {
  const isOther = (one: { readonly group: GroupId }): boolean => one.group !== group;
  own.writing = own.writing.filter(isOther);
  own.sending = own.sending.filter(isOther);
  own.receiving = own.receiving.filter(isOther);
  own.valuesWritten = own.valuesWritten.filter(isOther);
  if (knownValues(own, group) === undefined) return;
  valuesReplaced(own, group, 0, turn.write);
  const values = openStore(own);
  radixForEach(values.waits, (wait, number) => {
    if (!isOther(wait)) dropWait(own, number);
  });
  values.writing = fifoFrom(
    fifoToArray(values.writing).map(({ write, places }) => ({ write, places: places.filter(isOther) })),
  );
  values.groups = radixDelete(values.groups, group);
}

/** Adds Raft's durable state to this turn's write. Called for each changed group at the end of the turn. */
export function writeGroup(
  turn: Turn,
  own: BackgroundWriter,
  view: GroupView,
  write: RaftWrite<PartitionState>,
  outgoing: readonly Outgoing<PartitionState>[],
): void {
  const { group } = view.raft;
  dropSuperseded(turn, own, view, outgoing);
  const superseded: readonly LogIndex[] =
    write.snapshot === undefined ? [] : [...stillSuperseded(own, view), ...noteSnapshot(turn, own, view)];
  const records = openRecords(own, group);
  const snapshot = write.snapshot === undefined ? undefined : snapshotRecords(records, write.snapshot.state);
  const written = snapshot && {
    ...snapshot,
    superseded,
    ...(view.comparison?.isCopy === true && { isCopy: true as const }),
  };
  const underWay = own.receiving.find((receiving) => receiving.group === group)?.number;
  const { journal, changes } = recordWrite(records.journal, write, written, underWay);
  records.journal = journal;
  for (const change of changes) store(turn, change);
}
