/**
 * Keeps the locks of transactions, and the waiters for all locks, within `transactionLockBytes`. Half of it is divided among the
 * tables, so that each can always take some. The other half is for whichever tables of a thread need it. A new leader begins without
 * locks.
 */

import { mapFloor, mapForEach } from '../collections/ordered-map.js';
import { radixForEach } from '../collections/radix-array.js';
import type { TransactionId } from '../operations/transaction-command.js';
import { partitionCount } from './lease-room.js';
import { bytesOfLocks, type LockTable } from './lock-table.js';
import type { LeaderView, Turn } from './turn.js';

/** A partition has a table for keys and one for distributed locks, each persistent and ephemeral. */
const TABLES_OF_PARTITION = 4;

/** Whether a transaction may add to a table. One that is alone in it always may: the share of its session bounds it. */
export function hasRoomForLocks(turn: Turn, table: LockTable, transaction: TransactionId): boolean {
  return hasOwnRoom(turn, table) || isAlone(table, transaction) || hasCommonRoom(turn, table);
}

export function hasRoomInTable(turn: Turn, table: LockTable): boolean {
  return hasOwnRoom(turn, table) || hasCommonRoom(turn, table);
}

function hasOwnRoom(turn: Turn, table: LockTable): boolean {
  return (
    bytesOfLocks(table) < turn.limits.transactionLockBytes / 2 / (TABLES_OF_PARTITION * partitionCount(turn))
  );
}

function hasCommonRoom(turn: Turn, table: LockTable): boolean {
  let beforeTurn = 0;
  radixForEach(turn.published.consensus.groups, ({ keyValues, locks }) => {
    beforeTurn += bytesOfTables(keyValues) + bytesOfTables(locks);
  });
  return Math.max(bytesOfLocks(table), beforeTurn) < turn.limits.transactionLockBytes / 2;
}

function bytesOfTables(leader: LeaderView | undefined): number {
  return bytesOfLocks(leader?.locks?.persistent) + bytesOfLocks(leader?.locks?.ephemeral);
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
