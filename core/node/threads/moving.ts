/**
 * How a group leaves one thread and arrives at another.
 *
 * Only the numbers that a thread assigns (to writes, reads and waits) must change. Reads are submitted again. Writes that are not
 * durable yet count as durable once the first write of the new thread is. That is right because the node has one log, and its
 * writes become durable in order.
 */

import { addDeadline } from '../../collections/deadlines.js';
import { emptyFifo, fifoFrom, fifoToArray } from '../../collections/fifo.js';
import { added, EMPTY_LIST } from '../../collections/list.js';
import { radixDelete, radixForEach, radixSet } from '../../collections/radix-array.js';
import { withFields } from '../../collections/with-fields.js';
import { forgetGroup as forgetRecords } from '../../actors/background-writer/background-writer.js';
import { putHardState } from '../../actors/background-writer/journal.js';
import { openRecords } from '../../actors/background-writer/state.js';
import { addWait, load } from '../../actors/background-writer/value-reading.js';
import { changeValues, openStore } from '../../actors/background-writer/values.js';
import { forgetReads } from '../../actors/consensus/consensus.js';
import { openGroup, pageWaitsOf } from '../../actors/consensus/state.js';
import { NO_HOSTING } from '../../actors/hosting/state.js';
import { store } from '../../actors/outbox.js';
import { send } from '../../actors/turn.js';
import { logIndex, writeNumber, type GroupId, type WriteNumber } from '../../machine/units.js';
import type { NodeState } from '../state.js';
import type { NodeTurn } from '../turn.js';
import { MAIN_THREAD } from '../../messages/thread-post.js';
import { groupTransferOf, type PackedValues, type GroupTransfer } from './parcel.js';

/**
 * Removes a group from this thread's actors at the end of a turn, and returns everything that the next thread needs. The caller
 * removes it from `groups`.
 */
export function pack(turn: NodeTurn, groups: NodeState['groups'], id: GroupId): GroupTransfer {
  const { consensus, writer, hosting, durableWrite } = turn;
  const { writing, sending, receiving, values } = writer;
  const { reads } = consensus;
  const source = { groups, durableWrite, reads, writing, sending, receiving, values, hosting: hosting.state };
  const transfer = groupTransferOf(source, id);
  consensus.keyBytes -= transfer.group.keyBytes;
  forgetReads(consensus, id, transfer.group);
  forgetRecords(turn, writer, id);
  if (turn.shared !== undefined && hosting.state !== undefined)
    hosting.state = { ...hosting.state, replicas: radixDelete(hosting.state.replicas, id) };
  return transfer;
}

/**
 * Translates a write number of the old thread: 0 if that write was already durable, and otherwise `first`, the new thread's first
 * write.
 */
function renumbered({ durableWrite }: GroupTransfer, old: WriteNumber, first: WriteNumber): WriteNumber {
  return old > durableWrite ? first : writeNumber(0);
}

/** Adds a group that arrives from another thread to the state. `unpack` must follow in the next turn, before anything else. */
export function withArrived(state: NodeState, transfer: GroupTransfer): NodeState {
  const { group, replica } = transfer;
  const { raft: old, alarmAt, keyBytes } = group;
  const first = writeNumber(state.lastWrite + 1);
  const raft = withFields(old, {
    durable: withFields(old.durable, { write: writeNumber(0) }),
    unsynced: fifoFrom(fifoToArray(old.unsynced).map((one) => withFields(one, { write: first }))),
    lastWrite: renumbered(transfer, old.lastWrite, first),
    lastHardWrite: renumbered(transfer, old.lastHardWrite, first),
    readRounds: fifoFrom(fifoToArray(old.readRounds).map((one) => withFields(one, { tokens: EMPTY_LIST }))),
    earlyReads: EMPTY_LIST,
    followerReads: withFields(old.followerReads, { asked: emptyFifo<never>(), awaited: EMPTY_LIST }),
  });
  const next = withFields(state, {
    groups: radixSet(state.groups, raft.group, withFields(group, { raft })),
    groupAlarms:
      alarmAt === undefined ? state.groupAlarms : addDeadline(state.groupAlarms, alarmAt, raft.group),
    keyBytes: state.keyBytes + keyBytes,
    openReads: state.openReads + pageWaitsOf(group),
  });
  // Only a worker needs a copy of the replica's record. The main thread already has the records of all replicas.
  if (replica === undefined || state.threads?.own === MAIN_THREAD) return next;
  const { replicas } = state.hosting ?? NO_HOSTING;
  return { ...next, hosting: { ...NO_HOSTING, replicas: radixSet(replicas, raft.group, replica) } };
}

