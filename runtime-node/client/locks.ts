/** Locks with leases and fencing tokens. The client waits by polling: the nodes keep no queue and give no fairness. */

import { randomBytes } from 'node:crypto';

import type { HandledFields } from '../../core/operations/handled-fields.js';
import { LockCode, type LockOperation } from '../../core/operations/lock-command.js';
import { afterPossibleEffect, WavetankError, type WavetankErrorCode } from './common/error.js';
import { spaceOf } from './key-options.js';
import {
  acquiredLock,
  refusedLock,
  type AcquireOptions,
  type LockOptions,
  type Locks,
  type Owner,
} from './lock.js';
import type { AnswerTo, ClientPort, PointRequest, Settled } from './port.js';
import { unexpectedAnswer } from './request.js';
import { persist } from './retry-policy.js';
import { signalOf, sleepUnlessAborted } from './common/sleep.js';
import { suspendedMs } from './suspension.js';

/** The default timeout of `release`, `extend` and `info`. */
const LOCK_TIMEOUT_MS = 30_000;
const PAUSES = { firstPauseMs: 1, longestPauseMs: 200 } as const;
/** An attempt to acquire waits for one node for at most this fraction of the lease. */
const PART_OF_LEASE = 1 / 4;
const DEFAULT_RETRY_MS = 250;
const MIN_RETRY_MS = 100;
const JITTER_MS = 50;
/** The timeout for releasing a lock after an acquisition with an unknown outcome. */
const GIVE_BACK_MS = 2_000;

export interface LocksContext {
  readonly port: ClientPort;
  /** How long an acquisition may go without an answer from any node. */
  readonly timeoutMs: number;
  /** Called with errors that no caller awaits: on disposal, and while a lease is extended. */
  readonly onBackgroundError: (error: unknown) => void;
}

