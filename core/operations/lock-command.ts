/**
 * Operations of the lock manager, and their outcomes.
 *
 * The codes are Kahuna's numbers, because they cross the public wire as they are.
 */

import type { Timestamp } from '../clock/hybrid-clock.js';

/** Outcome codes of the lock manager. */
export const LockCode = {
  locked: 0,
  busy: 1,
  extended: 2,
  unlocked: 3,
  got: 4,
  errored: 99,
  invalidInput: 100,
  mustRetry: 101,
  lockDoesNotExist: 102,
  invalidOwner: 103,
  aborted: 104,
} as const;
export type LockCode = (typeof LockCode)[keyof typeof LockCode];

/** An operation that changes a lock. */
export type LockWrite = AcquireLockOperation | ExtendLockOperation | ReleaseLockOperation;
export type LockOperation = LockWrite | GetLockOperation;

/** Acquires a lock. */
export interface AcquireLockOperation {
  readonly type: 'AcquireLock';
  readonly resource: string;
  /** One or more bytes that identify the owner. */
  readonly owner: Uint8Array;
  /** The lease, in milliseconds: 1 … 100 years. */
  readonly expiresMs: number;
  /**
   * A random number above 0 that tells this acquisition from others of the same owner (`partition/locks.ts`). Without it, an
   * owner that holds the lock gets no new lease.
   */
  readonly claim?: number;
  /**
   * Makes the caller a waiter (`actors/locks/lines.ts`). It gets the lock only after earlier waiters, and keeps its place for its
   * next request with the same owner and claim. The leader answers `busy` only after this time: 0 … `MAX_WAIT_MS`.
   */
  readonly waitMs?: number;
  /** Set by the leader: the least time for which the request has waited, by any clock. */
  readonly waitedMs?: number;
  /** The request gets `busy` even if the lock is free. Without `waitMs`, it also ends the waiter's place. */
  readonly givesUp?: true;
  /** Stored only in the leader's memory, and lost with the leadership; absent for a replicated lock. */
  readonly ephemeral?: true;
}

/** Gives a held lock a new lease. */
export interface ExtendLockOperation {
  readonly type: 'ExtendLock';
  readonly resource: string;
  readonly owner: Uint8Array;
  /** The new lease counts from now. It may end sooner than the old one, unless another claim counts on that. */
  readonly expiresMs: number;
  /** Extends the lock only if this claim is its newest. */
  readonly claim?: number;
  /** Numbers the extensions of a claim from 1 on. One that arrives after a later one is refused. */
  readonly serial?: number;
  readonly ephemeral?: true;
}

/** Releases a lock. */
export interface ReleaseLockOperation {
  readonly type: 'ReleaseLock';
  readonly resource: string;
  readonly owner: Uint8Array;
  /** Ends only this claim. Without it, the lock is free at once. */
  readonly claim?: number;
  readonly ephemeral?: true;
}

/** Reads who holds a lock. */
export interface GetLockOperation {
  readonly type: 'GetLock';
  readonly resource: string;
  readonly ephemeral?: true;
}

/** The outcome of an operation on a lock. */
export interface LockOutcome {
  readonly family: 'lock';
  readonly code: LockCode;
  /** The token of this grant; 0 if the outcome refers to none. */
  readonly fencingToken: number;
  /** The lock's owner if the code is `got`; otherwise null. */
  readonly owner: Uint8Array | null;
  /**
   * When the lease ends, by the clock of the leader that granted it; it may last longer. Zero if the outcome refers
   * to none.
   */
  readonly expires: Timestamp;
  /**
   * Only with `locked` and `extended`: the lock is held for at least this long from when the request was sent. It is 0 if the
   * owner held the lock already, and has got no new lease.
   */
  readonly grantedMs?: number;
  /** The lock has the claim that the request named. */
  readonly isClaimed?: true;
}
