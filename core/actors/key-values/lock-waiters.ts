/**
 * Transactions that wait for their locks at the leader (`../waiters.ts`).
 *
 * When a waiter's turn comes, the leader answers its request without a holder, and the transaction asks again at once. Its place keeps
 * the locks free meanwhile. The leader does not grant them directly, because the waiter's client or node may have gone, and the locks
 * would then stay with it for a whole lease.
 */

import type { Execution } from '../../messages/execution.js';
import { refusalOf } from '../../operations/operation.js';
import {
  TransactionCode,
  type AcquireTransactionLocks,
  type LockNeed,
  type TransactionLockOperation,
} from '../../operations/transaction-command.js';
import type { Answer } from '../../partition/contents.js';
import { answer, executed } from '../answer.js';
import { leadingState, presentState } from '../leader-state.js';
import { withoutOver, type LockTable } from '../lock-table.js';
import type { Turn } from '../turn.js';
import { keepRequest, LOCK_SPACES, lockSpaceOf, saveTable } from '../waiters.js';
import { executeLocking, lockedBy } from './locking.js';
import type { KeyValues } from './state.js';
import { obstacleOf, placeFor, withTurnsIn } from './transaction-locks.js';

/** Answers a request about locks, or keeps it if it may wait. Must be called only where it is confirmed that this node leads. */
export function lockOrWait(
  turn: Turn,
  own: KeyValues,
  execution: Execution,
  operation: TransactionLockOperation,
): void {
  const given = executeLocking(turn, own, operation);
  const isTaken =
    operation.type === 'AcquireTransactionLocks' && given.outcome.code === TransactionCode.alreadyLocked;
  const result = isTaken ? unlessKept(turn, own, execution, operation, given) : given;
  if (result !== undefined) answer(turn, execution, executed(result, own.group.partition.applied));
}

function unlessKept(
  turn: Turn,
  own: KeyValues,
  execution: Execution,
  operation: AcquireTransactionLocks,
  refusal: Answer,
): Answer | undefined {
  if (operation.waitMs === undefined) return refusal;
  const space = lockSpaceOf(operation);
  const table = presentState(own).locks?.[space] as LockTable;
  const place = placeFor(table, operation);
  if (place === undefined) return refusal;
  const kept = keepRequest(turn, table, place, execution, operation.waitMs);
  if (kept !== undefined) return void saveTable(own, space, kept);
  const reason = 'too many requests wait for locks in this partition (maxBlockedOperations): retry it later';
  return { outcome: refusalOf(operation, 'mustRetry'), reason };
}

/** Answers the waiters whose turn has come, or whose time is over. It follows each message of the actor. */
export function serveWaiters(turn: Turn, own: KeyValues): void {
  const state = own.state?.locks && leadingState(own);
  if (state === undefined) return;
  const now = turn.now.monotonic;
  for (const space of LOCK_SPACES) {
    const known = state.locks?.[space];
    if (
      known === undefined ||
      ((known.due ?? known.freed) === undefined && now < (state.waitersAt ?? Infinity))
    )
      continue;
    const live = withoutOver(known, now);
    const table = (live.freed ?? []).reduce((one, freed) => withTurnsIn(one, freed, now), live);
    saveTable(own, space, { ...table, due: undefined, freed: undefined });
    for (const { execution } of table.due ?? []) {
      const operation = execution.operation as AcquireTransactionLocks;
      const { by: blocker, need = operation.needs[0] as LockNeed } = obstacleOf(table, operation, now) ?? {};
      const reason = `another transaction ${blocker === undefined ? 'held' : 'holds'} the lock: ${lockedBy(need)}`;
      const outcome = {
        family: 'transaction',
        code: TransactionCode.alreadyLocked,
        ...(blocker && { blocker }),
      } as const;
      answer(turn, execution, executed({ outcome, reason }, own.group.partition.applied));
    }
  }
}
