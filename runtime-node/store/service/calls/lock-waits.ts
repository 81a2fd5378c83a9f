/**
 * Requests that may wait for a lock at its leader. Their time is no queueing delay, and they take no room from other requests. They
 * have a limit of their own, beyond which they are answered at once and their clients ask again.
 */

import type { ClientCall } from '../../../../core/operations/command.js';
import type { OperateInTransaction } from '../../../../core/transactions/calls.js';
import type { IsWanted } from '../../../service/http/is-wanted.js';
import { gateOf, limitsOf, requestOf, type ApiBackend } from '../backend.js';

export function waitsForLock({ operation }: ClientCall | OperateInTransaction): boolean {
  return 'waitMs' in operation && (operation.waitMs ?? 0) > 0;
}

/** Counts a waiter until the returned function is called. Undefined if the node has enough. Each may occupy a connection. */
export function enterWaiter(backend: ApiBackend): (() => void) | undefined {
  const gate = gateOf(backend);
  const { maxRequestsUnderWay, maxConnections } = limitsOf(backend);
  if (gate.lockWaiters >= Math.min(maxRequestsUnderWay, maxConnections / 2)) return undefined;
  gate.lockWaiters += 1;
  return () => void (gate.lockWaiters -= 1);
}

/** The request keeps its place in the queue, but is answered at once. */
export function withoutWait<Call extends { readonly operation: object }>(call: Call): Call {
  return { ...call, operation: { ...call.operation, waitMs: 0 } };
}

/**
 * Takes a waiter for a distributed lock out of its line if its caller leaves. The same request goes again, as one that gives up.
 * It never releases the lock, because the caller may have got it through another node.
 *
 * @returns a function to call when the request is answered.
 */
export function leaveWithCaller(
  backend: ApiBackend,
  request: ClientCall,
  isWanted: IsWanted | undefined,
): () => void {
  let isAnswered = false;
  const leave = (): void => {
    if (isAnswered || request.operation.type !== 'AcquireLock') return;
    const { waitMs: _, ...plain } = request.operation;
    // Only a revoked permission makes this fail, and the place then ends by itself.
    requestOf(backend, { ...request, operation: { ...plain, givesUp: true } }).catch(() => undefined);
  };
  if (isWanted?.(leave) === false) queueMicrotask(leave);
  return () => void (isAnswered = true);
}
