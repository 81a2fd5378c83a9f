/** Locks with leases and fencing tokens. The client waits by polling: the nodes keep no queue and give no fairness. */

import { randomBytes } from 'node:crypto';

import type { HandledFields } from '../../../core/operations/handled-fields.js';
import { LockCode, type LockOperation } from '../../../core/operations/lock-command.js';
import { afterPossibleEffect, isWavetankError, WavetankError } from '../../service/client/error.js';
import { sleepUnlessAborted } from '../../service/client/sleep.js';
import { spaceOf } from './key-options.js';
import { leaseClock } from './lease.js';
import {
  askForGrant,
  isLost,
  loseGrant,
  notExtended,
  renewGrant,
  wasReleased,
  type Grants,
} from './lock-grant.js';
import { acquiredLock, lockPolicy, PART_OF_LEASE, refusedLock } from './lock-handle.js';
import { createLockOrder, keyOf, type LockTarget, type Send } from './lock-order.js';
import type { AcquireOptions, Lock, LockInfo, LockOptions, Locks, Owner } from './lock.js';
import type { ClientPort } from './port.js';
import { unexpectedAnswer } from './request.js';
import { persist } from './retry-policy.js';

const DEFAULT_RETRY_MS = 250;
const MIN_RETRY_MS = 100;
const JITTER_MS = 50;
/** The timeout for releasing a lock after an acquisition with an unknown outcome. */
const GIVE_BACK_MS = 2_000;
/** An acquisition fails if so many of its leases have ended before their answers came. */
const MAX_LATE_GRANTS = 4;

export interface LocksContext {
  readonly port: ClientPort;
  /** How long an acquisition may go without an answer from any node. */
  readonly timeoutMs: number;
  /** Called with errors that no caller awaits: on disposal, and while a lease is extended. */
  readonly onBackgroundError: (error: unknown) => void;
}

