/**
 * Sequences, their blocks, and allocations that can be replayed.
 *
 * The record's `currentValue` is the highest value of any block. A command raises it by a whole block and gives its
 * caller the first values; the leader that proposed the command may allocate the others (`sequence-block.ts`). Every
 * change of the record adds 1 to its revision. Recording an allocation under an idempotency key does not change the
 * record.
 */

import { compareTimestamps, type Timestamp } from '../clock/hybrid-clock.js';
import { mapDelete, mapSet } from '../collections/ordered-map.js';
import type { LogIndex } from '../machine/units.js';
import type { SequenceTake } from '../operations/command.js';
import type { HandledFields } from '../operations/handled-fields.js';
import type { Stamped } from '../operations/log-entry.js';
import { allocationRow, keptAllocation } from './allocation-rows.js';
import { nextStamp, type Answer, type Change, type Contents } from './contents.js';
import { withRetention } from './contents.js';
import {
  KEYED_ALLOCATION_MS,
  MAX_KEYED_ALLOCATIONS,
  planReservation,
  runFrom,
  valueAfter,
} from './sequence-block.js';
import {
  SequenceCode,
  type CreateSequenceOperation,
  type GetSequenceOperation,
  type ReserveSequenceOperation,
  type SequenceAllocation,
  type SequenceOperation,
  type SequenceOutcome,
  type SequenceRecord,
  type SequenceWrite,
  type UpdateSequenceOperation,
} from '../operations/sequence-command.js';
import type { KeyedAllocation, SequenceEntry } from './sequence-entry.js';
import { sequenceIn } from './sequence-skip.js';

export function writeSequence(
  contents: Contents,
  _index: LogIndex,
  command: Stamped,
  operation: SequenceWrite,
): Change {
  const current = sequenceIn(contents, operation.name);
  if (operation.type === 'CreateSequence') {
    if (current !== undefined) {
      return { contents, outcome: outcomeOf(SequenceCode.alreadyExists, current.record) };
    }
    return create(contents, command, operation);
  }
  if (current === undefined) return { contents, outcome: outcomeOf(SequenceCode.notFound) };
  switch (operation.type) {
    case 'UpdateSequence':
      return update(contents, command, operation, current);
    case 'ReserveSequence':
      return reserve(contents, command, operation, current);
    case 'DeleteSequence':
      return {
        contents: {
          ...contents,
          sequences: mapDelete(contents.sequences, operation.name),
          lastModified: nextStamp(contents, command.stampedAt),
        },
        outcome: outcomeOf(SequenceCode.success),
      };
  }
}

export function readSequence(contents: Contents, { name }: GetSequenceOperation): Answer {
  const current = sequenceIn(contents, name);
  if (current === undefined) return { outcome: outcomeOf(SequenceCode.notFound) };
  return { outcome: outcomeOf(SequenceCode.success, current.record) };
}

function create(contents: Contents, command: Stamped, operation: CreateSequenceOperation): Change {
  const { name, initialValue, increment, maxValue = null, blockSize = null } = operation;
  const createdAt = nextStamp(contents, command.stampedAt);
  const record: SequenceRecord = {
    name,
    currentValue: initialValue,
    initialValue,
    increment,
    maxValue,
    revision: 0,
    blockSize,
    incarnation: 0,
    createdAt,
    updatedAt: createdAt,
  };
  // The leader's clock may be behind the start of a restored cluster, and a new sequence skips nothing.
  const { startedMs = 0 } = contents.parameters ?? {};
  const entry = { record, keyed: [], ...(startedMs > createdAt.wall && { skippedUntilMs: startedMs }) };
  return withEntry(contents, entry, createdAt, outcomeOf(SequenceCode.success, record));
}

/** Changes the settings or the current value of a sequence. Keeps the allocations that are remembered by idempotency key. */
function update(
  contents: Contents,
  command: Stamped,
  operation: UpdateSequenceOperation,
  current: SequenceEntry,
): Change {
  const { record } = current;
  const { currentValue, increment, initialValue, maxValue, blockSize } = operation;
  const updatedAt = nextStamp(contents, command.stampedAt);
  const next: SequenceRecord = {
    ...record,
    currentValue: currentValue ?? record.currentValue,
    increment: increment ?? record.increment,
    initialValue: initialValue ?? record.initialValue,
    maxValue: maxValue === undefined ? record.maxValue : maxValue,
    blockSize: blockSize === undefined ? record.blockSize : blockSize,
    revision: record.revision + 1,
    incarnation: record.incarnation + 1,
    updatedAt,
  };
  if (next.maxValue !== null && next.maxValue < next.initialValue) {
    const reason = `maxValue would be ${next.maxValue}, below initialValue, ${next.initialValue}`;
    return { contents, outcome: outcomeOf(SequenceCode.invalidInput), reason };
  }
  return withEntry(contents, { ...current, record: next }, updatedAt, outcomeOf(SequenceCode.success, next));
}

