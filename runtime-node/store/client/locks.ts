/** Locks with leases and fencing tokens. A call that waits for a lock does so at the leader (`lock-waiter.ts`). */

import { randomBytes } from 'node:crypto';

import type { HandledFields } from '../../../core/operations/handled-fields.js';
import { LockCode, type LockOperation } from '../../../core/operations/lock-command.js';
import { afterPossibleEffect, isWavetankError, WavetankError } from '../../service/client/error.js';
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
import { createLockOrder, keyOf, randomNumber, type LockTarget, type Send } from './lock-order.js';
import { waitsOf } from './lock-waiter.js';
import type { AcquireOptions, Lock, LockInfo, LockOptions, Locks, Owner } from './lock.js';
import { createOpenWaits, type OpenWaits } from './open-waits.js';
import type { ClientPort } from './port.js';
import { unexpectedAnswer } from './request.js';
import { persist } from './retry-policy.js';

const DEFAULT_RETRY_MS = 250;
/** For this long after a lock was busy, a client expects to wait for it. It remembers at most this many locks. */
const CONTENDED_MS = 2_000;
const MAX_CONTENDED = 1_000;
const NO_OWNER = new Uint8Array(0);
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

export function createLocks({ port, timeoutMs, onBackgroundError }: LocksContext): {
  readonly locks: Locks;
  readonly endWaits: OpenWaits['end'];
} {
  const waits = createOpenWaits(GIVE_BACK_MS);
  const order = createLockOrder(port);
  const grants: Grants = new Map();
  const contendedUntil = new Map<string, number>();
  const context = { order, grants, info, onBackgroundError };

  function acquire(resource: string, options: AcquireOptions): Promise<Lock> {
    if (!((options.waitMs ?? 0) > 0)) return acquireInTurn(resource, options);
    return waits.run(options.signal, (signal) => acquireInTurn(resource, { ...options, signal }));
  }

  async function acquireInTurn(resource: string, options: AcquireOptions): Promise<Lock> {
    const { expiresMs, waitMs = 0, retryMs = DEFAULT_RETRY_MS, signal, owner = newOwner() } = options;
    if (waitMs > 0 && !(retryMs > 0)) {
      const reason = `retryMs must be above 0 where waitMs is given, but is ${retryMs}`;
      throw new WavetankError({ operation: `AcquireLock ${resource}`, code: 'invalidInput', reason });
    }
    const target = targetOf(resource, owner, options);
    const policy = {
      ...lockPolicy(options),
      isPatient: true,
      // A second execution with the same claim only renews the lease.
      isIdempotent: waitMs > 0,
      timeoutMs: options.timeoutMs ?? timeoutMs,
      // The lease counts from the first attempt, so a long wait for one node would use up most of it.
      attemptMs: expiresMs * PART_OF_LEASE,
    };
    const name = keyOf({ ...target, owner: NO_OWNER });
    const isContended = (contendedUntil.get(name) ?? 0) > performance.now();
    const waiter = { claim: randomNumber() };
    const request = { type: 'AcquireLock', ...target, expiresMs } as const;
    let lock: Lock | undefined;
    try {
      for await (const askedMs of waitsOf({
        waitMs,
        retryMs,
        timeoutMs: policy.timeoutMs,
        signal,
        isContended,
      })) {
        lock = await order.inTurn(request, policy, (send) =>
          obtain(send, target, owner, options, waiter, askedMs),
        );
        if (lock.isAcquired) break;
        if (askedMs !== undefined) noteContention(name);
      }
    } catch (error) {
      giveBack(error, target, options, waiter.claim);
      throw error;
    }
    return lock as Lock;
  }

  function noteContention(name: string): void {
    if (contendedUntil.size >= MAX_CONTENDED) contendedUntil.clear();
    contendedUntil.set(name, performance.now() + CONTENDED_MS);
  }

  /** Gets a handle whose lease still runs, from this client's grant or a new one. If the lock is busy, the handle is not acquired. */
  async function obtain(
    send: Send,
    target: LockTarget,
    owner: Owner,
    options: AcquireOptions,
    waiter: { claim: number },
    waitMs: number | undefined,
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
          if (tries > 0) waiter.claim = randomNumber();
          const wish = { expiresMs: askedMs, claim: waiter.claim, ...(waitMs !== undefined && { waitMs }) };
          const given = await askForGrant(send, target, wish);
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
   * Ends what a failed acquisition may have left: its place in the line, and the lock itself if its outcome is unknown. The caller
   * does not know a generated owner. The lock of a named owner is released only with the claim of this call.
   */
  function giveBack(error: unknown, target: LockTarget, options: AcquireOptions, claim: number): void {
    if (!isWavetankError(error) || port.isClosed()) return;
    const mayHavePlace = (options.waitMs ?? 0) > 0 && (error.isOutcomeUnknown || error.code === 'cancelled');
    const mayHaveLock = error.isOutcomeUnknown && options.owner === undefined;
    const releases = [...(mayHavePlace ? [{ claim }] : []), ...(mayHaveLock ? [{}] : [])];
    for (const claimed of releases) {
      const ask = { type: 'ReleaseLock', ...target, ...claimed } as const;
      const released = order.inTurn(ask, lockPolicy({ timeoutMs: GIVE_BACK_MS }), (send) => send(ask));
      if ('claim' in claimed) waits.leaving(released);
      else released.catch(onBackgroundError);
    }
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
          if (!isLost(error)) throw error;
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

  return { locks: { acquireOrThrow, acquire, extend, release, info }, endWaits: () => waits.end() };
}

function targetOf(resource: string, owner: Owner, options: LockOptions): LockTarget {
  // Bytes are copied, because the caller may change them while a handle uses them.
  const bytes = typeof owner === 'string' ? new TextEncoder().encode(owner) : Uint8Array.from(owner);
  return { resource, owner: bytes, ...spaceOf(options) };
}

function newOwner(): string {
  return randomBytes(16).toString('hex');
}

/** A new field needs an option, unless only nodes set it. */
export type Handled = HandledFields<
  LockOperation,
  {
    AcquireLock:
      'resource' | 'owner' | 'expiresMs' | 'claim' | 'waitMs' | 'waitedMs' | 'givesUp' | 'ephemeral';
    ExtendLock: 'resource' | 'owner' | 'expiresMs' | 'claim' | 'serial' | 'ephemeral';
    ReleaseLock: 'resource' | 'owner' | 'claim' | 'ephemeral';
    GetLock: 'resource' | 'ephemeral';
  }
>;
