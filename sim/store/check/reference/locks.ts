/** The model of locks after each committed command, and of the answers about them. */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../../../../core/clock/hybrid-clock.js';
import type { Outcome } from '../../../../core/operations/command.js';
import type { HandledFields } from '../../../../core/operations/handled-fields.js';
import {
  LockCode,
  type GetLockOperation,
  type LockOperation,
  type LockOutcome,
  type LockWrite,
} from '../../../../core/operations/lock-command.js';
import type { LockEntry, NextLease } from '../../../../core/partition/lock-entry.js';
import { later, type Moment } from './keys.js';
import { latest, put, sameBytes, stateAt, type Timeline } from './timeline.js';

export interface LockFact {
  readonly owner: Uint8Array | null;
  readonly token: number;
  readonly expiresMs: number;
  readonly armedAt: number;
  readonly expires: Timestamp;
  readonly lapsed: boolean;
  /** The wall time of its release or expiry; absent while it is held. */
  readonly freedAtMs?: number;
  /** Set when the lock's entry was removed, so that replicas must no longer have it. */
  readonly isRemoved?: true;
  readonly claim?: number | undefined;
  readonly serial?: number | undefined;
  readonly isInherited?: true | undefined;
  readonly next?: NextLease | undefined;
}

export type Locks = Timeline<LockFact>;

export function writeLock(locks: Locks, moment: Moment, operation: LockWrite): LockOutcome {
  const now = latest(locks, operation.resource);
  const isHeld = now !== undefined && now.owner !== null && !now.lapsed;
  const isOwn = now !== undefined && sameBytes(now.owner, operation.owner);
  const { index, stampedAt } = moment;
  const { claim } = operation;
  const hasClaims = now?.claim !== undefined || now?.isInherited === true;
  const keep = (fact: LockFact, code: LockCode, grantedMs: number): LockOutcome => {
    moment.stamp();
    put(locks, operation.resource, index, fact);
    return {
      ...told(code, fact.token, shownEnd(fact)),
      grantedMs,
      ...(claim !== undefined && { isClaimed: true }),
    };
  };
  switch (operation.type) {
    case 'AcquireLock': {
      const { owner, expiresMs, waitedMs = 0 } = operation;
      if (operation.givesUp === true) return told(LockCode.busy);
      if (!isHeld) {
        const token = now === undefined || now.isRemoved ? moment.floors.firstToken : now.token + 1;
        const fact = { owner, token, ...leaseFrom(moment, expiresMs), lapsed: false, claim };
        return keep(fact, LockCode.locked, waitedMs + expiresMs);
      }
      if (!isOwn) return told(LockCode.busy);
      if (claim === undefined || !hasClaims)
        return { ...told(LockCode.locked, now.token, shownEnd(now)), grantedMs: 0 };
      if (claim === now.claim)
        return keep(renewed(now, moment, expiresMs, false), LockCode.locked, waitedMs + expiresMs);
      const earlier = now.next && leaseFrom(moment, Math.max(now.expiresMs, now.next.expiresMs));
      const next = { expiresMs, expires: later(stampedAt, expiresMs) };
      const fact = { ...now, ...earlier, ...NO_CLAIMS, claim, isInherited: true, next } as const;
      return keep(fact, LockCode.locked, waitedMs + expiresMs);
    }
    case 'ExtendLock': {
      if (!isHeld) return told(LockCode.lockDoesNotExist);
      const { expiresMs, serial } = operation;
      const isNewest = claim === now.claim && (serial ?? 0) >= (now.serial ?? 0);
      if (!isOwn || (claim !== undefined && !isNewest)) return told(LockCode.invalidOwner);
      const fact = renewed(now, moment, expiresMs, claim !== undefined || !hasClaims);
      return keep({ ...fact, serial: serial ?? now.serial }, LockCode.extended, expiresMs);
    }
    case 'ReleaseLock': {
      // Expiry does not matter here: the last owner may release the lock until somebody else acquires it.
      if (now === undefined || now.owner === null) return told(LockCode.lockDoesNotExist);
      if (!isOwn || (isHeld && claim !== undefined && claim !== now.claim))
        return told(LockCode.invalidOwner);
      const freedAtMs = moment.stamp().wall;
      const fact =
        claim !== undefined && now.isInherited
          ? { ...now, ...NO_CLAIMS, isInherited: now.isInherited }
          : { ...now, ...NO_LEASE, owner: null, lapsed: false, freedAtMs };
      put(locks, operation.resource, index, fact);
      return told(LockCode.unlocked);
    }
  }
}

