/** Operations on locks, their outcomes, and what a partition keeps of them. */

import { LockCode, type LockOperation, type LockOutcome } from '../../operations/lock-command.js';
import type { LockEntry } from '../../partition/lock-entry.js';
import { malformed, type Reader } from '../fields.js';
import type { Field } from '../schema/field.js';
import { bool, called, known, needed, text, unsigned } from '../schema/kinds.js';
import { message, messages, within, type Named } from '../schema/message.js';
import { bytes, EPHEMERAL, keptValue, readKeptValue, timestamp } from '../schema/values.js';
import { checkArmed, checkedExpiry, checkedKey } from '../values.js';

function checkedOwner(reader: Reader, owner: Uint8Array, what: string): Uint8Array {
  if (owner.length === 0) malformed(reader, `${what} is missing or empty`);
  return owner;
}

const RESOURCE: Field<string> = called('the resource of a lock', text(1, checkedKey));
/** It outlives the entry by as long as the lock is held, so it never keeps a large buffer alive. */
const OWNER = called('the owner of a lock', bytes(2, readKeptValue, checkedOwner));
const LEASE: Field<number> = called('the lease of a lock', unsigned(3, checkedExpiry));
const ephemeral = called('ephemeral of a lock', EPHEMERAL);

export const LOCK_OPERATIONS = messages<LockOperation>('LockOperation', {
  AcquireLock: { type: 'AcquireLock', resource: RESOURCE, owner: OWNER, expiresMs: LEASE, ephemeral },
  ExtendLock: { type: 'ExtendLock', resource: RESOURCE, owner: OWNER, expiresMs: LEASE, ephemeral },
  ReleaseLock: { type: 'ReleaseLock', resource: RESOURCE, owner: OWNER, ephemeral },
  GetLock: { type: 'GetLock', resource: RESOURCE, ephemeral },
});

export const LOCK_OUTCOME = message<LockOutcome>('LockOutcome', {
  family: 'lock',
  code: unsigned(1, known(LockCode)),
  fencingToken: unsigned(2),
  owner: keptValue(3),
  expires: timestamp(4),
});

export const LOCK_ENTRY = message<Named<LockEntry>>(
  'LockEntry',
  {
    name: called('LockEntry.resource', text(1, checkedKey)),
    record: within<LockEntry>({
      owner: keptValue(2),
      fencingToken: unsigned(3),
      expiresMs: unsigned(4),
      armedAt: unsigned(5),
      expires: timestamp(6),
      lapsed: bool(7),
      lastModified: needed(timestamp(8)),
    }),
  },
  (reader, { record: { owner, expiresMs, armedAt, lapsed } }) => {
    checkArmed(reader, expiresMs, armedAt, 'LockEntry');
    if ((owner !== null && !lapsed) !== expiresMs > 0) {
      malformed(reader, 'a LockEntry has a lease but nobody who holds it, or the other way round');
    }
    if (lapsed && owner === null) malformed(reader, 'a LockEntry has lapsed, but its owner is missing');
  },
);
