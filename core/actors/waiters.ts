/**
 * Requests that wait for a lock at the leader: for a lock of a transaction, or for a distributed lock.
 *
 * A request waits in its place in the queue (`lock-table.ts`) until its turn comes, for at most `MAX_WAIT_MS`. Its sender then asks
 * again and finds its place. So the place of a sender that has gone ends by itself, and no timeout on the way needs to know how long
 * a caller is willing to wait. The queue ends with the leadership, and the waiters queue anew at the next leader.
 */

import { mapForEach } from '../collections/ordered-map.js';
import { monotonicMs, type MonotonicMs } from '../machine/units.js';
import { sameAddress, type Execution } from '../messages/execution.js';
import { MAX_WAIT_MS } from '../operations/transaction-command.js';
import { answer, tryAgain } from './answer.js';
import type { LeaderActor, LeaderState } from './leader-state.js';
import { hasRoomInTable } from './lock-room.js';
import {
  bytesOfName,
  firstEnd,
  LOCK_BYTES,
  withRequest,
  type LockTable,
  type LockTables,
  type Place,
} from './lock-table.js';
import type { Turn } from './turn.js';

export type LockSpace = keyof LockTables;
export const LOCK_SPACES: readonly LockSpace[] = ['persistent', 'ephemeral'];

export function lockSpaceOf(operation: object): LockSpace {
  return 'ephemeral' in operation && operation.ephemeral === true ? 'ephemeral' : 'persistent';
}

/** The longest wait of a request that this node sends. It must be answered before the node gives it up. */
export function longestWaitMs(turn: Turn): number {
  return Math.min(MAX_WAIT_MS, turn.options.requestTimeoutMs >> 1);
}

/** Stores a table, and when the leader must look at it again. */
export function saveTable<State extends LeaderState>(
  own: LeaderActor<State>,
  space: LockSpace,
  table: LockTable,
): void {
  const state = own.state as State;
  const locks = { ...state.locks, [space]: table };
  const wakeAt = Math.min(wakeTimeOf(locks.persistent), wakeTimeOf(locks.ephemeral));
  own.state = { ...state, locks, waitersAt: wakeAt === Infinity ? undefined : monotonicMs(wakeAt) };
}

function wakeTimeOf(table: LockTable | undefined): number {
  return table?.line === undefined ? Infinity : (firstEnd(table) as MonotonicMs);
}

/** Lets a place keep a request for `waitMs`. Undefined if there is no room for it. A copy of a kept request changes nothing. */
export function keepRequest(
  turn: Turn,
  table: LockTable,
  place: Place,
  execution: Execution,
  waitMs: number,
): LockTable | undefined {
  const { requestId, replyTo, operation } = execution;
  const isCopy = place.requests?.some(
    ({ execution: kept }) => kept.requestId === requestId && sameAddress(kept.replyTo, replyTo),
  );
  if (isCopy === true) return table;
  const isFull = (table.kept?.count ?? 0) >= turn.options.maxBlockedOperations;
  if (isFull || !hasRoomInTable(turn, table)) return undefined;
  const since = turn.now.monotonic;
  const bytes = LOCK_BYTES + bytesOfName(place.name) + ('owner' in operation ? operation.owner.length : 0);
  return withRequest(table, place, { execution, since, bytes }, monotonicMs(since + waitMs));
}

/** Sends the waiters to the next leader, in the order of their arrival. */
export function dismissWaiters(turn: Turn, { group, state }: LeaderActor): void {
  const waiting: Place[] = [];
  for (const space of LOCK_SPACES) {
    const places = state?.locks?.[space]?.places;
    if (places !== undefined) mapForEach(places, (_, place) => void waiting.push(place));
  }
  for (const { requests = [] } of waiting.sort((a, b) => a.number - b.number))
    for (const { execution } of requests)
      answer(turn, execution, tryAgain(group, 'leadership was lost while the request waited for a lock'));
}