export function createLocks({ port, timeoutMs, onBackgroundError }: LocksContext): Locks {
  const order = createLockOrder(port);
  const grants: Grants = new Map();
  const context = { order, grants, info, onBackgroundError };

  async function acquire(resource: string, options: AcquireOptions): Promise<Lock> {
    const { expiresMs, waitMs = 0, retryMs = DEFAULT_RETRY_MS, signal, owner = newOwner() } = options;
    if (waitMs > 0 && !(retryMs > 0)) {
      const reason = `retryMs must be above 0 where waitMs is given, but is ${retryMs}`;
      throw new WavetankError({ operation: `AcquireLock ${resource}`, code: 'invalidInput', reason });
    }
    const target = targetOf(resource, owner, options);
    const policy = {
      ...lockPolicy(options),
      isPatient: true,
      timeoutMs: options.timeoutMs ?? timeoutMs,
      // The lease counts from the first attempt, so a long wait for one node would use up most of it.
      attemptMs: expiresMs * PART_OF_LEASE,
    };
    const waitUntil = performance.now() + waitMs;
    // A flag marks the last attempt. The clock cannot decide that, because a timer may fire a fraction of a millisecond before
    // `waitUntil`.
    let isLast = waitMs <= 0;
    for (;;) {
      const lock = await order
        .inTurn({ type: 'AcquireLock', ...target, expiresMs }, policy, (send) =>
          obtain(send, target, owner, options),
        )
        .catch((error: unknown) => {
          if (options.owner === undefined) giveBack(error, resource, owner, options);
          throw error;
        });
      if (lock.isAcquired) return lock;
      const leftMs = waitUntil - performance.now();
      if (isLast || leftMs <= 0) return lock;
      const pauseMs = retryPause(retryMs);
      isLast = pauseMs >= leftMs;
      await sleepUnlessAborted(Math.min(leftMs, pauseMs), signal);
    }
  }

  /** Gets a handle whose lease still runs, from this client's grant or a new one. If the lock is busy, the handle is not acquired. */
  async function obtain(
    send: Send,
    target: LockTarget,
    owner: Owner,
    options: AcquireOptions,
  ): Promise<Lock> {
    const { expiresMs } = options;
    let grant = grants.get(keyOf(target));
    let tookMs = 0;
    for (let tries = 0; tries < MAX_LATE_GRANTS; tries += 1) {
      // After two late answers, the lease may be shorter than a round trip. The node must then grant that time too.
      const askedMs = tries < 2 ? expiresMs : expiresMs + 2 * Math.ceil(tookMs);
      const askedAt = leaseClock();
      let endsAt: number;
      try {
        if (grant === undefined) {
          const given = await askForGrant(send, target, askedMs, options.owner !== undefined);
          if ('isBusy' in given) return refusedLock(target.resource, given.reason);
          grant = given;
          ({ endsAt } = grant);
        } else endsAt = await renewGrant(send, grant, askedMs, []);
      } catch (error) {
        if (!isLost(error)) throw tries === 0 ? error : afterPossibleEffect(error);
        grant = undefined;
        continue;
      }
      const now = leaseClock();
      if (endsAt > now)
        return acquiredLock(context, { grant, owner, endsAt: Math.min(endsAt, now + expiresMs), options });
      tookMs = now - askedAt;
    }
    throw new WavetankError({
      operation: `AcquireLock ${target.resource}`,
      code: 'unavailable',
      reason: `each lease had ended when its answer came: ask for a longer one than ${expiresMs} ms`,
      isOutcomeUnknown: true,
    });
  }

  /**
   * Releases a lock after an acquisition with an unknown outcome. The caller does not know a generated owner, so the lock would
   * otherwise stay held until its lease ends.
   */
  function giveBack(error: unknown, resource: string, owner: Owner, options: AcquireOptions): void {
    if (!isWavetankError(error) || !error.isOutcomeUnknown || port.isClosed()) return;
    release(resource, owner, { ...spaceOf(options), timeoutMs: GIVE_BACK_MS }).catch(onBackgroundError);
  }

  async function acquireOrThrow(resource: string, options: AcquireOptions): Promise<Lock> {
    const lock = await acquire(resource, options);
    if (lock.isAcquired) return lock;
    const reason = lock.reason ?? 'somebody else holds it: try again later, or give a longer waitMs';
    throw new WavetankError({ operation: `AcquireLock ${resource}`, code: 'alreadyLocked', reason });
  }

  async function extend(
    resource: string,
    owner: Owner,
    expiresMs: number,
    options: LockOptions = {},
  ): Promise<number> {
    const target = targetOf(resource, owner, options);
    const ask = { type: 'ExtendLock', ...target, expiresMs } as const;
    return order.inTurn(ask, lockPolicy(options), async (send) => {
      const grant = grants.get(keyOf(target));
      if (grant !== undefined) {
        try {
          await renewGrant(send, grant, expiresMs, [...grant.leases]);
          return grant.fencingToken;
        } catch (error) {
          // The owner may hold the lock through another client by now.
          if (!isLost(error) || grant.claim === undefined) throw error;
        }
      }
      const settled = await send(ask);
      if (settled.answer.code !== LockCode.extended) throw notExtended(target, settled);
      return settled.answer.fencingToken;
    });
  }

  async function release(resource: string, owner: Owner, options: LockOptions = {}): Promise<boolean> {
    const target = targetOf(resource, owner, options);
    const ask = { type: 'ReleaseLock', ...target } as const;
    return order.inTurn(ask, lockPolicy(options), async (send) => {
      const grant = grants.get(keyOf(target));
      if (grant !== undefined) loseGrant(grant, wasReleased(target));
      return (await send(ask)).answer.code === LockCode.unlocked;
    });
  }

  async function info(resource: string, options: LockOptions = {}): Promise<LockInfo | undefined> {
    const ask = { type: 'GetLock', resource, ...spaceOf(options) } as const;
    const settled = await persist(port, ask, lockPolicy(options));
    const { code, owner, fencingToken, expires } = settled.answer;
    if (code === LockCode.lockDoesNotExist) return undefined;
    if (code !== LockCode.got || owner === null) throw unexpectedAnswer(ask, settled);
    return { owner, fencingToken, expires };
  }

  return { acquireOrThrow, acquire, extend, release, info };
}

function targetOf(resource: string, owner: Owner, options: LockOptions): LockTarget {
  // Bytes are copied, because the caller may change them while a handle uses them.
  const bytes = typeof owner === 'string' ? new TextEncoder().encode(owner) : Uint8Array.from(owner);
  return { resource, owner: bytes, ...spaceOf(options) };
}

function newOwner(): string {
  return randomBytes(16).toString('hex');
}

function retryPause(retryMs: number): number {
  return Math.max(MIN_RETRY_MS, retryMs - JITTER_MS + 2 * JITTER_MS * Math.random());
}

/** A new field needs an option, unless only nodes set it. */
export type Handled = HandledFields<
  LockOperation,
  {
    AcquireLock: 'resource' | 'owner' | 'expiresMs' | 'claim' | 'ephemeral';
    ExtendLock: 'resource' | 'owner' | 'expiresMs' | 'claim' | 'serial' | 'ephemeral';
    ReleaseLock: 'resource' | 'owner' | 'claim' | 'ephemeral';
    GetLock: 'resource' | 'ephemeral';
  }
>;
