/**
 * The wait for locks after a restore or a recovery. Clients may still hold locks that the new cluster does not know of. So it grants
 * none until the longest lease has passed that the old cluster was ever asked for. The wait is counted by the lease clock of each
 * partition.
 *
 * No data can show a lease that was first asked for later, and is longer than all before it.
 */

import type { PartitionState } from '../partition/partition.js';

/** Only the operator can decide that all locks wait longer. One lease of a year would stop them for a year. */
export const MAX_DEFAULT_WAIT_MS = 3_600_000;
/** The wait if no lock was ever used. It delays only a program that has begun to use locks since. */
export const WAIT_WITHOUT_LEASES_MS = 60_000;

/** What the data of the old cluster says about its locks. */
export interface KnownLeases {
  /** 0 if the data has no such figure, because no lock was used from cluster version 10 on. */
  readonly longestMs: number;
  /** The longest lease that is held in the data. */
  readonly heldMs: number;
  /** Whether a persistent lock was ever granted. */
  readonly hasLocks: boolean;
}

export type LockWait =
  | { readonly type: 'Known'; readonly waitMs: number }
  /** The operator must give the wait. */
  | { readonly type: 'Undecided'; readonly reason: string };

/** @param givenMs the operator's choice, if any. */
export function lockWaitFor(
  { longestMs, heldMs, hasLocks }: KnownLeases,
  givenMs: number | undefined,
): LockWait {
  if (givenMs !== undefined) return { type: 'Known', waitMs: givenMs };
  if (longestMs === 0 && !hasLocks) return { type: 'Known', waitMs: WAIT_WITHOUT_LEASES_MS };
  const waitMs = Math.max(longestMs, heldMs);
  if (longestMs > 0 && waitMs <= MAX_DEFAULT_WAIT_MS) return { type: 'Known', waitMs };
  const cause =
    longestMs === 0
      ? 'the old cluster has granted locks, but its release did not record their longest lease'
      : `the old cluster was asked for a lock with a lease of ${waitMs} ms, and the new one would grant no lock for that long`;
  const remedy =
    'Give --lock-wait with the longest lease in ms that a client may still hold, or with 0 if no client holds a lock';
  return { type: 'Undecided', reason: `${cause}. ${remedy}` };
}

/** The partition grants no lock for `waitMs` after its start. A wait that it still has from an earlier start is not shortened. */
export function withLockWait(state: PartitionState, waitMs: number): PartitionState {
  if (waitMs === 0) return state;
  const { nowMs = 0, marks = [], locksFromMs = 0 } = state.clock ?? {};
  return { ...state, clock: { nowMs, marks, locksFromMs: Math.max(locksFromMs, nowMs + waitMs) } };
}
