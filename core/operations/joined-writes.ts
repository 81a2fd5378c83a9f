/**
 * Joined writes: several independent writes of one partition as one request, one log entry and one retry record.
 *
 * They are executed in their order, and each has its own outcome. A write that cannot be executed now is postponed ("put off"),
 * and the others take effect. The command always goes through the log, so all its copies get the same answers. Therefore a
 * postponed write can safely be sent again on its own.
 *
 * The writes of one command are all about locks, or all about keys, because different actors know the leases of each.
 */

import { KeyValueCode, type Batch, type Named, type Operation, type Outcome } from './command.js';
import type { HandledFields } from './handled-fields.js';
import type { KeyValueWrite } from './key-value-command.js';
import type { LockWrite } from './lock-command.js';
import { refusal } from './operation.js';
import type { JoinableOperation, JoinedAnswer } from './transaction-command.js';

/** Whether an operation may share a log entry with other writes, in a batch. */
export function isJoinable(operation: Operation): operation is JoinableOperation {
  switch (operation.type) {
    case 'Set':
    case 'Extend':
    case 'ExtendLock':
    case 'ReleaseLock':
    case 'Prepare':
    case 'Settle':
    case 'CommitAtOnce':
      return operation.ephemeral !== true;
    case 'AcquireLock':
      return operation.ephemeral !== true && !operation.waitMs && operation.givesUp !== true;
    case 'Finish':
      return true;
    case 'Delete':
      return operation.ephemeral !== true && operation.erases !== true;
    default:
      return false;
  }
}

export function isUnrecorded(operation: Operation): boolean {
  return operation.type === 'CommitAtOnce' && operation.unrecorded === true;
}

/** The operations of a batch, without the writes that the leader has postponed. */
export function operationsIn(named: readonly Named[]): readonly Operation[] {
  return named.flatMap(({ operation }) => operation ?? []);
}

/**
 * The batch with each write as the leader proposes it.
 *
 * @param proposed returns undefined to postpone a write. An empty placeholder then keeps the positions of the others.
 */
export function asProposed(batch: Batch, proposed: (operation: Operation) => Operation | undefined): Batch {
  const operations = batch.operations.map((write): Named => {
    const operation = write.operation && proposed(write.operation);
    if (operation === write.operation) return write;
    return operation === undefined ? {} : { ...write, operation };
  });
  return { type: 'Batch', group: batch.group, operations };
}

/** The answer to each write of a batch; undefined for any other outcome, and if the batch was not executed. */
export function answersIn(outcome: Outcome): readonly JoinedAnswer[] | undefined {
  return outcome.family === 'transaction' ? outcome.joined : undefined;
}

export const PUT_OFF: JoinedAnswer = { outcome: refusal(KeyValueCode.mustRetry) };

export function wasPutOff({ outcome }: JoinedAnswer): boolean {
  return outcome.code === KeyValueCode.mustRetry;
}

/** A new field may keep a write out of a batch, as `erases` does. A large one counts in `actors/joinable.ts`. */
export type Handled = HandledFields<
  KeyValueWrite | LockWrite,
  {
    Set: 'key' | 'value' | 'flags' | 'compareValue' | 'compareRevision' | 'expiresMs' | 'ephemeral';
    Delete: 'key' | 'conditions' | 'erases' | 'belowRevision' | 'ephemeral';
    Extend: 'key' | 'expiresMs' | 'conditions' | 'ephemeral';
    AcquireLock:
      'resource' | 'owner' | 'expiresMs' | 'claim' | 'waitMs' | 'waitedMs' | 'givesUp' | 'ephemeral';
    ExtendLock: 'resource' | 'owner' | 'expiresMs' | 'claim' | 'serial' | 'ephemeral';
    ReleaseLock: 'resource' | 'owner' | 'claim' | 'ephemeral';
  }
>;
