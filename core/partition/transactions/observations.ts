/**
 * Checks whether what a transaction has read is still valid (optimistic concurrency control: Kung and Robinson,
 * 1981).
 *
 * A key is compared by its revision, which every write changes, by whether it is live, and by its expiry. A range is valid if
 * nothing in it was written, extended, deleted or expired since the time of the read. Every change in a range has a later time,
 * so absent keys and empty ranges are covered too (no phantoms). A write intent of another transaction is a conflict
 * in both cases, because that transaction may already be committed.
 */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import { mapGet } from '../../collections/ordered-map.js';
import { isOfBucket } from '../../keys/partition-of-key.js';
import type { KeyEntry } from '../../operations/entries.js';
import type {
  KeyObservation,
  Observation,
  RangeObservation,
  StagedWrite,
  TransactionId,
} from '../../operations/transaction-command.js';
import type { Contents } from '../contents.js';
import { tableOf, timeOfKey } from '../dead/removal-times.js';
import { hasRemovedAfter } from '../dead/removed.js';
import { forEachNotDead } from '../dead/walk.js';
import { NEVER_WRITTEN } from '../key-entry.js';
import { forEachWithin } from '../key-range.js';
import { isLive } from '../mvcc/key-history.js';

/** Why a transaction cannot continue: the conflict, and the other transaction, if there is one. */
export interface Conflict {
  readonly reason: string;
  readonly blocker?: TransactionId;
}

/** The result of a check. */
export type Checked =
  | { readonly holds: false; readonly conflict: Conflict }
  /** The latest change among everything that was read, as far as it is known; zero for none. */
  | { readonly holds: true; readonly latest: Timestamp };

/** Whether all observations are still valid, and no other transaction has a write intent on them. */
export function checkObservations(
  contents: Contents,
  transaction: TransactionId,
  reads: readonly Observation[],
): Checked {
  let latest = ZERO_TIMESTAMP;
  for (const observation of reads) {
    const checked =
      observation.type === 'Key'
        ? checkKey(contents, transaction, observation)
        : checkRange(contents, transaction, observation);
    if (!checked.holds) return checked;
    latest = later(latest, checked.latest);
  }
  return { holds: true, latest };
}

/**
 * Why a transaction cannot write these keys after these reads: another transaction has a write intent, a key to extend does not
 * exist, or a read is no longer valid. Undefined if it can.
 */
export function conflictOfCommit(
  contents: Contents,
  transaction: TransactionId,
  writes: readonly StagedWrite[],
  reads: readonly Observation[],
): Conflict | undefined {
  const foreign = foreignIntent(contents, transaction, writes);
  if (foreign !== undefined) return foreign;
  for (const { type, key } of writes) {
    if (type !== 'Extend') continue;
    const entry = mapGet(contents.keys, key);
    if (entry === undefined || !isLive(entry)) return { reason: `the key "${key}" does not exist` };
  }
  if (reads.length === 0) return undefined;
  const checked = checkObservations(contents, transaction, reads);
  return checked.holds ? undefined : checked.conflict;
}

/** The first of these keys on which another transaction has a write intent. */
function foreignIntent(
  { transactions }: Contents,
  transaction: TransactionId,
  writes: readonly StagedWrite[],
): Conflict | undefined {
  if (transactions.intents.size === 0) return undefined;
  for (const { key } of writes) {
    const holder = mapGet(transactions.intents, key);
    if (holder !== undefined && holder !== transaction) return intendedBy(key, holder);
  }
  return undefined;
}

function checkKey(
  contents: Contents,
  transaction: TransactionId,
  { key, exists, revision, expires, at = ZERO_TIMESTAMP }: KeyObservation,
): Checked {
  const { keys, transactions, removed } = contents;
  const holder = mapGet(transactions.intents, key);
  if (holder !== undefined && holder !== transaction) return broken(intendedBy(key, holder));
  const entry = mapGet(keys, key);
  if ((entry?.revision ?? NEVER_WRITTEN) !== revision) {
    return broken({ reason: `the key "${key}" was written since it was read` });
  }
  if (entry === undefined) {
    // The key may have been written, deleted and removed meanwhile.
    if (hasRemovedAfter(contents, at, key)) return broken(REMOVED_SINCE);
    return removed === undefined ? UNTOUCHED : { holds: true, latest: timeOfKey(tableOf(removed), key) };
  }
  if (isLive(entry) !== exists) {
    return broken({ reason: `the key "${key}" ${exists ? 'ended' : 'came back'} since it was read` });
  }
  if (expires !== undefined && compareTimestamps(entry.expires, expires) !== 0) {
    return broken({ reason: `the key "${key}" got another time to live since it was read` });
  }
  return { holds: true, latest: lastChange(entry) };
}

const UNTOUCHED: Checked = { holds: true, latest: ZERO_TIMESTAMP };

const REMOVED_SINCE: Conflict = { reason: 'keys have died and were removed since the transaction read' };

function checkRange(contents: Contents, transaction: TransactionId, range: RangeObservation): Checked {
  const { keys, transactions } = contents;
  if (hasRemovedAfter(contents, range.at, range)) return broken(REMOVED_SINCE);
  const wasRead = (key: string): boolean => range.inBucket !== true || isOfBucket(key, range.prefix);
  let conflict: Conflict | undefined;
  if (transactions.intents.size > 0) {
    forEachWithin(transactions.intents, range, (key, holder) => {
      if (holder !== transaction && wasRead(key)) conflict = intendedBy(key, holder);
      return conflict === undefined;
    });
    if (conflict !== undefined) return broken(conflict);
  }
  forEachNotDead(keys, range, range.at, (key, entry) => {
    if (compareTimestamps(lastChange(entry), range.at) > 0 && wasRead(key)) {
      conflict = { reason: `the key "${key}" was written, extended or ended since its range was read` };
    }
    return conflict === undefined;
  });
  // Without a conflict, nothing in the range changed after the read, so the time of the read bounds its latest change.
  return conflict === undefined ? { holds: true, latest: range.at } : broken(conflict);
}

/** When the key was last written or extended, or expired. */
function lastChange({ lastModified, extendedAt = lastModified, lapsedAt }: KeyEntry): Timestamp {
  return later(extendedAt, lapsedAt);
}

function later(a: Timestamp, b: Timestamp): Timestamp {
  return compareTimestamps(a, b) >= 0 ? a : b;
}

function intendedBy(key: string, blocker: TransactionId): Conflict {
  return { reason: `the transaction ${blocker} has an intent on the key "${key}"`, blocker };
}

function broken(conflict: Conflict): Checked {
  return { holds: false, conflict };
}
