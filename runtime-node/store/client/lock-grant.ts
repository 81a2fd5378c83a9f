/**
 * The grants that a client holds. All its handles for one lock and owner share one grant, so the node's lease covers the longest
 * of theirs, and only the last one releases the lock. Handles in other clients have other claims, which the nodes keep apart
 * (`core/partition/locks.ts`).
 *
 * Each function that takes `send` must run in its turn (`lock-order.ts`).
 */

import { LockCode, type ExtendLockOperation } from '../../../core/operations/lock-command.js';
import { isWavetankError, WavetankError } from '../../service/client/error.js';
import { leaseClock, type Lease } from './lease.js';
import { keyOf, type LockTarget, type Send } from './lock-order.js';
import type { Settled } from './port.js';
import { suspendedMs } from './suspension.js';

export interface Grant {
  readonly target: LockTarget;
  readonly fencingToken: number;
  readonly claim: number;
  /** The leases of its handles. */
  readonly leases: Set<Lease>;
  /** The number of the last extension. */
  serial: number;
  /** The node keeps the grant at least until this time, by `leaseClock`. */
  endsAt: number;
}

/** The grants that have handles, by `keyOf`. */
export type Grants = Map<string, Grant>;

export function addLease(grants: Grants, grant: Grant, lease: Lease): void {
  grant.leases.add(lease);
  grants.set(keyOf(grant.target), grant);
}

export function removeLease(grants: Grants, grant: Grant, lease: Lease): void {
  const key = keyOf(grant.target);
  grant.leases.delete(lease);
  if (grant.leases.size === 0 && grants.get(key) === grant) grants.delete(key);
}

/** Another holder has the lock, or may have it. */
export interface Busy {
  readonly isBusy: true;
  readonly reason: string | undefined;
}

/** What one request for a lock asks for. All requests of a waiter have one claim, by which the leader knows its place. */
export interface Wish {
  readonly expiresMs: number;
  readonly claim: number;
  readonly waitMs?: number;
}

/** Asks for the lock. */
export async function askForGrant(send: Send, target: LockTarget, wish: Wish): Promise<Grant | Busy> {
  const { expiresMs, claim } = wish;
  const suspendedBefore = suspendedMs();
  const { answer, startedAt, attempts, endpoint } = await send({ type: 'AcquireLock', ...target, ...wish });
  const { code, fencingToken, grantedMs = expiresMs } = answer;
  // Without a new lease, the lock belongs to another holder with the same name, who can release it at any time.
  if (code === LockCode.busy || grantedMs === 0) return { isBusy: true, reason: answer.reason };
  // Without the claim, a late release of this handle could free a later grant of the same owner.
  if (answer.isClaimed !== true)
    throw new WavetankError({
      operation: `AcquireLock ${target.resource}`,
      code: 'unexpected',
      reason:
        'the cluster is too old for this client. Upgrade and finalize it before its clients. The lock is held until its lease ends',
      isOutcomeUnknown: true,
      attempts,
      endpoint,
    });
  const endsAt = startedAt + suspendedBefore + grantedMs;
  return { target, fencingToken, claim, leases: new Set(), serial: 0, endsAt };
}

/**
 * Extends a grant, and returns until when `askedMs` may be counted on.
 *
 * @param replaced the leases that give way to the new one, if it is shorter. The others stay covered.
 * @throws WavetankError
 */
export async function renewGrant(
  send: Send,
  grant: Grant,
  askedMs: number,
  replaced: readonly Lease[],
): Promise<number> {
  const { target, claim, leases } = grant;
  if (!Number.isSafeInteger(askedMs) || askedMs < 1) {
    const reason = `expiresMs must be a whole number of 1 or more, but is ${askedMs}`;
    throw new WavetankError({ operation: `ExtendLock ${target.resource}`, code: 'invalidInput', reason });
  }
  // The node may shorten its lease as soon as the request is sent, and the answer may be lost.
  const earliestEnd = leaseClock() + askedMs;
  for (const lease of replaced) lease.limitTo(earliestEnd);
  grant.endsAt = Math.min(grant.endsAt, earliestEnd);
  const kept = [...leases].filter((lease) => !replaced.includes(lease));
  const expiresMs = kept.reduce((longest, lease) => Math.max(longest, Math.ceil(lease.leftMs())), askedMs);
  grant.serial += 1;
  const suspendedBefore = suspendedMs();
  const settled = await send({ type: 'ExtendLock', ...target, expiresMs, claim, serial: grant.serial });
  const { code, grantedMs = expiresMs } = settled.answer;
  if (code !== LockCode.extended) {
    const error = notExtended(target, settled);
    loseGrant(grant, error);
    throw error;
  }
  const startedAt = settled.startedAt + suspendedBefore;
  grant.endsAt = startedAt + grantedMs;
  return startedAt + Math.min(askedMs, grantedMs);
}

/** Releases a grant that has no handles left. Returns false if it was no longer held. */
export async function releaseGrant(send: Send, grant: Grant): Promise<boolean> {
  const { target, claim } = grant;
  grant.endsAt = -Infinity;
  const { answer } = await send({ type: 'ReleaseLock', ...target, claim });
  return answer.code === LockCode.unlocked;
}

/** Aborts all handles of a grant. */
export function loseGrant(grant: Grant, reason: WavetankError): void {
  grant.endsAt = -Infinity;
  for (const lease of grant.leases) lease.end(reason);
}

export function notExtended({ resource }: LockTarget, settled: Settled<ExtendLockOperation>): WavetankError {
  const { answer, attempts, endpoint, wasUncertain } = settled;
  const isFree = answer.code === LockCode.lockDoesNotExist;
  return new WavetankError({
    operation: `ExtendLock ${resource}`,
    code: isFree ? 'lockDoesNotExist' : 'invalidOwner',
    reason: isFree ? 'nobody holds it' : 'somebody else holds it',
    attempts,
    endpoint,
    isOutcomeUnknown: wasUncertain,
  });
}

export function isLost(error: unknown): boolean {
  return isWavetankError(error) && (error.code === 'lockDoesNotExist' || error.code === 'invalidOwner');
}

export function wasReleased({ resource }: LockTarget): WavetankError {
  return new WavetankError({
    operation: `ReleaseLock ${resource}`,
    code: 'lockDoesNotExist',
    reason: 'released',
  });
}