function reserve(
  contents: Contents,
  { stampedAt, take }: Stamped,
  operation: ReserveSequenceOperation,
  current: SequenceEntry,
): Change {
  const { count, idempotencyKey } = operation;
  const at = nextStamp(contents, stampedAt);
  const keyed = current.keyed.filter((each) => at.wall - each.at.wall <= KEYED_ALLOCATION_MS);
  if (idempotencyKey !== undefined) {
    const earlier =
      keyed.find(({ key }) => key === idempotencyKey)?.allocation ??
      keptAllocation(contents, current.record, idempotencyKey, at.wall);
    if (earlier !== undefined) return replay(contents, count, idempotencyKey, earlier, current.record);
  }

  const part = partOf(current.record, take, count);
  const taken = part ?? takeBlock(current.record, take, count, at);
  if (taken === undefined) return { contents, outcome: outcomeOf(SequenceCode.maxValueExceeded) };
  const { record, allocation } = taken;
  const outcome = { ...outcomeOf(SequenceCode.success, record), allocation };
  if (idempotencyKey === undefined || take?.keepsRow !== true)
    return withEntry(
      contents,
      { ...current, record, keyed: withKeyed(keyed, idempotencyKey, allocation, at) },
      at,
      outcome,
    );
  const rows = [allocationRow(record, idempotencyKey, allocation, at.wall)];
  return { ...withEntry(contents, { ...current, record, keyed }, at, outcome), rows };
}

function replay(
  contents: Contents,
  count: number,
  key: string,
  allocation: SequenceAllocation,
  record: SequenceRecord,
): Change {
  if (allocation.count === count) {
    return { contents, outcome: { ...outcomeOf(SequenceCode.success, record), allocation } };
  }
  const reason = `the idempotency key "${key}" was used for ${allocation.count} values, not for ${count}`;
  return { contents, outcome: outcomeOf(SequenceCode.invalidInput), reason };
}

interface Taken {
  readonly record: SequenceRecord;
  readonly allocation: SequenceAllocation;
}

/**
 * The values that the leader chose from its reserved block (a `take` of type `Part`). Undefined if it chose none, or if the
 * sequence's record has changed since that block was reserved.
 */
function partOf(record: SequenceRecord, take: SequenceTake | undefined, count: number): Taken | undefined {
  if (take?.type !== 'Part') return undefined;
  const { start, revision, incarnation, createdAt } = take;
  const { increment, currentValue } = record;
  if (revision !== record.revision || incarnation !== record.incarnation) return undefined;
  if (compareTimestamps(createdAt, record.createdAt) !== 0) return undefined;
  if (valueAfter(start, increment, count - 1) > currentValue) return undefined;
  return { record, allocation: runFrom(start, increment, count, revision) };
}

function takeBlock(
  record: SequenceRecord,
  take: SequenceTake | undefined,
  count: number,
  updatedAt: Timestamp,
): Taken | undefined {
  const wanted = take?.type === 'Block' ? take.window : count;
  // The leader's plan is used, even if the record's block size has changed since.
  const window = planReservation({ ...record, blockSize: null }, count, wanted);
  if (window === undefined) return undefined;
  const { currentValue, increment } = record;
  const revision = record.revision + 1;
  return {
    record: { ...record, currentValue: valueAfter(currentValue, increment, window), revision, updatedAt },
    allocation: runFrom(currentValue + increment, increment, count, revision),
  };
}

function withKeyed(
  keyed: readonly KeyedAllocation[],
  key: string | undefined,
  allocation: SequenceAllocation,
  at: Timestamp,
): readonly KeyedAllocation[] {
  return key === undefined ? keyed : [...keyed, { key, allocation, at }].slice(-MAX_KEYED_ALLOCATIONS);
}

function withEntry(
  contents: Contents,
  entry: SequenceEntry,
  lastModified: Timestamp,
  outcome: SequenceOutcome,
): Change {
  const { keys, locks, transactions } = contents;
  const sequences = mapSet(contents.sequences, entry.record.name, entry);
  const next = { keys, locks, sequences, transactions, lastModified };
  return { contents: withRetention(next, contents), outcome };
}

function outcomeOf(code: SequenceCode, record: SequenceRecord | null = null): SequenceOutcome {
  return { family: 'sequence', code, record, allocation: null };
}

/** A new field takes effect here. */
export type Handled = HandledFields<
  SequenceOperation,
  {
    CreateSequence: 'name' | 'initialValue' | 'increment' | 'maxValue' | 'blockSize';
    UpdateSequence: 'name' | 'currentValue' | 'increment' | 'initialValue' | 'maxValue' | 'blockSize';
    ReserveSequence: 'name' | 'count' | 'idempotencyKey';
    DeleteSequence: 'name';
    GetSequence: 'name';
  }
>;
