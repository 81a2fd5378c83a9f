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
import type { LockEntry } from '../../../../core/partition/lock-entry.js';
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
}

export type Locks = Timeline<LockFact>;

export function writeLock(locks: Locks, moment: Moment, operation: LockWrite): LockOutcome {
  const now = latest(locks, operation.resource);
  const isHeld = now !== undefined && now.owner !== null && !now.lapsed;
  const isOwn = now !== undefined && sameBytes(now.owner, operation.owner);
  const { index, stampedAt } = moment;
  switch (operation.type) {
    case 'AcquireLock': {
      if (isHeld) return isOwn ? told(LockCode.locked, now.token, now.expires) : told(LockCode.busy);
      const { owner, expiresMs } = operation;
      const expires = later(stampedAt, expiresMs);
      const token = now === undefined || now.isRemoved ? moment.floors.firstToken : now.token + 1;
      moment.stamp();
      put(locks, operation.resource, index, {
        owner,
        token,
        expiresMs,
        armedAt: index,
        expires,
        lapsed: false,
      });
      return told(LockCode.locked, token, expires);
    }
    case 'ExtendLock': {
      if (!isHeld) return told(LockCode.lockDoesNotExist);
      if (!isOwn) return told(LockCode.invalidOwner);
      const { expiresMs } = operation;
      const expires = later(stampedAt, expiresMs);
      moment.stamp();
      put(locks, operation.resource, index, { ...now, expiresMs, armedAt: index, expires });
      return told(LockCode.extended, now.token, expires);
    }
    case 'ReleaseLock': {
      // Expiry does not matter here: the last owner may release the lock until somebody else acquires it.
      if (now === undefined || now.owner === null) return told(LockCode.lockDoesNotExist);
      if (!isOwn) return told(LockCode.invalidOwner);
      const freedAtMs = moment.stamp().wall;
      put(locks, operation.resource, index, { ...now, ...NO_LEASE, owner: null, lapsed: false, freedAtMs });
      return told(LockCode.unlocked);
    }
  }
}

const NO_LEASE = { expiresMs: 0, armedAt: 0, expires: ZERO_TIMESTAMP };

/** Expires a lock, if its lease is still the one that was set at index `armedAt`. */
export function endLock(locks: Locks, moment: Moment, resource: string, armedAt: number): void {
  const now = latest(locks, resource);
  if (now === undefined || now.owner === null || now.lapsed || now.armedAt !== armedAt) return;
  put(locks, resource, moment.index, { ...now, ...NO_LEASE, lapsed: true, freedAtMs: moment.stamp().wall });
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
  return `held by [${owner.join(' ')}] with token ${token} (${lease})`;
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
      compareTimestamps(expires, fact.expires) === 0
    : code === LockCode.lockDoesNotExist && fencingToken === 0 && owner === null;
  return same ? undefined : `it was ${describeLock(fact)}`;
}

/** The model repeats the effect of a new field. A workload must send it too. */
export type Handled = HandledFields<
  LockOperation,
  {
    AcquireLock: 'resource' | 'owner' | 'expiresMs' | 'ephemeral';
    ExtendLock: 'resource' | 'owner' | 'expiresMs' | 'ephemeral';
    ReleaseLock: 'resource' | 'owner' | 'ephemeral';
    GetLock: 'resource' | 'ephemeral';
  }
>;