const NO_CLAIMS = { claim: undefined, serial: undefined, isInherited: undefined, next: undefined };
const NO_LEASE = { expiresMs: 0, armedAt: 0, expires: ZERO_TIMESTAMP, ...NO_CLAIMS };

function leaseFrom(
  { index, stampedAt }: Moment,
  expiresMs: number,
): Pick<LockFact, 'expiresMs' | 'armedAt' | 'expires'> {
  return { expiresMs, armedAt: index, expires: later(stampedAt, expiresMs) };
}

/** A lease that must not end the running one waits for its end. */
function renewed(now: LockFact, moment: Moment, expiresMs: number, mayShorten: boolean): LockFact {
  if (!mayShorten && expiresMs < (now.next?.expiresMs ?? 0)) return now;
  const lease = leaseFrom(moment, expiresMs);
  const mustWait = now.isInherited === true || (!mayShorten && expiresMs < now.expiresMs);
  return mustWait
    ? { ...now, next: { expiresMs, expires: lease.expires } }
    : { ...now, ...lease, next: undefined };
}

function shownEnd({ expires, next }: LockFact): Timestamp {
  return next === undefined || compareTimestamps(expires, next.expires) >= 0 ? expires : next.expires;
}

/** Ends the lease of a lock, if it is still the one that was set at index `armedAt`. */
export function endLock(locks: Locks, moment: Moment, resource: string, armedAt: number): void {
  const now = latest(locks, resource);
  if (now === undefined || now.owner === null || now.lapsed || now.armedAt !== armedAt) return;
  const freedAtMs = moment.stamp().wall;
  const fact =
    now.next === undefined
      ? { ...now, ...NO_LEASE, lapsed: true, freedAtMs }
      : { ...now, ...now.next, armedAt: moment.index, isInherited: undefined, next: undefined };
  put(locks, resource, moment.index, fact);
}

function told(code: LockCode, fencingToken = 0, expires: Timestamp = ZERO_TIMESTAMP): LockOutcome {
  return { family: 'lock', code, fencingToken, owner: null, expires };
}

/** Describes how a replica's lock differs from the model; undefined if they match. */
export function wrongLock(fact: LockFact | undefined, found: LockEntry | undefined): string | undefined {
  if (fact?.isRemoved) return found === undefined ? undefined : 'still, but it must be removed';
  if (fact === undefined && found === undefined) return undefined;
  const same =
    fact !== undefined &&
    found !== undefined &&
    found.fencingToken === fact.token &&
    sameBytes(found.owner, fact.owner) &&
    found.lapsed === fact.lapsed &&
    found.expiresMs === fact.expiresMs &&
    found.armedAt === fact.armedAt &&
    describeClaims(found) === describeClaims(fact) &&
    compareTimestamps(found.expires, fact.expires) === 0;
  if (same) return undefined;
  const seen = found && { ...found, token: found.fencingToken };
  return `${describeLock(seen)}, but it must be ${describeLock(fact)}`;
}

export function describeLock(fact: LockFact | undefined): string {
  if (fact === undefined) return 'never held';
  const { owner, token, expiresMs, armedAt, lapsed } = fact;
  if (owner === null) return `free after token ${token}`;
  const lease = lapsed ? 'over' : `${expiresMs} ms from index ${armedAt} on`;
  return `held by [${owner.join(' ')}] with token ${token} (${lease})${describeClaims(fact)}`;
}

function describeClaims({
  claim,
  serial = 0,
  isInherited,
  next,
}: Pick<LockFact, keyof typeof NO_CLAIMS>): string {
  return (
    (claim === undefined ? '' : `, claim ${claim} at serial ${serial}`) +
    (isInherited ? ', inherited' : '') +
    (next === undefined ? '' : `, then ${next.expiresMs} ms`)
  );
}

/** Describes what is wrong with an answer about the holder at an index; undefined if it is right. */
export function wrongLockRead(
  locks: Locks,
  index: number,
  { resource }: GetLockOperation,
  outcome: Outcome,
): string | undefined {
  if (outcome.family !== 'lock') return 'no outcome of a lock';
  const fact = stateAt(locks, resource, index);
  const isHeld = fact !== undefined && fact.owner !== null && !fact.lapsed;
  const { code, fencingToken, owner, expires } = outcome;
  const same = isHeld
    ? code === LockCode.got &&
      fencingToken === fact.token &&
      sameBytes(owner, fact.owner) &&
      compareTimestamps(expires, shownEnd(fact)) === 0
    : code === LockCode.lockDoesNotExist && fencingToken === 0 && owner === null;
  return same ? undefined : `it was ${describeLock(fact)}`;
}

/** The model repeats the effect of a new field. A workload must send it too. */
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
