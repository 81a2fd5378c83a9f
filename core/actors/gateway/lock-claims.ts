/** What a gateway leaves out of a client's request for a lock, or refuses in it. */

import type { Operation } from '../../operations/command.js';
import { isEnabled } from '../../versions/cluster-version.js';
import { whyDisabled } from '../previous-release.js';
import type { Turn } from '../turn.js';
import { longestWaitMs } from '../waiters.js';

/**
 * An acquisition only offers its claim and its wait. While an upgrade is pending, the previous release would apply it without them.
 * The answer says whether the lock has the claim (`isClaimed`), and what lease was granted.
 *
 * @param requestCount the requests of clients on this node. Waiters get at most half of the room, so that releases find some.
 */
export function asOffered(turn: Turn, operation: Operation, requestCount: number): Operation {
  if (operation.type !== 'AcquireLock') return operation;
  if (!isEnabled(turn, 'lockClaims')) {
    const { claim: _claim, waitMs: _waitMs, ...plain } = operation;
    return plain;
  }
  const mostMs = 2 * requestCount < turn.options.maxRequests ? longestWaitMs(turn) : 0;
  return (operation.waitMs ?? 0) > mostMs ? { ...operation, waitMs: mostMs } : operation;
}

/**
 * Why an extension or a release must be tried again; undefined if it need not. Its claim comes from a node that has finalized the
 * upgrade, so this node soon does the same.
 */
export function whyClaimMustWait(turn: Turn, operation: Operation): string | undefined {
  if ('givesUp' in operation) return whyDisabled(turn, 'lockWaiters', 'waiters for locks');
  return 'claim' in operation ? whyDisabled(turn, 'lockClaims', 'claims of locks') : undefined;
}
