/**
 * The locks of yielding transactions, which give way to other writers.
 *
 * Any other writer removes such a lock instead of waiting for it. The leader keeps no trace of that. Instead the yielding
 * transaction names the number of its lock in every later request. A delayed copy of its first request may lock the key again,
 * but under a new number, so the loss is still detected.
 */

import { mapGet } from '../../collections/ordered-map.js';
import { monotonicMs, type MonotonicMs } from '../../machine/units.js';
import type { Operation } from '../../operations/command.js';
import type {
  AcquireTransactionLocks,
  LockNeed,
  TransactionId,
} from '../../operations/transaction-command.js';
import {
  forEachMeeting,
  hold,
  intervalOf,
  intervalOfKey,
  lockName,
  withoutLock,
  withoutOver,
  type HeldLock,
  type KeyInterval,
  type LockTable,
} from '../lock-table.js';
import { acquireLocks, type Acquired } from './transaction-locks.js';
import { keysToWrite } from '../../partition/written-keys.js';

export type Granted =
  Acquired | { readonly type: 'Lost'; readonly table: LockTable; readonly need: LockNeed };

/** Executes a request for locks, by the conflict policy of its transaction. */
export function grantLocks(
  table: LockTable,
  operation: AcquireTransactionLocks,
  now: MonotonicMs,
  maxLocks: number,
): Granted {
  const { grants, yields } = operation;
  if (grants !== undefined) return renew(withoutOver(table, now), operation, grants, now);
  if (yields !== true) return acquireLocks(takenOver(table, operation), operation, now, maxLocks);
  // A yielding transaction is never queued (`once`), because its place in the queue would delay normal transactions.
  return acquireLocks({ ...table, hasYielding: true }, { ...operation, once: true }, now, maxLocks);
}

/**
 * Renews a yielding transaction's locks, unless one of them is lost. Without `yields` it also pins them: other writers can no
 * longer take them over.
 */
function renew(
  before: LockTable,
  { transaction, needs, leaseMs, yields }: AcquireTransactionLocks,
  grants: readonly number[],
  now: MonotonicMs,
): Granted {
  const lost = needs.find((need, i) => grantOf(before, transaction, need) !== grants[i]);
  if (lost !== undefined) return { type: 'Lost', table: before, need: lost };
  const endsAt = monotonicMs(now + leaseMs);
  let table = before;
  for (const need of needs) table = hold(table, transaction, need, intervalOf(need), false, endsAt, yields);
  return { type: 'Locked', table };
}

/** The number of a transaction's lock; 0 if it has none. */
export function grantOf(table: LockTable, transaction: TransactionId, need: LockNeed): number {
  return mapGet(table.locks, lockName(transaction, need))?.number ?? 0;
}

/** The table without the yielding locks on the keys that the operation writes or locks. */
export function takenOver(table: LockTable, operation: Operation): LockTable {
  if (table.hasYielding !== true) return table;
  const found = new Set<HeldLock>();
  for (const interval of claimedBy(operation)) {
    forEachMeeting(table.held, interval, (lock) => {
      if (lock.yields === true) found.add(lock);
      return true;
    });
  }
  return [...found].reduce(withoutLock, table);
}

function claimedBy(operation: Operation): readonly KeyInterval[] {
  if (operation.type === 'AcquireTransactionLocks') return operation.needs.map(intervalOf);
  return keysToWrite(operation).map(intervalOfKey);
}
