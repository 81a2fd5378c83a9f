/**
 * The holder's handle of a lock: its identity, its remaining lease by the holder's clock, and its release.
 *
 * The lease is counted from when the first attempt to acquire or extend it was sent. So the lease ends in this process before it
 * ends on any node, provided that clock drift stays within the nodes' configured bound.
 */

import type { Timestamp } from '../../core/clock/hybrid-clock.js';
import type { CallOptions } from './common/call-options.js';
import { isWavetankError, WavetankError } from './common/error.js';
import { suspendedMs } from './suspension.js';

/** The result of `locks.acquire`. Look at `isAcquired` first. Disposing of it releases the lock. */
export interface Lock extends AsyncDisposable {
  readonly resource: string;
  readonly isAcquired: boolean;
  /** @throws Error if the lock is not acquired. The same holds for `fencingToken`. */
  readonly owner: Owner;
  /** Higher than the token of every earlier holder. A protected resource can refuse writes with a lower token. */
  readonly fencingToken: number;
  /** Aborted when the lock is released or lost, or its lease ends by this process's clock. Already aborted if the lock is not acquired. */
  readonly signal: AbortSignal;
  /** How much of the lease is left, by this process's clock; 0 when it is over. */
  leftMs(): number;
  /** Starts a new lease from now. Its length defaults to that of the first lease. @throws WavetankError */
  extend(expiresMs?: number, options?: LockOptions): Promise<void>;
  /** Returns false if the lock was no longer held. @throws WavetankError */
  release(options?: LockOptions): Promise<boolean>;
  info(options?: LockOptions): Promise<LockInfo | undefined>;
}

export interface AcquiredLock {
  readonly locks: Locks;
  readonly resource: string;
  readonly owner: Owner;
  readonly fencingToken: number;
  /** When the lease was first asked for, by the monotonic clock with `suspendedMs` added. */
  readonly startedAt: number;
  readonly options: AcquireOptions;
  readonly onBackgroundError: (error: unknown) => void;
}

/** The lease is extended after this fraction of it has passed, which leaves time for two more attempts. */
const EXTEND_AFTER = 1 / 3;
/** A failed extension is retried after this fraction of the lease. */
const EXTEND_AGAIN_AFTER = 1 / 10;

/**
 * The longest delay of `setTimeout`; Node.js would fire a longer timer at once. A timer that is cut to this length does no harm:
 * it sets the next timer, or extends the lease early.
 */
const LONGEST_TIMEOUT_MS = 2 ** 31 - 1;

export function acquiredLock(acquired: AcquiredLock): Lock {
  const { locks, resource, owner, fencingToken, options, onBackgroundError } = acquired;
  const space: LockOptions = options.ephemeral === true ? { ephemeral: true } : {};
  const lost = new AbortController();
  let expiresMs = options.expiresMs;
  let endsAt = acquired.startedAt + expiresMs;
  let isReleased = false;
  let isOver = false;
  let timer: NodeJS.Timeout | undefined;

  function over(reason: unknown): void {
    clearTimeout(timer);
    isOver = true;
    lost.abort(reason);
  }

  function leftMs(): number {
    if (isOver) return 0;
    const left = endsAt - leaseClock();
    if (left <= 0) over(leaseOver(resource));
    return Math.max(0, left);
  }

  function setAlarm(afterMs: number, alarm: () => void): void {
    clearTimeout(timer);
    timer = setTimeout(
      alarm,
      Math.max(0, Math.min(afterMs, endsAt - leaseClock(), LONGEST_TIMEOUT_MS)),
    ).unref();
  }

  function watch(): void {
    if (leftMs() === 0) return;
    if (options.autoExtend === true) setAlarm(expiresMs * EXTEND_AFTER - (expiresMs - leftMs()), keep);
    else setAlarm(leftMs(), watch);
  }

  function keep(): void {
    if (leftMs() === 0) return;
    void extend(expiresMs, { timeoutMs: Math.min(leftMs(), LONGEST_TIMEOUT_MS) }).catch((error: unknown) => {
      if (isReleased) return;
      onBackgroundError(error);
      if (leftMs() > 0) setAlarm(expiresMs * EXTEND_AGAIN_AFTER, keep);
    });
  }

  async function extend(askedMs: number, extra: LockOptions): Promise<void> {
    const startedAt = leaseClock();
    try {
      await locks.extend(resource, owner, askedMs, { ...space, ...extra });
    } catch (error) {
      const isLost =
        isWavetankError(error) && (error.code === 'lockDoesNotExist' || error.code === 'invalidOwner');
      if (isLost) over(error);
      throw error;
    }
    expiresMs = askedMs;
    endsAt = startedAt + askedMs;
    watch();
  }

  async function release(extra: LockOptions = {}): Promise<boolean> {
    isReleased = true;
    over(
      new WavetankError({
        operation: `ReleaseLock ${resource}`,
        code: 'lockDoesNotExist',
        reason: 'released',
      }),
    );
    return locks.release(resource, owner, { ...space, ...extra });
  }

  watch();
  return {
    resource,
    isAcquired: true,
    owner,
    fencingToken,
    signal: checkedOnRead(lost.signal, leftMs),
    leftMs,
    extend: (askedMs = options.expiresMs, extra = {}) => extend(askedMs, extra),
    release,
    info: (extra = {}) => locks.info(resource, { ...space, ...extra }),
    async [Symbol.asyncDispose]() {
      if (!isReleased) await release().catch(onBackgroundError);
    },
  };
}

