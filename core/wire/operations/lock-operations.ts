/** Operations on locks, their outcomes, and their records in a partition. */

import { LockCode, type LockOperation, type LockOutcome } from '../../operations/lock-command.js';
import type { LockEntry, NextLease } from '../../partition/lock-entry.js';
import { malformed, type Reader } from '../fields.js';
import { bool, called, code, declared, needed, text, unsigned } from '../schema/kinds.js';
import { message, messages, within, type Named } from '../schema/message.js';
import { explicitUnsigned, optional } from '../schema/optional.js';
import { optionalPart } from '../schema/parts.js';
import { bytes, EPHEMERAL, keptValue, readKeptValue, timestamp } from '../schema/values.js';
import { checkArmed, checkedExpiry, checkedKey } from '../values.js';

function checkedOwner(reader: Reader, owner: Uint8Array, what: string): Uint8Array {
  if (owner.length === 0) malformed(reader, `${what} is missing or empty`);
  return owner;
}

const resource = text<string>(1, checkedKey);
// The owner is kept for as long as the lock is held, so it must not keep a large buffer alive.
/** The owner of the lock. Required and not empty, unless the lock is only read. */
const owner = declared({ label: 'optional' }, bytes(2, readKeptValue, checkedOwner));
const expiresMs = unsigned<number>(3, checkedExpiry); // The length of the lease in milliseconds.
const claim = optional(unsigned<number>(4)); // Tells acquisitions of one owner apart.
const serial = optional(unsigned<number>(5)); // Numbers the extensions of a claim.

/** Acquires, extends, releases or reads a lock. The field of the enclosing message says which of these. */
export const LOCK_OPERATIONS = messages<LockOperation>('LockOperation', {
  AcquireLock: {
    type: 'AcquireLock',
    resource,
    owner,
    expiresMs,
    claim,
    waitMs: explicitUnsigned(6), // The caller waits for its turn. Only on the way to the leader.
    waitedMs: optional(unsigned(7)), // How long the request has waited at the leader.
    givesUp: optional(bool(8)), // The request is refused even if the lock is free.
    ephemeral: EPHEMERAL,
  },
  ExtendLock: { type: 'ExtendLock', resource, owner, expiresMs, claim, serial, ephemeral: EPHEMERAL },
  ReleaseLock: { type: 'ReleaseLock', resource, owner, claim, ephemeral: EPHEMERAL },
  GetLock: { type: 'GetLock', resource, ephemeral: EPHEMERAL },
});

/** The outcome of an operation on a lock. */
export const LOCK_OUTCOME = message<LockOutcome>('LockOutcome', {
  family: 'lock',
  code: code(1, LockCode, 'LockCode'),
  fencingToken: unsigned(2), // The token of this grant.
  owner: keptValue(3), // Only in the outcome of a read of the lock.
  expires: timestamp(4), // When the lease ends, by the clock of the leader that granted it.
  grantedMs: explicitUnsigned(5), // The lease that this request has got. It only informs.
  isClaimed: optional(bool(6)), // The lock has the claim of the request.
});

/** A lease that begins when the running one ends. */
const NEXT_LEASE = message<NextLease>('NextLease', {
  expiresMs: needed(unsigned(1, checkedExpiry)),
  expires: timestamp(2), // The end that was promised.
});

/** A lock, free or held. */
export const LOCK_ENTRY = message<Named<LockEntry>>(
  'LockEntry',
  {
    name: called('resource', text(1, checkedKey)),
    record: within<LockEntry>({
      owner: keptValue(2), // The holder, also after the lease has expired; absent after a release.
      fencingToken: unsigned(3), // The token of the last grant.
      /** The lease in milliseconds, and the entry from which it counts: both there if, and only if, somebody holds it. */
      expiresMs: unsigned(4),
      armedAt: unsigned(5),
      expires: timestamp(6), // When the lease ends, by the clock of the leader that granted it.
      lapsed: bool(7), // The lease has expired.
      lastModified: needed(timestamp(8)),
      claim: optional(unsigned(9)), // The newest claim of the holder.
      serial: optional(unsigned(10)), // The number of that claim's last extension.
      isInherited: optional(bool(11)), // The running lease was granted to an earlier claim.
      next: optionalPart(12, NEXT_LEASE),
    }),
  },
  (reader, { record: { owner, expiresMs, armedAt, lapsed } }) => {
    checkArmed(reader, expiresMs, armedAt, 'LockEntry');
    if ((owner !== null && !lapsed) !== expiresMs > 0) {
      malformed(reader, 'a LockEntry has a lease but no owner, or the other way round');
    }
    if (lapsed && owner === null) malformed(reader, 'a LockEntry has lapsed, but its owner is missing');
  },
);
