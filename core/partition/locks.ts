/**
 * Locks with leases and fencing tokens.
 *
 * A lock is free once the expiry of its lease is applied from the log (`endLock`). Its last owner may still release
 * it until another owner acquires it. Tokens continue through release and expiry.
 *
 * One owner may acquire a lock several times: a worker restarts, or two processes have one name. A *claim* tells these
 * acquisitions apart. Only the newest claim can extend or release the lock, and it cannot end a lease that an earlier claim
 * counts on:
 *
 *   1. Claim A has a lease. Claim B acquires the lock, and inherits that lease. Its own lease waits as `next`.
 *   2. A cannot extend any more, so its holder stops when the inherited lease ends, at the latest.
 *   3. If B releases before that, only `next` is dropped. Otherwise `next` begins when the inherited lease expires.
 *
 * No clock tells a replica which of two leases ends later. So they run one after the other, and the lock may last for their sum.
 * Requests without a claim follow Kahuna's rules, but they do not shorten the lease of a claim.
 *
 * A cluster cannot know who holds a lock after a restore. So a restored lease has no owner (`UNKNOWN_OWNER`), and only blocks.
 */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../clock/hybrid-clock.js';
import { mapGet, mapSet } from '../collections/ordered-map.js';
import { utf8Bytes } from '../data/utf8.js';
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
import type { LockEntry, NextLease } from './lock-entry.js';
import { withRetention } from './contents.js';

/** No request has an empty owner, so nobody can extend such a lease, acquire it again or release it by mistake. */
export const UNKNOWN_OWNER: Uint8Array = new Uint8Array(0);

/** The owner that an operator gives to release a lease of `UNKNOWN_OWNER`. */
const OPERATOR = utf8Bytes('after-restore');
const RESTORED =
  'a holder from before the restore may still have it: wait until its lease ends, or free it with `wavetank unlock NAME --owner after-restore`';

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

/** Grants a lock. The first grant has fencing token 0, or a token above those of all removed locks. */
function acquire(
  contents: Contents,
  index: LogIndex,
  command: Stamped,
  operation: AcquireLockOperation,
): Change {
  const { resource, owner, expiresMs, claim, waitedMs = 0 } = operation;
  const reason = reasonOfLockWait(contents);
  if (reason !== undefined) return { contents, outcome: nothing(LockCode.busy), reason };
  const current = mapGet(contents.locks, resource);
  if (isHeld(current) && isRestored(current))
    return { contents, outcome: nothing(LockCode.busy), reason: RESTORED };
  if (operation.givesUp === true) return { contents, outcome: nothing(LockCode.busy) };
  if (isHeld(current)) {
    if (!valuesEqual(current.owner, owner)) return { contents, outcome: nothing(LockCode.busy) };
    // A holder without a claim can release the lock at any time, so no claim can share it.
    if (claim === undefined || !hasClaims(current))
      return { contents, outcome: grant(LockCode.locked, current, 0) };
    const claimed =
      claim === current.claim
        ? prolonged(current, index, command, expiresMs)
        : inherited(current, index, command, expiresMs, claim);
    const entry = { ...claimed, lastModified: nextStamp(contents, command.stampedAt) };
    const outcome = grant(LockCode.locked, entry, waitedMs + expiresMs, claim);
    return { contents: withLock(contents, resource, entry), outcome };
  }
  const lastModified = nextStamp(contents, command.stampedAt);
  const floored = withLeastToken(contents, lastModified.wall);
  const { firstToken = 0, leastToken = 0 } = floored.removed ?? {};
  const floor = firstToken - 1;
  const entry = {
    owner,
    fencingToken: Math.max((current?.fencingToken ?? floor) + 1, leastToken),
    ...lease(index, command, expiresMs),
    lapsed: false,
    lastModified,
    ...(claim !== undefined && { claim }),
  };
  const outcome = grant(LockCode.locked, entry, waitedMs + expiresMs, claim);
  return { contents: withLock(floored, resource, entry), outcome };
}

/** Why the partition grants no lock yet (`backup/lock-wait.ts`); undefined if it does. */
export function reasonOfLockWait({ clock }: Contents): string | undefined {
  if (clock?.locksFromMs === undefined) return undefined;
  const leftMs = clock.locksFromMs - clock.nowMs;
  return `a holder from before the restore or recovery may still have it: no lock is granted for ${leftMs} ms`;
}

/** What a request would find now. `own`: its owner holds the lock, and the request has no need to wait for that. */
export function lockStateFor(
  contents: Contents,
  { resource, owner, claim }: AcquireLockOperation,
): 'free' | 'own' | 'busy' {
  const current = mapGet(contents.locks, resource);
  if (!isHeld(current)) return 'free';
  return valuesEqual(current.owner, owner) && (claim === undefined || hasClaims(current)) ? 'own' : 'busy';
}

/** Whether a release would end the lease that runs now. */
export function wouldFree(contents: Contents, { resource, owner, claim }: ReleaseLockOperation): boolean {
  const current = mapGet(contents.locks, resource);
  if (!isHeld(current) || !valuesEqual(current.owner, owner)) return false;
  return claim === undefined || (claim === current.claim && current.isInherited !== true);
}

/** Passes a held lock to a new claim. The inherited lease covers all that was promised to earlier claims. */
function inherited(
  { serial: _, ...current }: LockEntry,
  index: LogIndex,
  command: Stamped,
  expiresMs: number,
  claim: number,
): LockEntry {
  const promised = current.next && lease(index, command, longestOf(current));
  return { ...current, ...promised, claim, isInherited: true, next: nextLease(command, expiresMs) };
}