export function createLocks({ port, timeoutMs, onBackgroundError }: LocksContext): Locks {
  const locks: Locks = {
    async acquire(resource, options) {
      const { expiresMs, waitMs = 0, retryMs = DEFAULT_RETRY_MS, signal, owner = newOwner() } = options;
      if (waitMs > 0 && !(retryMs > 0)) {
        const reason = `retryMs must be above 0 where waitMs is given, but is ${retryMs}`;
        throw new WavetankError({ operation: `AcquireLock ${resource}`, code: 'invalidInput', reason });
      }
      const ask = {
        type: 'AcquireLock',
        resource,
        owner: ownerBytes(owner),
        expiresMs,
        ...spaceOf(options),
      } as const;
      const policy = {
        isPatient: true,
        timeoutMs: options.timeoutMs ?? timeoutMs,
        // The lease counts from the first attempt, so a long wait for one node would use up most of it.
        attemptMs: expiresMs * PART_OF_LEASE,
        ...PAUSES,
      };
      const waitUntil = performance.now() + waitMs;
      // A flag marks the last attempt. The clock cannot decide that, because a timer may fire a fraction of a millisecond before
      // `waitUntil`.
      let isLast = waitMs <= 0;
      let wasUncertain = false;
      for (;;) {
        const suspendedBefore = suspendedMs();
        const settled = await persist(port, ask, { ...policy, ...signalOf(signal) }).catch(
          (last: unknown) => {
            const error = wasUncertain ? afterPossibleEffect(last) : last;
            giveBack(error, resource, options, owner);
            throw error;
          },
        );
        const { code, fencingToken } = settled.answer;
        if (code === LockCode.locked) {
          const startedAt = settled.startedAt + suspendedBefore;
          return acquiredLock({
            locks,
            resource,
            owner,
            fencingToken,
            startedAt,
            options,
            onBackgroundError,
          });
        }
        wasUncertain ||= settled.wasUncertain;
        if (code !== LockCode.busy) throw unexpectedAnswer(ask, { ...settled, wasUncertain });
        const leftMs = waitUntil - performance.now();
        if (isLast || leftMs <= 0) return refusedLock(resource);
        const pauseMs = retryPause(retryMs);
        isLast = pauseMs >= leftMs;
        await sleepUnlessAborted(Math.min(leftMs, pauseMs), signal);
      }
    },
    async extend(resource, owner, expiresMs, options = {}) {
      const fields = { resource, owner: ownerBytes(owner), expiresMs, ...spaceOf(options) };
      const ask = { type: 'ExtendLock', ...fields } as const;
      const settled = await point(ask, options);
      if (settled.answer.code !== LockCode.extended) throw refusal(ask, settled);
      return settled.answer.fencingToken;
    },
    async release(resource, owner, options = {}) {
      const ask = { type: 'ReleaseLock', resource, owner: ownerBytes(owner), ...spaceOf(options) } as const;
      const settled = await point(ask, options);
      const { code } = settled.answer;
      if (code === LockCode.unlocked) return true;
      if (code === LockCode.lockDoesNotExist || code === LockCode.invalidOwner) return false;
      throw unexpectedAnswer(ask, settled);
    },
    async info(resource, options = {}) {
      const ask = { type: 'GetLock', resource, ...spaceOf(options) } as const;
      const settled = await point(ask, options);
      const { code, owner, fencingToken, expires } = settled.answer;
      if (code === LockCode.lockDoesNotExist) return undefined;
      if (code !== LockCode.got || owner === null) throw unexpectedAnswer(ask, settled);
      return { owner, fencingToken, expires };
    },
  };

  function point<A extends PointRequest>(ask: A, options: LockOptions): Promise<Settled<A>> {
    return persist(port, ask, { timeoutMs: LOCK_TIMEOUT_MS, ...PAUSES, ...options });
  }

  /**
   * Releases a lock after an acquisition with an unknown outcome. The caller does not know a generated owner, so the lock would
   * otherwise stay held until its lease ends.
   */
  function giveBack(error: unknown, resource: string, options: AcquireOptions, owner: Owner): void {
    const isUnknown = error instanceof WavetankError && error.isOutcomeUnknown;
    if (!isUnknown || options.owner !== undefined || port.isClosed()) return;
    locks.release(resource, owner, { ...spaceOf(options), timeoutMs: GIVE_BACK_MS }).catch(onBackgroundError);
  }

  return locks;
}

function newOwner(): string {
  return randomBytes(16).toString('hex');
}

export function ownerBytes(owner: Owner): Uint8Array {
  return typeof owner === 'string' ? new TextEncoder().encode(owner) : owner;
}

function retryPause(retryMs: number): number {
  return Math.max(MIN_RETRY_MS, retryMs - JITTER_MS + 2 * JITTER_MS * Math.random());
}

const REFUSALS: Readonly<Record<number, readonly [WavetankErrorCode, string]>> = {
  [LockCode.lockDoesNotExist]: ['lockDoesNotExist', 'nobody holds it'],
  [LockCode.invalidOwner]: ['invalidOwner', 'somebody else holds it'],
};

function refusal(ask: PointRequest, settled: Settled<PointRequest>): WavetankError {
  const { answer, attempts, endpoint } = settled;
  const known = REFUSALS[(answer as AnswerTo<PointRequest>).code];
  if (known === undefined) return unexpectedAnswer(ask, settled);
  const [code, reason] = known;
  const operation = 'resource' in ask ? `${ask.type} ${ask.resource}` : ask.type;
  return new WavetankError({
    operation,
    code,
    reason,
    attempts,
    endpoint,
    isOutcomeUnknown: settled.wasUncertain,
  });
}

/** A new field needs an option, unless only nodes set it. */
export type Handled = HandledFields<
  LockOperation,
  {
    AcquireLock: 'resource' | 'owner' | 'expiresMs' | 'ephemeral';
    ExtendLock: 'resource' | 'owner' | 'expiresMs' | 'ephemeral';
    ReleaseLock: 'resource' | 'owner' | 'ephemeral';
    GetLock: 'resource' | 'ephemeral';
  }
>;
