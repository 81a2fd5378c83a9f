/**
 * A lock in the hands of its holder: what it is, how long it is good for by the holder's own clock, and how it is given
 * back.
 *
 * The lease counts from the moment the first attempt to acquire or extend it was sent, so it ends here before it can end
 * anywhere else: the nodes allow for clocks that drift within the bound that they are set to.
 */

import type { Timestamp } from '../../core/clock/hybrid-clock.js';
import type { CallOptions } from './call-options.js';
import { isWavetankError, WavetankError } from './error.js';
import { suspendedMs } from './suspension.js';

/** The result of `locks.acquire`. Look at `isAcquired` first. Disposing of it releases the lock. */
export interface Lock extends AsyncDisposable {
  readonly resource: string;
  readonly isAcquired: boolean;
  /** @throws Error unless it is acquired, as `fencingToken` does too. */
  readonly owner: Owner;
  /** Higher than the token of every earlier holder. A protected resource can refuse writes with a lower token. */
  readonly fencingToken: number;
  /** Aborted when the lock is released, lost, or its lease over by this process's clock; at once where it is not acquired. */
  readonly signal: AbortSignal;
  /** How much of the lease is left, by this process's clock; 0 when it is over. */
  leftMs(): number;
  /** A new lease from now on; as long as the first where none is given. @throws WavetankError */
  extend(expiresMs?: number, options?: LockOptions): Promise<void>;
  /** False when it was held no more. @throws WavetankError */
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

/** An extension is due when so much of the lease has passed; two more may then still fail. */
const EXTEND_AFTER = 1 / 3;
/** And when it failed, again after this part of the lease. */
const EXTEND_AGAIN_AFTER = 1 / 10;

/** Node.js would fire a longer timer at once. An early alarm only sets the next one, or extends the lease early. */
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

/** After a pause of the process, the holder's code may run before the timer does. So whoever looks at the signal checks the clock first. */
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

/** What somebody else holds. */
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
  /** Keeps the lock only in the leader's memory. It is lost with the leader, and its fencing tokens may begin again. */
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
  /** Default: 32 random hex characters. A caller that names the owner of a held lock gets that lock too. */
  readonly owner?: Owner;
  /** Extends the lease again and again, as long as the lock is not released and the process lives. */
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
   * Resolves with a lock that is not acquired when somebody else holds it until the wait is over. "Try again" is obeyed
   * without end, until the signal: `timeoutMs` only bounds how long nobody may answer at all.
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
  /** False when nobody holds it, or somebody else does. @throws WavetankError */
  release(resource: string, owner: Owner, options?: LockOptions): Promise<boolean>;
  /** Undefined when nobody holds it. @throws WavetankError */
  info(resource: string, options?: LockOptions): Promise<LockInfo | undefined>;
}
