/**
 * Checks the optional size limits of a request when it arrives by REST or gRPC.
 *
 * Reads, deletes and extensions are not checked, so that a key that was written before a limit was set can still be read and
 * removed.
 */

import type { Operation } from '../../../core/operations/command.js';
import type { LockNeed } from '../../../core/operations/transaction-command.js';
import type { TransactionCall } from '../../../core/transactions/calls.js';
import type { ClientLimitName, ClientLimits } from '../../service/http/limits.js';

/** Why the operation is refused; undefined if it is within the limits. */
export function excessOfOperation(limits: ClientLimits, operation: Operation): string | undefined {
  switch (operation.type) {
    case 'Set':
      return (
        excessOfKey(limits, operation.key) ??
        excess(limits, 'maxValueBytes', operation.value?.length ?? 0, 'bytes in the value') ??
        excess(limits, 'maxValueBytes', operation.compareValue?.length ?? 0, 'bytes in the compareValue')
      );
    case 'AcquireHold':
    case 'RenewHold':
      return excess(limits, 'maxHoldLeaseMs', operation.leaseMs, 'ms of lease');
    default:
      return undefined;
  }
}

export function excessOfBatch(limits: ClientLimits, items: number): string | undefined {
  return excess(limits, 'maxBatchItems', items, 'items in the batch');
}

export function excessOfCall(limits: ClientLimits, call: TransactionCall): string | undefined {
  if (call.type === 'RunScript')
    return excess(limits, 'maxScriptBytes', call.script.length, 'bytes in the script');
  if (call.type !== 'OperateInTransaction' || call.operation.type !== 'LockInTransaction') return undefined;
  return excessOfLock(limits, call.operation.need);
}

function excessOfLock(limits: ClientLimits, need: LockNeed): string | undefined {
  if (need.type !== 'RangeLock') return excessOfKey(limits, need.type === 'KeyLock' ? need.key : need.prefix);
  return (
    excessOfKey(limits, need.prefix) ??
    excessOfKey(limits, need.from?.key) ??
    excessOfKey(limits, need.to?.key)
  );
}

function excessOfKey(limits: ClientLimits, key: string = ''): string | undefined {
  return limits.maxKeyBytes === 0
    ? undefined
    : excess(limits, 'maxKeyBytes', Buffer.byteLength(key), 'bytes in a key');
}

function excess(limits: ClientLimits, name: ClientLimitName, size: number, what: string): string | undefined {
  const most = limits[name];
  if (most === 0 || size <= most) return undefined;
  return `${size} ${what} are more than the ${most} that this node allows: send less, or raise ${name}`;
}
