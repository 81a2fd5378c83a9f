/** Classifies operations, to decide which actor executes them and how. */

import type { LeaseOwner } from '../messages/to-consensus.js';
import type { Named, Operation, SpecialReadMode, Work } from '../operations/command.js';
import type { TransactionLockOperation, TransactionWrite } from '../operations/transaction-command.js';
import { SetFlag } from '../operations/key-value-command.js';
import { factsOf } from '../operations/operation-table.js';

/** The actor that executes an operation on the leader. Reservations go to the sequences actor instead. */
export function actorFor(operation: Operation | undefined): LeaseOwner {
  return operation !== undefined && 'resource' in operation ? 'locks' : 'key-values';
}

/** Like `actorFor`, for several operations. Either all of them are about locks, or none is. */
export function actorForAll(named: readonly Named[]): LeaseOwner {
  return actorFor(named.find(isKept)?.operation);
}

function isKept({ operation }: Named): boolean {
  return operation !== undefined;
}

/** Only the leader has ephemeral keys and locks. */
export function isEphemeral(operation: Work): boolean {
  return 'ephemeral' in operation && operation.ephemeral === true;
}

export function isTransactionLocking(operation: Work): operation is TransactionLockOperation {
  return operation.type === 'AcquireTransactionLocks' || operation.type === 'ReleaseTransactionLocks';
}

export function isTransactionWrite(operation: Operation): operation is TransactionWrite {
  const { family, effect } = factsOf(operation);
  return family === 'transaction' && effect === 'write';
}

export function mayExtend(operation: Work): boolean {
  if (operation.type === 'Batch')
    return operation.operations.some((write) => write.operation && mayExtend(write.operation));
  if (operation.type === 'CommitAtOnce') return operation.writes.some(({ type }) => type === 'Extend');
  return operation.type === 'Extend' || operation.type === 'Settle';
}

/** Whether applying the operation may replace a version of a key without keeping it in the key's history. */
export function mayReplace(operation: Work): boolean {
  switch (operation.type) {
    case 'Batch':
      return operation.operations.some((write) => write.operation && mayReplace(write.operation));
    case 'Set':
      return (operation.flags & SetFlag.noRevision) !== 0;
    case 'CommitAtOnce':
      return operation.writes.some((write) => write.type === 'Set' && write.noRevision === true);
    default:
      return operation.type === 'Settle';
  }
}

/**
 * The read mode of an operation (`lease`, `follower` or `stale`); undefined for a default linearizable read, and for a write. An
 * ephemeral key is only on the leader, so only `lease` applies to it.
 */
export function modeOf(operation: Work): SpecialReadMode | undefined {
  if (!('mode' in operation)) return undefined;
  return operation.mode !== 'lease' && isEphemeral(operation) ? undefined : operation.mode;
}

/**
 * Whether the operation is a step of a commit that needs one of the node's open reads. A commit sends a step to all its partitions at
 * once, so these requests may crowd each other out. The gateway repeats a refused one until its deadline.
 */
export function isConfirmedStepOfCommit(operation: Work): boolean {
  if (operation.type === 'AcquireTransactionLocks')
    return operation.grants !== undefined && operation.yields !== true;
  return operation.type === 'Validate' || (operation.type === 'Prepare' && isEphemeral(operation));
}

/**
 * Whether the operation releases all locks of a transaction that has ended. No client repeats such a release, so the gateway
 * retries it until its deadline.
 */
export function isLastRelease(operation: Work): boolean {
  return operation.type === 'ReleaseTransactionLocks' && operation.needs === undefined;
}
