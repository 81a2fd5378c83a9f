/**
 * The sequences actor: how the leader of a partition hands out the values of sequences.
 *
 * The log reserves values a block at a time. The leader that proposed the block hands them out from memory, in order, after it
 * has confirmed its leadership for the request. A new leader begins above all blocks, so no value is given twice, even if a block
 * is lost. The confirmation keeps a deposed leader from giving low values after high ones. A request with an idempotency key must
 * be replayable, so it is logged before it is answered.
 *
 * While a command for the next block is in flight, other requests wait until it is applied or the leadership ends. Within one
 * leadership every command is applied.
 */

import { emptyFifo, fifoPeek, fifoPop, fifoPush, fifoToArray, type Fifo } from '../../collections/fifo.js';
import {
  emptyOrderedMap,
  mapDelete,
  mapForEach,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../../collections/ordered-map.js';
import { present, unreachable } from '../../machine/assert.js';
import { logIndex, type LogIndex } from '../../machine/units.js';
import type { Execution } from '../../messages/execution.js';
import type { ToSequences } from '../../messages/to-sequences.js';
import type { Outcome, SequenceTake } from '../../operations/command.js';
import type { HandledFields } from '../../operations/handled-fields.js';
import {
  blockLeft,
  planReservation,
  takeFromBlock,
  type SequenceBlock,
} from '../../partition/sequence-block.js';
import {
  SequenceCode,
  type ReserveSequenceOperation,
  type SequenceAllocation,
  type SequenceRecord,
} from '../../operations/sequence-command.js';
import type { SequenceEntry } from '../../partition/sequence-entry.js';
import { keptAllocation } from '../../partition/allocation-rows.js';
import { answer, overloaded, tryAgain } from '../answer.js';
import { whyFull } from '../mailbox.js';
import { send, type GroupView, type Turn } from '../turn.js';
import { sequenceIn } from '../../partition/sequence-skip.js';

/**
 * The actor's state for a partition: the reserved blocks of values, by the name of the sequence. `blocks` is undefined while this
 * node does not lead.
 */
export interface Sequences {
  readonly group: GroupView;
  /** Sequences with nothing to remember have no entry. */
  blocks: OrderedMap<SequenceBlocks> | undefined;
}

/** A leader's state for one sequence. */
export interface SequenceBlocks {
  /** The values of the newest reserved block that are not handed out yet; undefined if it is used up. */
  readonly held: SequenceBlock | undefined;
  /** The index of the command in flight that reserves the next block; 0 for none. `ASKED` until consensus has answered. */
  readonly inFlight: LogIndex;
  /** The reservations that wait for the next block, oldest first; at most `maxWaitingReservations`. */
  readonly queue: Fifo<Execution>;
  readonly queued: number;
}

/** Stands for the index of a proposal until consensus has reported the real index. No log reaches it. */
const ASKED = logIndex(Number.MAX_SAFE_INTEGER);

export function receive(turn: Turn, own: Sequences, message: ToSequences): void {
  switch (message.type) {
    case 'LeadershipChanged':
      return leadershipChanged(turn, own, message.isLeading);
    case 'Reserve': {
      const { execution, confirmed } = message;
      const { operation } = execution;
      if (operation.type === 'ReserveSequence') reserve(turn, own, { execution, operation, confirmed });
      return;
    }
    case 'Proposed':
      return proposed(turn, own, message);
    case 'Applied':
      return applied(turn, own, message);
    default:
      return unreachable(message);
  }
}

/**
 * Drops the reserved blocks of values when the leadership changes. Waiting requests are told to retry, so that another leader may
 * execute them.
 */
function leadershipChanged(turn: Turn, own: Sequences, isLeading: boolean): void {
  const lost = own.blocks;
  own.blocks = isLeading ? emptyOrderedMap() : undefined;
  if (lost === undefined) return;
  const result = tryAgain(own.group, 'leadership was lost before the values were reserved');
  mapForEach(lost, (_name, { queue }) => {
    for (const execution of fifoToArray(queue)) answer(turn, execution, result);
  });
}

/** A request for values of a sequence. `confirmed` is true if this node's leadership was confirmed after the request arrived. */
interface Reservation {
  readonly execution: Execution;
  readonly operation: ReserveSequenceOperation;
  readonly confirmed: boolean;
}

/** Executes a reservation as far as that is possible now, or has it confirmed first that this node leads. */
function reserve(turn: Turn, own: Sequences, { execution, operation, confirmed }: Reservation): void {
  if (own.blocks === undefined) {
    return answer(turn, execution, tryAgain(own.group, 'this node does not lead the partition'));
  }
  const { name, count, idempotencyKey } = operation;
  const blocks = blocksOf(own, name);
  const entry = sequenceIn(own.group.partition, name);
  const isReplay = entry !== undefined && idempotencyKey !== undefined && isKnown(own, entry, idempotencyKey);
  const kept = idempotencyKey === undefined ? undefined : KEEPS_ROW;
  const taken = blocks.held === undefined || isReplay ? undefined : takeFromBlock(blocks.held, count);
  const planned =
    entry === undefined ? undefined : planReservation(entry.record, count, turn.options.sequenceBlockSize);
  // A request that goes through the log needs no confirmation: only a leader can append.
  const isForLog =
    blocks.inFlight === 0 &&
    entry !== undefined &&
    (taken === undefined ? planned !== undefined || isReplay : idempotencyKey !== undefined);
  if (!confirmed && !isForLog) return send(turn, { to: 'consensus', type: 'Confirm', execution });
  if (blocks.inFlight > 0) return waitInLine(turn, own, execution, operation, blocks);
  if (entry === undefined) return tell(turn, own, execution, SequenceCode.notFound, null, null);
  if (taken !== undefined) {
    const { allocation, rest } = taken;
    if (idempotencyKey === undefined) {
      setBlocks(turn, own, name, { ...blocks, held: rest });
      return tell(turn, own, execution, SequenceCode.success, entry.record, allocation);
    }
    const { start, revision } = allocation;
    const { incarnation, createdAt } = entry.record;
    const take: SequenceTake = { type: 'Part', start, revision, incarnation, createdAt, ...kept };
    setBlocks(turn, own, name, { ...blocks, inFlight: ASKED });
    return send(turn, { to: 'consensus', type: 'ProposeReservation', execution, take });
  }
  if (planned === undefined && !isReplay) {
    return tell(turn, own, execution, SequenceCode.maxValueExceeded, null, null);
  }
  // For a repeated idempotency key, ask for no whole block. If the key has been forgotten by the time the entry is applied, only
  // `count` values are reserved.
  const window = isReplay ? count : (planned ?? count);
  setBlocks(turn, own, name, { ...blocks, inFlight: ASKED });
  send(turn, {
    to: 'consensus',
    type: 'ProposeReservation',
    execution,
    take: { type: 'Block', window, ...kept },
  });
}

const KEEPS_ROW = { keepsRow: true } as const;

/** Whether the sequence has an allocation for this idempotency key. The log decides whether that has expired. */
function isKnown({ group }: Sequences, { record, keyed }: SequenceEntry, key: string): boolean {
  return (
    keyed.some((allocation) => allocation.key === key) ||
    keptAllocation(group.partition, record, key, 0) !== undefined
  );
}

/**
 * Handles the result of proposing a reservation. If `index` is undefined the proposal was refused: its client has been answered,
 * and no values were taken.
 */
function proposed(
  turn: Turn,
  own: Sequences,
  { execution: { operation }, take, index }: Extract<ToSequences, { readonly type: 'Proposed' }>,
): void {
  if (own.blocks === undefined || operation.type !== 'ReserveSequence') return;
  const { name, count } = operation;
  const blocks = blocksOf(own, name);
  if (blocks.inFlight !== ASKED) return;
  if (index !== undefined && take.type === 'Block') {
    setBlocks(turn, own, name, { ...blocks, inFlight: index });
    return;
  }
  const { held } = blocks;
  const rest = index === undefined || held === undefined ? held : takeFromBlock(held, count)?.rest;
  setBlocks(turn, own, name, { ...blocks, held: rest, inFlight: logIndex(0) });
  serveLine(turn, own, name);
}

function waitInLine(
  turn: Turn,
  own: Sequences,
  execution: Execution,
  { name }: ReserveSequenceOperation,
  blocks: SequenceBlocks,
): void {
  const full = whyFull(turn, 'sequences', blocks.queued);
  if (full !== undefined) return answer(turn, execution, overloaded(own.group, full));
  const queue = fifoPush(blocks.queue, execution);
  setBlocks(turn, own, name, { ...blocks, queue, queued: blocks.queued + 1 });
}

function tell(
  turn: Turn,
  own: Sequences,
  execution: Execution,
  code: SequenceCode,
  record: SequenceRecord | null,
  allocation: SequenceAllocation | null,
): void {
  const outcome: Outcome = { family: 'sequence', code, record, allocation };
  answer(turn, execution, { type: 'Executed', outcome, index: own.group.partition.applied });
}

/**
 * Updates the leader's block of values after a command on a sequence was applied. It keeps a new block only if it proposed the
 * block in its current term: an earlier leader may already have handed out values of an older block.
 */
function applied(
  turn: Turn,
  own: Sequences,
  { operation, before, after, index, isOwn, outcome }: Extract<ToSequences, { readonly type: 'Applied' }>,
): void {
  if (own.blocks === undefined || !('name' in operation)) return;
  const { name } = operation;
  const blocks = blocksOf(own, name);
  const old = mapGet(before.sequences, name);
  // Do not look up a deleted sequence: its name may now fall into another leaf, which may be on the disk.
  const entry = operation.type === 'DeleteSequence' ? undefined : mapGet(after.sequences, name);
  const landed = blocks.inFlight === index;
  const isSame = old?.record.revision === entry?.record.revision;
  if (isSame && !landed) return;
  const allocation = outcome.family === 'sequence' ? outcome.allocation : null;
  const held = isSame ? blocks.held : isOwn ? blockLeft(old, entry, allocation) : undefined;
  setBlocks(turn, own, name, { ...blocks, held, inFlight: landed ? logIndex(0) : blocks.inFlight });
  if (landed) serveLine(turn, own, name);
}

/** Serves waiting requests until a new block is needed, or none is left. They need no new confirmation. */
function serveLine(turn: Turn, own: Sequences, name: string): void {
  for (;;) {
    const blocks = blocksOf(own, name);
    const execution = fifoPeek(blocks.queue);
    if (execution === undefined || blocks.inFlight > 0) return;
    setBlocks(turn, own, name, { ...blocks, queue: fifoPop(blocks.queue), queued: blocks.queued - 1 });
    send(turn, { to: 'consensus', type: 'ResumeReservation', execution });
  }
}

const NO_BLOCKS: SequenceBlocks = { held: undefined, inFlight: logIndex(0), queue: emptyFifo(), queued: 0 };

function blocksOf({ blocks, group }: Sequences, name: string): SequenceBlocks {
  const known = present(blocks, () => `this node does not lead group ${group.raft.group}`);
  return mapGet(known, name) ?? NO_BLOCKS;
}

function setBlocks(turn: Turn, own: Sequences, name: string, changed: SequenceBlocks): void {
  const known = present(own.blocks, () => `this node does not lead group ${own.group.raft.group}`);
  const { held, inFlight, queued } = changed;
  const isEmpty = held === undefined && inFlight === 0 && queued === 0;
  const blocks = isEmpty ? mapDelete(known, name) : mapSet(known, name, changed);
  own.blocks =
    blocks.size > turn.limits.sequenceBlocks && blocks.size > known.size
      ? withoutOneBlock(blocks, name)
      : blocks;
}

/** Drops the block of the next sequence for which nobody waits. Its values are skipped, as under a new leader. */
function withoutOneBlock(blocks: OrderedMap<SequenceBlocks>, after: string): OrderedMap<SequenceBlocks> {
  let idle: string | undefined;
  const visit = (name: string, { inFlight, queued }: SequenceBlocks): boolean => {
    if (name !== after && inFlight === 0 && queued === 0) idle = name;
    return idle === undefined;
  };
  mapForEach(blocks, visit, after);
  if (idle === undefined) mapForEach(blocks, visit);
  return idle === undefined ? blocks : mapDelete(blocks, idle);
}

/** A new field must also hold for values that come from a block, without a log entry. */
export type Handled = HandledFields<
  ReserveSequenceOperation,
  { ReserveSequence: 'name' | 'count' | 'idempotencyKey' }
>;
