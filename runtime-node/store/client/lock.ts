/** The client's interface for locks. */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import type { CallOptions } from '../../service/client/call-options.js';

/** A handle of a lock. Disposing of it releases the lock. */
export interface Lock extends AsyncDisposable {
  readonly resource: string;
  /** False only if `locks.acquire` has found the lock busy. */
  readonly isAcquired: boolean;
  /** Why the lock is busy, if the cluster knows no holder, as after a restore. */
  readonly reason?: string;
  /** @throws Error if the lock is not acquired. The same holds for `fencingToken`. */
  readonly owner: Owner;
  /** Higher than the token of every earlier holder. A protected resource can refuse writes with a lower token. */
  readonly fencingToken: number;
  /** Aborted when the lock is released or lost, or its lease ends by this process's clock. Already aborted if the lock is not acquired. */
  readonly signal: AbortSignal;
  /** How much of the lease is left, by this process's clock; 0 when it is over. */
  leftMs(): number;
  /** Starts a new lease from now. Its length defaults to that of the first lease. An aborted handle cannot be extended. @throws WavetankError */
  extend(expiresMs?: number, options?: LockOptions): Promise<void>;
  /** Returns false if the lock was no longer held. The lock stays while another handle of the owner counts on it. @throws WavetankError */
  release(options?: LockOptions): Promise<boolean>;
  info(options?: LockOptions): Promise<LockInfo | undefined>;
}

/** Who holds a lock: bytes, or text as UTF-8. */
export type Owner = string | Uint8Array;

/** The options of every call about a lock. */
export interface LockOptions extends CallOptions {
  /** Keeps the lock only in the leader's memory. The lock is lost when the leader changes. The next leader gives higher fencing tokens. */
  readonly ephemeral?: boolean;
}

/** The options of `locks.acquire`. */
export interface AcquireOptions extends LockOptions {
  /** The lease, in milliseconds: 1 … 100 years. */
  readonly expiresMs: number;
  /** How long to wait for a lock that somebody else holds. Waiters get it in the order of their arrival. Default 0: one attempt. */
  readonly waitMs?: number;
  /** Milliseconds between two attempts while the cluster has no room for a waiter, with a jitter of 50, and at least 100. Default 250. */
  readonly retryMs?: number;
  /**
   * The owner's name. Default: 32 random hex characters. If this owner already holds the lock, `acquire` succeeds too, with the
   * same fencing token. A handle in another client then keeps its lease, but can no longer extend or release the lock.
   */
  readonly owner?: Owner;
  /** Keeps extending the lease until the lock is released or the process ends. */
  readonly autoExtend?: boolean;
}

/** The holder of a lock. */
export interface LockInfo {
  readonly owner: Uint8Array;
  readonly fencingToken: number;
  /** When the lease ends, by the clock of the node that granted it; it may last longer. */
  readonly expires: Timestamp;
}

/**
 * The client's methods for locks.
 *
 * @example
 * ```ts
 * {
 *   await using lock = await client.locks.acquireOrThrow('jobs/nightly', { expiresMs: 8_000 });
 *   console.log(lock.fencingToken); //=> 0
 *
 *   const second = await client.locks.acquire('jobs/nightly', { expiresMs: 8_000, waitMs: 200 });
 *   console.log(second.isAcquired); //=> false
 * } // released here
 *
 * console.log(await client.locks.info('jobs/nightly')); //=> undefined
 * ```
 */
export interface Locks {
  /** Like `acquire`, but a lock that is still busy after `waitMs` is an error. @throws WavetankError with `alreadyLocked` then. */
  acquireOrThrow(resource: string, options: AcquireOptions): Promise<Lock>;
  /**
   * Acquires a lock. If another owner still holds it after `waitMs`, the result has `isAcquired: false`. While nodes answer "try
   * again", the call retries until its signal is aborted: `timeoutMs` only limits the time without any answer.
   *
   * @throws WavetankError
   */
  acquire(resource: string, options: AcquireOptions): Promise<Lock>;
  /**
   * Gives a lock that is held a new lease, from now, which may be shorter than what is left of the old one. The handles
   * of this client then end with it. A lease that another client has acquired is never shortened.
   *
   * @returns its fencing token, which stays as it was.
   * @throws WavetankError with `lockDoesNotExist` or `invalidOwner` where there is nothing to extend.
   */
  extend(resource: string, owner: Owner, expiresMs: number, options?: LockOptions): Promise<number>;
  /**
   * Frees the lock at once, and aborts this client's handles of it. A handle in another client learns of that only at its next
   * extension. Returns false if nobody holds the lock, or another owner does.
   *
   * @throws WavetankError
   */
  release(resource: string, owner: Owner, options?: LockOptions): Promise<boolean>;
  /** Returns the holder of the lock; undefined if nobody holds it. @throws WavetankError */
  info(resource: string, options?: LockOptions): Promise<LockInfo | undefined>;
}
