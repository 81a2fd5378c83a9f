/**
 * Joined writes: several independent writes of one partition as one request, one log entry and one retry record.
 *
 * They are executed in their order, and each has its own outcome. A write that cannot be executed now is put off, and the others take
 * effect. The command always goes through the log, so all its copies get the same answers. Therefore a write that was put off can
 * safely be sent again on its own.
 *
 * The writes of one command are all about locks, or all about keys, because different actors know the leases of each.
 */

import { EMPTY_LIST } from '../collections/list.js';
import type { GroupId } from '../machine/units.js';
import { KeyValueCode, type Operation } from './command.js';
import { refusal } from './operation.js';
import type {
  CommitAtOnceOperation,
  JoinableOperation,
  JoinedAnswer,
  JoinedWrite,
  TransactionId,
} from './transaction-command.js';

export type JoinedOperation = CommitAtOnceOperation & { readonly joined: readonly JoinedWrite[] };

/** No transaction has this id. */
const JOINED = 'joined' as TransactionId;

export function joinWrites(group: GroupId, joined: readonly JoinedWrite[]): JoinedOperation {
  return { type: 'CommitAtOnce', group, transaction: JOINED, writes: EMPTY_LIST, reads: EMPTY_LIST, joined };
}

export function isJoined(operation: Operation): operation is JoinedOperation {
  return operation.type === 'CommitAtOnce' && operation.joined !== undefined;
}

/** Whether an operation is of a kind that can be joined. */
export function isJoinable(operation: Operation): operation is JoinableOperation {
  switch (operation.type) {
    case 'Set':
    case 'Extend':
    case 'AcquireLock':
    case 'ExtendLock':
    case 'ReleaseLock':
    case 'Prepare':
    case 'Settle':
      return operation.ephemeral !== true;
    case 'Finish':
      return true;
    case 'Delete':
      return operation.ephemeral !== true && operation.erases !== true;
    case 'CommitAtOnce':
      return operation.ephemeral !== true && operation.joined === undefined;
    default:
      return false;
  }
}

export function isUnrecorded(operation: Operation): boolean {
  return operation.type === 'CommitAtOnce' && operation.unrecorded === true;
}

/** The operations that a command has for its partition: the joined ones, or its only one. */
export function operationsIn(operation: Operation): readonly Operation[] {
  if (!isJoined(operation)) return [operation];
  const operations: Operation[] = [];
  for (const write of operation.joined) if (write.operation !== undefined) operations.push(write.operation);
  return operations;
}

/** The command without the writes that are put off. They keep their places. */
export function withoutPutOff(
  whole: JoinedOperation,
  isPutOff: (operation: JoinableOperation) => boolean,
): JoinedOperation {
  const joined = whole.joined.map((write) =>
    write.operation !== undefined && isPutOff(write.operation) ? {} : write,
  );
  return joinWrites(whole.group, joined);
}

export const PUT_OFF: JoinedAnswer = { outcome: refusal(KeyValueCode.mustRetry) };

export function wasPutOff({ outcome }: JoinedAnswer): boolean {
  return outcome.code === KeyValueCode.mustRetry;
}
