/** The holder's handle of a lock: its lease, the extensions of that lease, and its release. */

import type { CallOptions } from '../../service/client/call-options.js';
import { WavetankError } from '../../service/client/error.js';
import { signalOf } from '../../service/client/sleep.js';
import { spaceOf } from './key-options.js';
import { createLease, LONGEST_TIMEOUT_MS } from './lease.js';
import {
  addLease,
  releaseGrant,
  removeLease,
  renewGrant,
  wasReleased,
  type Grant,
  type Grants,
} from './lock-grant.js';
import type { LockOrder } from './lock-order.js';
import type { AcquireOptions, Lock, Locks, Owner } from './lock.js';
import type { RetryPolicy } from './retry-policy.js';

/** What the handles of one client share. */
export interface HandleContext {
  readonly order: LockOrder;
  readonly grants: Grants;
  readonly info: Locks['info'];
  readonly onBackgroundError: (error: unknown) => void;
}

export interface AcquiredLock {
  readonly grant: Grant;
  readonly owner: Owner;
  /** The end of the first lease, by `leaseClock`. */
  readonly endsAt: number;
  readonly options: AcquireOptions;
}

/** The default timeout of `release`, `extend` and `info`. */
const LOCK_TIMEOUT_MS = 30_000;
/** An attempt waits for one node for at most this fraction of the lease. */
export const PART_OF_LEASE = 1 / 4;
/** The lease is extended after this fraction of it has passed, which leaves time for two more attempts. */
const EXTEND_AFTER = 1 / 3;
/** A failed extension is retried after this fraction of the lease. */
const EXTEND_AGAIN_AFTER = 1 / 10;

export function lockPolicy({ timeoutMs = LOCK_TIMEOUT_MS, signal }: CallOptions): RetryPolicy {
  return { timeoutMs, firstPauseMs: 1, longestPauseMs: 200, ...signalOf(signal) };
}

export function acquiredLock(context: HandleContext, { grant, owner, endsAt, options }: AcquiredLock): Lock {
  const { order, grants, onBackgroundError } = context;
  const { target, fencingToken } = grant;
  const { resource } = target;
  /** The length of the last lease that was granted. */
  let expiresMs = options.expiresMs;
  let isReleased = false;
  let timer: NodeJS.Timeout | undefined;

  const lease = createLease(resource, endsAt, {
    moved: planExtension,
    ended() {
      clearTimeout(timer);
      // A release leaves the grant in its turn, because an acquisition that was called earlier may still share it.
      if (!isReleased) removeLease(grants, grant, lease);
    },
  });

  function planExtension(afterMs: number = lease.leftMs() - expiresMs * (1 - EXTEND_AFTER)): void {
    clearTimeout(timer);
    if (options.autoExtend !== true || lease.leftMs() === 0) return;
    timer = setTimeout(keep, Math.max(0, Math.min(afterMs, LONGEST_TIMEOUT_MS))).unref();
  }

  function keep(): void {
    if (lease.leftMs() === 0) return;
    extend(undefined, { timeoutMs: Math.min(lease.leftMs(), LONGEST_TIMEOUT_MS) }).catch((error: unknown) => {
      if (isReleased) return;
      onBackgroundError(error);
      planExtension(expiresMs * EXTEND_AGAIN_AFTER);
    });
  }

  /** @param givenMs undefined repeats the last lease, which an earlier call may still change. */
  function extend(givenMs: number | undefined, extra: CallOptions): Promise<void> {
    const policy = { ...lockPolicy(extra), attemptMs: lease.leftMs() * PART_OF_LEASE };
    return order.inTurn({ type: 'ExtendLock', ...target, expiresMs }, policy, async (send) => {
      if (lease.signal.aborted) throw await whyOver(extra);
      const askedMs = givenMs ?? expiresMs;
      const until = await renewGrant(send, grant, askedMs, [lease]);
      lease.signal.throwIfAborted();
      expiresMs = askedMs;
      lease.endAt(until);
    });
  }

  /** An aborted handle sends no extension, which could keep the lock for nobody. */
  async function whyOver(extra: CallOptions): Promise<unknown> {
    const holder = await context.info(resource, { ...spaceOf(options), ...extra });
    if (holder === undefined || holder.fencingToken === fencingToken) return lease.signal.reason;
    const reason = 'somebody else holds it';
    return new WavetankError({ operation: `ExtendLock ${resource}`, code: 'invalidOwner', reason });
  }

  async function release(extra: CallOptions = {}): Promise<boolean> {
    const wasLive = lease.leftMs() > 0;
    isReleased = true;
    lease.end(wasReleased(target));
    try {
      return await order.inTurn({ type: 'ReleaseLock', ...target }, lockPolicy(extra), async (send) => {
        removeLease(grants, grant, lease);
        return grant.leases.size > 0 ? wasLive : releaseGrant(send, grant);
      });
    } finally {
      removeLease(grants, grant, lease);
    }
  }

  addLease(grants, grant, lease);
  planExtension();
  return {
    resource,
    isAcquired: true,
    owner,
    fencingToken,
    signal: lease.signal,
    leftMs: () => lease.leftMs(),
    extend: (askedMs = options.expiresMs, extra = {}) => extend(askedMs, extra),
    release,
    info: (extra = {}) => context.info(resource, { ...spaceOf(options), ...extra }),
    async [Symbol.asyncDispose]() {
      if (!isReleased) await release().catch(onBackgroundError);
    },
  };
}

/** The result of `acquire` when another owner holds the lock. */
export function refusedLock(resource: string, reason?: string): Lock {
  const refuse = (what: string): never => {
    throw new Error(`${what} of ${resource}: the lock was not acquired; look at isAcquired first`);
  };
  return {
    resource,
    isAcquired: false,
    ...(reason !== undefined && { reason }),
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
