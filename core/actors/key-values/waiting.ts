/**
 * Operations that wait for prepared transactions, at the leader of their partition.
 *
 * A key with a write intent of a prepared transaction is neither shown to others nor written by them, because the transaction may be
 * committed already. Such an operation waits here, and is executed in the order of arrival when that transaction is settled. The queue ends
 * with the leadership.
 */

import type { IntentSpace } from '../../messages/to-intent-resolver.js';
import type { Outcome } from '../../operations/command.js';
import type { TransactionId } from '../../operations/transaction-command.js';
import { answer, overloaded } from '../answer.js';
import { whyFull } from '../mailbox.js';
import { isEphemeral } from '../operation-kinds.js';
import { presentState } from '../leader-state.js';
import { send, type Turn } from '../turn.js';
import {
  isWaiting,
  NOTHING_WAITS,
  withoutWaiting,
  withWaiting,
  type WaitingOperation,
} from './blocked-operations.js';
import type { KeyValues } from './state.js';

/**
 * Queues an operation until that transaction is settled, and starts the resolution of the transaction. Refuses the operation if
 * too many wait.
 */
export function wait(turn: Turn, own: KeyValues, operation: WaitingOperation): void {
  const { execution, on } = operation;
  const state = presentState(own);
  const queue = state.waiting ?? NOTHING_WAITS;
  if (!isWaiting(queue, execution)) {
    const full = whyFull(turn, 'key-values', queue.placeOf.size);
    if (full !== undefined) return answer(turn, execution, overloaded(own.group, full));
    own.state = { ...state, waiting: withWaiting(queue, operation) };
  }
  const { operation: blocked } = execution;
  const key = 'key' in blocked ? blocked.key : undefined;
  resolveNow(turn, own, isEphemeral(blocked) ? 'ephemeral' : 'persistent', on, true, key);
}

/** Takes the operations that wait for that transaction out of the queue, in their order. */
export function takeWaiting(own: KeyValues, on: TransactionId): readonly WaitingOperation[] {
  const state = presentState(own);
  if (state.waiting === undefined) return [];
  const { queue, taken } = withoutWaiting(state.waiting, on);
  if (taken.length === 0) return taken;
  own.state = { ...state, waiting: queue.placeOf.size === 0 ? undefined : queue };
  return taken;
}

/**
 * If an outcome names a prepared transaction that blocked it, asks the intent resolver to find the decision about that
 * transaction soon.
 */
export function resolveBlocker(turn: Turn, own: KeyValues, space: IntentSpace, outcome: Outcome): void {
  if (outcome.family === 'transaction' && outcome.blocker !== undefined) {
    resolveNow(turn, own, space, outcome.blocker, false);
  }
}

export function resolveNow(
  turn: Turn,
  own: KeyValues,
  space: IntentSpace,
  transaction: TransactionId,
  isAwaited: boolean,
  key?: string,
): void {
  const { group } = own.group.raft;
  send(turn, { to: 'intent-resolver', type: 'ResolveNow', group, space, transaction, isAwaited, key });
}
