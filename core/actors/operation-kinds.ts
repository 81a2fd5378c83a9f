/** What kind of operation it is, as far as that decides which actor executes it and how. */

import type { LeaseOwner } from '../messages/to-consensus.js';
import type { Operation, SpecialReadMode } from '../operations/command.js';
import type { TransactionLockOperation, TransactionWrite } from '../operations/transaction-command.js';
import { OPERATIONS } from '../operations/operation-table.js';
import { isJoined } from '../operations/joined-writes.js';

/** The actor that executes an operation on the leader. Reservations go to the sequences actor instead. */
export function actorFor(operation: Operation): LeaseOwner {
  const first = isJoined(operation)
    ? operation.joined.find((write) => write.operation)?.operation
    : operation;
  return first !== undefined && 'resource' in first ? 'locks' : 'key-values';
}

/** Only the leader has ephemeral keys and locks. */
export function isEphemeral(operation: Operation): boolean {
  return 'ephemeral' in operation && operation.ephemeral === true;
}

export function isTransactionLocking(operation: Operation): operation is TransactionLockOperation {
  return operation.type === 'AcquireTransactionLocks' || operation.type === 'ReleaseTransactionLocks';
}

export function isTransactionWrite(operation: Operation): operation is TransactionWrite {
  const { family, effect } = OPERATIONS[operation.type];
  return family === 'transaction' && effect === 'write';
}

/** How a read is to be confirmed; undefined for the usual way, and for what is no read. */
export function modeOf(operation: Operation): SpecialReadMode | undefined {
  if (!('mode' in operation)) return undefined;
  return operation.mode !== 'lease' && isEphemeral(operation) ? undefined : operation.mode;
}

/** Releases all locks of a transaction that has ended. No client repeats it, so the gateway tries until its deadline. */
export function isLastRelease(operation: Operation): boolean {
  return operation.type === 'ReleaseTransactionLocks' && operation.needs === undefined;
}
