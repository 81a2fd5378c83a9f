/**
 * Releases the locks that a transaction gets after its end.
 *
 * A session releases all its locks when it ends (`releaseAll`). A lock request that is still in flight may be executed later. No
 * session would release that lock, so it would block others until its lease ends. But the leader reports the grant to this node,
 * which knows that the session has ended. This covers a leader that has not seen the end itself
 * (`key-values/ended-transactions.ts`). If the leader's answer is lost too, the lock lasts until its lease ends.
 */

import { mapGet } from '../../collections/ordered-map.js';
import { radixGet, radixSet } from '../../collections/radix-array.js';
import type { AskerAnswer } from '../../messages/asking.js';
import type { ForwardAnswer } from '../../messages/node-message.js';
import {
  TransactionCode,
  type Participant,
  type TransactionId,
} from '../../operations/transaction-command.js';
import { SESSION_LEASE_MS, type SessionState } from '../../transactions/session-state.js';
import { send, type Turn } from '../turn.js';
import type { Coordinator } from './state.js';

/** A release is repeated until its partition has answered, or until the leases of the locks have ended. */
export const RELEASE_TIMEOUT_MS = SESSION_LEASE_MS;

/**
 * Whether the session has already released its locks. A committed session releases them at once, although it ends only when all
 * partitions have applied its writes.
 */
export function hasReleasedLocks({ phase }: SessionState): boolean {
  return phase.type === 'Finalizing' && phase.verdict?.type === 'Committed';
}

/** Handles an answer that arrives after the session has released its locks. */
export function lockedTooLate(turn: Turn, { operation, answer }: AskerAnswer): void {
  if (operation.type !== 'AcquireTransactionLocks') return;
  // `alreadyLocked` needs a release too: this transaction may have been queued for the lock.
  if (answer.code !== TransactionCode.locked && answer.code !== TransactionCode.alreadyLocked) return;
  const { group, transaction, ephemeral } = operation;
  release(turn, transaction, ephemeral === true ? { group, ephemeral } : { group });
}

/**
 * Handles a leader's answer that no request waits for any more: a duplicate of the request was executed late. If the duplicate
 * has granted a lock to a finished transaction, releases the lock.
 */
export function lateAnswer(
  turn: Turn,
  own: Coordinator,
  { group, result }: Pick<ForwardAnswer, 'group' | 'result'>,
): void {
  if (result.type !== 'Executed' || result.outcome.family !== 'transaction') return;
  const { code, blocker } = result.outcome;
  if (code !== TransactionCode.locked || blocker === undefined) return;
  const number = mapGet(own.numbers, blocker);
  if (number !== undefined) {
    const session = radixGet(own.sessions, number) as SessionState;
    if (session.phase.type !== 'Finalizing') return;
    if (!hasReleasedLocks(session)) {
      // The duplicate may have taken the lock after the commit released it, as a renewal can. So the session must release its
      // locks explicitly.
      own.sessions = radixSet(own.sessions, number, { ...session, renewed: true });
      return;
    }
  }
  // The answer does not say whether the lock is on a persistent or an ephemeral key, so release both kinds.
  release(turn, blocker, { group });
  release(turn, blocker, { group, ephemeral: true });
}

/** The placeholder step number for a request whose answer no session waits for. */
const NO_STEP = -1;

function release(turn: Turn, transaction: TransactionId, participant: Participant): void {
  const operation = { type: 'ReleaseTransactionLocks', ...participant, transaction } as const;
  const asker = { type: 'Session', session: transaction, step: NO_STEP } as const;
  send(turn, { to: 'gateway', type: 'Ask', operation, asker, timeoutMs: RELEASE_TIMEOUT_MS });
}