function leaseClock(): number {
  return performance.now() + suspendedMs();
}

/** Makes every read of the signal check the clock first: after a pause of the process, the holder's code may run before the timer does. */
function checkedOnRead(signal: AbortSignal, check: () => void): AbortSignal {
  const read = (name: keyof AbortSignal): PropertyDescriptor => ({
    configurable: true,
    get(): unknown {
      check();
      return Reflect.get(AbortSignal.prototype, name, signal);
    },
  });
  return Object.defineProperties(signal, {
    aborted: read('aborted'),
    reason: read('reason'),
    throwIfAborted: read('throwIfAborted'),
  });
}

/** The result of `acquire` when another owner holds the lock. */
export function refusedLock(resource: string): Lock {
  const refuse = (what: string): never => {
    throw new Error(`${what} of ${resource}: the lock was not acquired; look at isAcquired first`);
  };
  return {
    resource,
    isAcquired: false,
    get owner() {
      return refuse('the owner');
    },
    get fencingToken() {
      return refuse('the fencing token');
    },
    signal: AbortSignal.abort(new Error(`the lock ${resource} was not acquired`)),
    leftMs: () => 0,
    extend: async () => refuse('the lease'),
    release: () => Promise.resolve(false),
    info: async () => refuse('the holder'),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}

function leaseOver(resource: string): WavetankError {
  return new WavetankError({
    operation: `AcquireLock ${resource}`,
    code: 'lockDoesNotExist',
    reason: "its lease is over by this process's clock",
  });
}

/** Who holds a lock: bytes, or text as UTF-8. */
export type Owner = string | Uint8Array;

/** The options of every call about a lock. */
export interface LockOptions extends CallOptions {
  /** Keeps the lock only in the leader's memory. The lock is lost when the leader changes, and its fencing tokens may then start over. */
  readonly ephemeral?: boolean;
}

/** The options of `locks.acquire`. */
export interface AcquireOptions extends LockOptions {
  /** The lease, in milliseconds: 1 … 100 years. */
  readonly expiresMs: number;
  /** How long to wait for a lock that somebody else holds. Default 0: one attempt. */
  readonly waitMs?: number;
  /** Milliseconds between two attempts, with a jitter of 50, and at least 100. Default 250. */
  readonly retryMs?: number;
  /** The owner's name. Default: 32 random hex characters. If this owner already holds the lock, `acquire` succeeds too. */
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
 *   await using lock = await client.locks.acquire('jobs/nightly', { expiresMs: 8_000 });
 *   console.log(lock.isAcquired, lock.fencingToken); //=> true 0
 *
 *   const second = await client.locks.acquire('jobs/nightly', { expiresMs: 8_000, waitMs: 200 });
 *   console.log(second.isAcquired); //=> false
 * } // released here
 *
 * console.log(await client.locks.info('jobs/nightly')); //=> undefined
 * ```
 */
export interface Locks {
  /**
   * Acquires a lock. If another owner still holds it after `waitMs`, the result has `isAcquired: false`. While nodes answer "try
   * again", the call retries until its signal is aborted: `timeoutMs` only limits the time without any answer.
   *
   * @throws WavetankError
   */
  acquire(resource: string, options: AcquireOptions): Promise<Lock>;
  /**
   * Gives a lock that is held a new lease, from now, which may be shorter than what is left of the old one.
   *
   * @returns its fencing token, which stays as it was.
   * @throws WavetankError with `lockDoesNotExist` or `invalidOwner` where there is nothing to extend.
   */
  extend(resource: string, owner: Owner, expiresMs: number, options?: LockOptions): Promise<number>;
  /** Releases the lock. Returns false if nobody holds it, or another owner does. @throws WavetankError */
  release(resource: string, owner: Owner, options?: LockOptions): Promise<boolean>;
  /** Returns the holder of the lock; undefined if nobody holds it. @throws WavetankError */
  info(resource: string, options?: LockOptions): Promise<LockInfo | undefined>;
}