/** The new lease counts from now. An expired lease cannot be extended, not even by its owner. */
function extend(
  contents: Contents,
  index: LogIndex,
  command: Stamped,
  { resource, owner, expiresMs, claim, serial }: ExtendLockOperation,
): Change {
  const current = mapGet(contents.locks, resource);
  if (!isHeld(current)) return { contents, outcome: nothing(LockCode.lockDoesNotExist) };
  const isOutdated =
    claim !== undefined && (claim !== current.claim || (serial ?? 0) < (current.serial ?? 0));
  if (!valuesEqual(current.owner, owner) || isOutdated)
    return { contents, outcome: nothing(LockCode.invalidOwner) };
  const renew = claim === undefined && hasClaims(current) ? prolonged : replaced;
  const entry = {
    ...renew(current, index, command, expiresMs),
    ...(serial !== undefined && { serial }),
    lastModified: nextStamp(contents, command.stampedAt),
  };
  const outcome = grant(LockCode.extended, entry, expiresMs, claim);
  return { contents: withLock(contents, resource, entry), outcome };
}

/** Replaces the holder's own lease, also with a shorter one. An inherited lease stays. */
function replaced(current: LockEntry, index: LogIndex, command: Stamped, expiresMs: number): LockEntry {
  if (current.isInherited === true) return { ...current, next: nextLease(command, expiresMs) };
  const { next: _, ...rest } = current;
  return { ...rest, ...lease(index, command, expiresMs) };
}

/** Makes the lock last for at least `expiresMs` from now, and shortens no lease. */
function prolonged(current: LockEntry, index: LogIndex, command: Stamped, expiresMs: number): LockEntry {
  if (expiresMs >= longestOf(current)) return replaced(current, index, command, expiresMs);
  return expiresMs < (current.next?.expiresMs ?? 0)
    ? current
    : { ...current, next: nextLease(command, expiresMs) };
}

/** A release succeeds even if the lease has expired. */
function release(contents: Contents, command: Stamped, operation: ReleaseLockOperation): Change {
  const { resource, owner, claim } = operation;
  const current = mapGet(contents.locks, resource);
  if (current === undefined || current.owner === null) {
    return { contents, outcome: nothing(LockCode.lockDoesNotExist) };
  }
  const isOutdated = claim !== undefined && !current.lapsed && claim !== current.claim;
  if (!valuesEqual(isRestored(current) ? OPERATOR : current.owner, owner) || isOutdated)
    return { contents, outcome: nothing(LockCode.invalidOwner) };
  const { fencingToken, expiresMs, armedAt, expires, isInherited } = current;
  const rest =
    claim !== undefined && isInherited === true
      ? { owner: current.owner, fencingToken, expiresMs, armedAt, expires, isInherited }
      : { owner: null, fencingToken, ...NO_LEASE };
  const entry = { ...rest, lapsed: false, lastModified: nextStamp(contents, command.stampedAt) };
  return { contents: withLock(contents, resource, entry), outcome: nothing(LockCode.unlocked) };
}

export function readLock(contents: Contents, { resource }: GetLockOperation): Answer {
  const current = mapGet(contents.locks, resource);
  if (!isHeld(current) || isRestored(current)) return { outcome: nothing(LockCode.lockDoesNotExist) };
  const { fencingToken, owner } = current;
  return { outcome: { family: 'lock', code: LockCode.got, fencingToken, owner, expires: endOf(current) } };
}

/** Applies the expiry of a lock, if it still has the same lease. If a next lease waits, it begins with the entry at `index`. */
export function endLock(
  contents: Contents,
  { name, armedAt }: Expiry,
  index: LogIndex,
  at: Timestamp,
): Contents {
  const current = mapGet(contents.locks, name);
  if (!isHeld(current) || current.armedAt !== armedAt) return contents;
  const { next, isInherited: _, ...held } = current;
  const { owner, fencingToken } = held;
  const lastModified = nextStamp(contents, at);
  if (next === undefined)
    return withLock(contents, name, { owner, fencingToken, ...NO_LEASE, lapsed: true, lastModified });
  return withLock(contents, name, { ...held, ...next, armedAt: index, lastModified });
}

/** Keeps the leases of a held lock, but forgets whose they are. */
export function withUnknownOwner(entry: LockEntry): LockEntry {
  const { claim: _claim, serial: _serial, isInherited: _isInherited, ...leases } = entry;
  return isHeld(entry) ? { ...leases, owner: UNKNOWN_OWNER } : entry;
}

function isRestored({ owner }: LockEntry): boolean {
  return owner?.length === 0;
}

function hasClaims({ claim, isInherited }: LockEntry): boolean {
  return claim !== undefined || isInherited === true;
}

/** The longer of a lock's leases; 0 if it is free. */
export function longestOf({ expiresMs, next }: LockEntry): number {
  return Math.max(expiresMs, next?.expiresMs ?? 0);
}

function endOf({ expires, next }: LockEntry): Timestamp {
  return next !== undefined && compareTimestamps(next.expires, expires) > 0 ? next.expires : expires;
}

function nextLease({ stampedAt }: Stamped, expiresMs: number): NextLease {
  return { expiresMs, expires: endOfLease(stampedAt, expiresMs) };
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

function grant(code: LockCode, entry: LockEntry, grantedMs: number, claim?: number): LockOutcome {
  const { fencingToken } = entry;
  const outcome: LockOutcome = {
    family: 'lock',
    code,
    fencingToken,
    owner: null,
    expires: endOf(entry),
    grantedMs,
  };
  return claim === undefined ? outcome : { ...outcome, isClaimed: true };
}

function nothing(code: LockCode): LockOutcome {
  return { family: 'lock', code, fencingToken: 0, owner: null, expires: ZERO_TIMESTAMP };
}

/** A new field takes effect here. */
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
