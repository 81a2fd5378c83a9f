/**
 * The wait for locks after a restore or a recovery. Clients may still hold locks that the new cluster does not know of. So it
 * grants none until the longest lease that it knows has passed. The wait is counted by the lease clock of each partition.
 */

import type { PartitionState } from '../partition/partition.js';

/** A longer lease keeps only its own lock held. Otherwise one lease of a year would stop all locks for a year. */
export const MAX_AWAITED_LEASE_MS = 600_000;

/** The wait that covers this lease too. */
export function waitCovering(waitMs: number, leaseMs: number): number {
  return leaseMs <= MAX_AWAITED_LEASE_MS ? Math.max(waitMs, leaseMs) : waitMs;
}

/** The partition grants no lock for `waitMs` after its start. A wait that it still has from an earlier start is not shortened. */
export function withLockWait(state: PartitionState, waitMs: number): PartitionState {
  if (waitMs === 0) return state;
  const { nowMs = 0, marks = [], locksFromMs = 0 } = state.clock ?? {};
  return { ...state, clock: { nowMs, marks, locksFromMs: Math.max(locksFromMs, nowMs + waitMs) } };
}
