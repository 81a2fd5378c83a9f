/** How long a gateway lets a client's request for a lock wait. */

import type { Operation } from '../../operations/command.js';
import type { Turn } from '../turn.js';
import { longestWaitMs } from '../waiters.js';

/**
 * An acquisition only offers its wait, so the gateway may shorten it. The client then asks again.
 *
 * @param requestCount the requests of clients on this node. Waiters get at most half of the room, so that releases find some.
 */
export function asOffered(turn: Turn, operation: Operation, requestCount: number): Operation {
  if (operation.type !== 'AcquireLock') return operation;
  const mostMs = 2 * requestCount < turn.options.maxRequests ? longestWaitMs(turn) : 0;
  return (operation.waitMs ?? 0) > mostMs ? { ...operation, waitMs: mostMs } : operation;
}
