/**
 * Keeps the locks of transactions within `transactionLockBytes`. Half of it is divided among the tables, so that each can always
 * grant some locks. The other half is for whichever tables of a thread need it. A new leader begins without locks.
 */

import { mapFloor, mapForEach } from '../../collections/ordered-map.js';
import { radixForEach } from '../../collections/radix-array.js';
import type { TransactionId } from '../../operations/transaction-command.js';
import { partitionCount } from '../lease-room.js';
import type { Turn } from '../turn.js';
import { bytesOfLocks, type LockTable } from './lock-table.js';
import type { KeyValuesState } from './state.js';

/** Whether a transaction may add to a table. One that is alone in it always may: the share of its session bounds it. */
export function hasRoomForLocks(turn: Turn, table: LockTable, transaction: TransactionId): boolean {
  const half = turn.limits.transactionLockBytes / 2;
  const bytes = bytesOfLocks(table);
  // A partition has two tables: for persistent keys, and for ephemeral ones.
  if (bytes < half / (2 * partitionCount(turn)) || isAlone(table, transaction)) return true;
  let beforeTurn = 0;
  radixForEach(turn.published.consensus.groups, ({ keyValues }) => {
    const { persistent, ephemeral } = (keyValues as KeyValuesState | undefined)?.locks ?? {};
    beforeTurn += bytesOfLocks(persistent) + bytesOfLocks(ephemeral);
  });
  return Math.max(bytes, beforeTurn) < half;
}

/** The names of a transaction's locks begin with its id and a zero. */
function isAlone({ locks }: LockTable, transaction: TransactionId): boolean {
  let hasOthers = mapFloor(locks, transaction) !== undefined;
  const found = (): boolean => {
    hasOthers = true;
    return false;
  };
  mapForEach(locks, found, `${transaction}\u0001`);
  return !hasOthers;
}
