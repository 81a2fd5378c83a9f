/**
 * Locks with leases and fencing tokens.
 *
 * A lock is free once the expiry of its lease is applied from the log (`endLock`). Its last owner may still release
 * it until another owner acquires it. Tokens continue through release and expiry.
 */

import { ZERO_TIMESTAMP, type Timestamp } from '../clock/hybrid-clock.js';
import { mapGet, mapSet } from '../collections/ordered-map.js';
import { logIndex, type LogIndex } from '../machine/units.js';
import type { Expiry } from '../operations/command.js';
import type { HandledFields } from '../operations/handled-fields.js';
import type { Stamped } from '../operations/log-entry.js';
import { endOfLease, nextStamp, type Answer, type Change, type Contents } from './contents.js';
import { valuesEqual } from './value-reference.js';
import {
  LockCode,
  type AcquireLockOperation,
  type ExtendLockOperation,
  type GetLockOperation,
  type LockOperation,
  type LockOutcome,
  type LockWrite,
  type ReleaseLockOperation,
} from '../operations/lock-command.js';
import { withLeastToken } from './dead/removed.js';
import type { LockEntry } from './lock-entry.js';
import { withRetention } from './contents.js';

export function writeLock(
  contents: Contents,
  index: LogIndex,
  command: Stamped,
  operation: LockWrite,
): Change {
  switch (operation.type) {
    case 'AcquireLock':
      return acquire(contents, index, command, operation);
    case 'ExtendLock':
      return extend(contents, index, command, operation);
    case 'ReleaseLock':
      return release(contents, command, operation);
  }
}

/**
 * Grants a lock. The first grant has fencing token 0, or a token above those of all removed locks. An owner that already holds
 * the lock gets its existing grant; the lease is unchanged.
 */
function acquire(
  contents: Contents,
  index: LogIndex,
  command: Stamped,
  { resource, owner, expiresMs }: AcquireLockOperation,
): Change {
  const current = mapGet(contents.locks, resource);
  if (isHeld(current)) {
    const again = valuesEqual(current.owner, owner);
    return { contents, outcome: again ? grant(LockCode.locked, current) : nothing(LockCode.busy) };
  }
  const lastModified = nextStamp(contents, command.stampedAt);
  const floored = withLeastToken(contents, lastModified);
  const { firstToken = 0, leastToken = 0 } = floored.removed ?? {};
  const floor = firstToken - 1;
  const entry = {
    owner,
    fencingToken: Math.max((current?.fencingToken ?? floor) + 1, leastToken),
    ...lease(index, command, expiresMs),
    lapsed: false,
    lastModified,
  };
  return { contents: withLock(floored, resource, entry), outcome: grant(LockCode.locked, entry) };
}

/** The new lease counts from now. An expired lease cannot be extended, not even by its owner. */
function extend(
  contents: Contents,
  index: LogIndex,
  command: Stamped,
  { resource, owner, expiresMs }: ExtendLockOperation,
): Change {
  const current = mapGet(contents.locks, resource);
  if (!isHeld(current)) return { contents, outcome: nothing(LockCode.lockDoesNotExist) };
  if (!valuesEqual(current.owner, owner)) return { contents, outcome: nothing(LockCode.invalidOwner) };
  const entry = {
    ...current,
    ...lease(index, command, expiresMs),
    lastModified: nextStamp(contents, command.stampedAt),
  };
  return { contents: withLock(contents, resource, entry), outcome: grant(LockCode.extended, entry) };
}

/** A release succeeds even if the lease has expired. */
function release(contents: Contents, command: Stamped, operation: ReleaseLockOperation): Change {
  const { resource, owner } = operation;
  const current = mapGet(contents.locks, resource);
  if (current === undefined || current.owner === null) {
    return { contents, outcome: nothing(LockCode.lockDoesNotExist) };
  }
  if (!valuesEqual(current.owner, owner)) return { contents, outcome: nothing(LockCode.invalidOwner) };
  const entry = {
    owner: null,
    fencingToken: current.fencingToken,
    ...NO_LEASE,
    lapsed: false,
    lastModified: nextStamp(contents, command.stampedAt),
  };
  return { contents: withLock(contents, resource, entry), outcome: nothing(LockCode.unlocked) };
}

export function readLock(contents: Contents, { resource }: GetLockOperation): Answer {
  const current = mapGet(contents.locks, resource);
  if (!isHeld(current)) return { outcome: nothing(LockCode.lockDoesNotExist) };
  return { outcome: { ...grant(LockCode.got, current), owner: current.owner } };
}

/** Applies the expiry of a lock, if it still has the same lease. */
export function endLock(contents: Contents, { name, armedAt }: Expiry, at: Timestamp): Contents {
  const current = mapGet(contents.locks, name);
  if (!isHeld(current) || current.armedAt !== armedAt) return contents;
  const { owner, fencingToken } = current;
  const lastModified = nextStamp(contents, at);
  return withLock(contents, name, { owner, fencingToken, ...NO_LEASE, lapsed: true, lastModified });
}

function isHeld(entry: LockEntry | undefined): entry is LockEntry & { readonly owner: Uint8Array } {
  return entry !== undefined && entry.owner !== null && !entry.lapsed;
}

const NO_LEASE = { expiresMs: 0, armedAt: logIndex(0), expires: ZERO_TIMESTAMP };

function lease(
  index: LogIndex,
  { stampedAt }: Stamped,
  expiresMs: number,
): Pick<LockEntry, 'expiresMs' | 'armedAt' | 'expires'> {
  return { expiresMs, armedAt: index, expires: endOfLease(stampedAt, expiresMs) };
}

function withLock(contents: Contents, resource: string, entry: LockEntry): Contents {
  const { keys, sequences, transactions } = contents;
  const locks = mapSet(contents.locks, resource, entry);
  const next = { keys, locks, sequences, transactions, lastModified: entry.lastModified };
  return withRetention(next, contents);
}

function grant(code: LockCode, { fencingToken, expires }: LockEntry): LockOutcome {
  return { family: 'lock', code, fencingToken, owner: null, expires };
}

function nothing(code: LockCode): LockOutcome {
  return { family: 'lock', code, fencingToken: 0, owner: null, expires: ZERO_TIMESTAMP };
}

/** A new field takes effect here. */
export type Handled = HandledFields<
  LockOperation,
  {
    AcquireLock: 'resource' | 'owner' | 'expiresMs' | 'ephemeral';
    ExtendLock: 'resource' | 'owner' | 'expiresMs' | 'ephemeral';
    ReleaseLock: 'resource' | 'owner' | 'ephemeral';
    GetLock: 'resource' | 'ephemeral';
  }
>;