/** Completes the arrival of a group from another thread: restores its values, its unfinished snapshots and its waiting reads. */
export function unpack(turn: NodeTurn, transfer: GroupTransfer): void {
  const { writer } = turn;
  const { group, term, vote } = transfer.group.raft;
  // The turn must write something, because the group's pending writes count as durable only with this turn's write. Writing term
  // and vote again changes no record.
  store(turn, putHardState(group, { term, vote }));
  openRecords(writer, group).writes = true;
  openGroup(turn, turn.consensus, group);
  const numbers = transfer.values === undefined ? undefined : unpackValues(turn, transfer, transfer.values);
  for (const one of transfer.writing) writer.writing = [...writer.writing, { ...one, write: turn.write }];
  for (const { wait: old, ...one } of transfer.sending) {
    const wait = old === undefined ? undefined : numbers?.get(old);
    writer.sending = [...writer.sending, wait === undefined ? one : { ...one, wait }];
  }
  writer.receiving = [...writer.receiving, ...transfer.receiving];
  for (const execution of transfer.reads) send(turn, { to: 'consensus', type: 'Submit', execution });
}

/**
 * Restores a moved group's separated values, and restarts its disk reads. Returns the new number of each `ValueWait`, by its old
 * number.
 */
function unpackValues(
  turn: NodeTurn,
  transfer: GroupTransfer,
  packed: PackedValues,
): ReadonlyMap<number, number> {
  const { writer } = turn;
  const { group } = transfer.group.raft;
  const { generation, held, unwritten, superseded, appliedBytes, freedBytes, cleaning } = packed;
  const all = openStore(writer);
  radixForEach(held, ({ type, bytes }, index) => {
    all.heldBytes += bytes.length;
    if (type === 'Unwritten') all.unwrittenBytes += bytes.length;
    else writer.valuesWritten = added(writer.valuesWritten, { group, generation, index: logIndex(index) });
  });
  const readableFrom = renumbered(transfer, packed.readableFrom, turn.write);
  changeValues(writer, group, (values) => {
    Object.assign(values, { generation, readableFrom, held, unwritten, superseded, appliedBytes });
    if (freedBytes !== undefined) values.freedBytes = freedBytes;
  });
  const numbers = new Map<number, number>();
  for (const { number, wait } of packed.waits) {
    numbers.set(number, addWait(writer, wait));
    if (wait.type !== 'Read') continue;
    all.waitingReads += 1;
    all.reservedBytes = (all.reservedBytes ?? 0) + (wait.reservedBytes ?? 0);
  }
  for (const { reference, waits } of packed.loads) {
    for (const old of waits) {
      const wait = numbers.get(old);
      if (wait !== undefined) load(turn, writer, wait, group, reference);
    }
  }
  if (cleaning === undefined) return numbers;
  const { due, from } = cleaning;
  const write = renumbered(transfer, cleaning.write, turn.write);
  const wait = numbers.get(cleaning.wait ?? -1);
  changeValues(writer, group, (values) => {
    values.cleaning = wait === undefined ? { due, from, write } : { due, from, write, wait };
  });
  return numbers;
}
