/** Finds the expired entries that an operation reads or writes. The leader's clock decides what has expired. */

import { compareTimestamps, type Timestamp } from '../clock/hybrid-clock.js';
import { mapForEach, mapGet } from '../collections/ordered-map.js';
import { wallMs } from '../machine/units.js';
import type { Expiry, Work } from '../operations/command.js';
import type { KeyEntry } from '../operations/entries.js';
import { SetFlag, type ScanOperation } from '../operations/key-value-command.js';
import { isKeyRead, isKeyWrite } from '../operations/operation-table.js';
import { isAboutHolds } from '../operations/operation.js';
import type { ValidateOperation } from '../operations/transaction-command.js';
import type { Contents } from './contents.js';
import { forEachNotDead } from './dead/walk.js';
import type { LockEntry } from './lock-entry.js';
import { liveHolds } from './mvcc/holds.js';
import { isLive } from './mvcc/key-history.js';
import type { HoldEntry } from './mvcc/retention.js';
import { mayChange } from './ranges/ownership.js';
import { MAX_PAGE_BYTES, walkPage, type VisitKey } from './scan.js';
import { intentOn } from './transactions/write-intents.js';
import { sizeOf } from './value-reference.js';
import { operationsIn } from '../operations/joined-writes.js';

export type HasEnded = (space: Expiry['space'], name: string, entry: Expiring) => boolean;
type Expiring = KeyEntry | LockEntry | HoldEntry;

/**
 * The expired keys, locks and holds that the operation uses. `hasEnded` is called only for live entries with a time
 * to live. For a scan these include the keys that the page reaches because expired keys before them are skipped.
 */
export function expiriesIn(contents: Contents, operation: Work, hasEnded: HasEnded): readonly Expiry[] {
  if ('key' in operation) {
    if (isKeyRead(operation) && isHistorical(contents, operation)) return NONE;
    return expiryOfKey(contents, operation.key, mapGet(contents.keys, operation.key), hasEnded);
  }
  if ('resource' in operation) {
    return expiryOf('lock', operation.resource, mapGet(contents.locks, operation.resource), hasEnded);
  }
  if (operation.type === 'Batch')
    return operationsIn(operation.operations).flatMap((one) => expiriesIn(contents, one, hasEnded));
  if ('reads' in operation) return expiryInCommit(contents, operation, hasEnded);
  if (isAboutHolds(operation)) return expiredHolds(contents, hasEnded);
  return operation.type === 'Scan' ? expiriesInPage(contents, operation, hasEnded) : NONE;
}

/** Whether the outcome of a write depends on whether a key has expired. */
export function dependsOnExpiry(operation: Work): boolean {
  if (operation.type === 'Batch') return operationsIn(operation.operations).some(dependsOnExpiry);
  if (operation.type === 'Set')
    return (operation.flags & (SetFlag.ifExists | SetFlag.ifNotExists | SetFlag.ifEqualToValue)) !== 0;
  return 'reads' in operation ? operation.reads.length > 0 : isKeyWrite(operation);
}

/** The time at which a key expired, given the time of the command that carries its expiry. */
export function timeOfExpiry(stampedAt: Timestamp, { agoMs }: Expiry): Timestamp {
  if (agoMs === undefined) return stampedAt;
  return { node: stampedAt.node, wall: wallMs(Math.max(1, stampedAt.wall - agoMs)), counter: 0 };
}

const NONE: readonly Expiry[] = [];

/** A read of a past time or of a revision does not depend on later expiries. */
function isHistorical(
  { lastModified }: Contents,
  { at, revision }: Pick<ScanOperation, 'at'> & { readonly revision?: number },
): boolean {
  return revision !== undefined || (at !== undefined && compareTimestamps(at, lastModified) <= 0);
}

/** A key with a write intent does not expire, nor one that is moving (`endKey`). */
export function mayExpire(contents: Contents, key: string): boolean {
  return mayChange(contents, key) && intentOn(contents, key) === undefined;
}

function expiryOfKey(
  contents: Contents,
  key: string,
  entry: KeyEntry | undefined,
  hasEnded: HasEnded,
): readonly Expiry[] {
  return mayExpire(contents, key) ? expiryOf('key', key, entry, hasEnded) : NONE;
}

function expiryOf(
  space: Expiry['space'],
  name: string,
  entry: Expiring | undefined,
  hasEnded: HasEnded,
): readonly Expiry[] {
  if (entry === undefined || entry.expiresMs === 0 || !hasEnded(space, name, entry)) return NONE;
  return [{ space, name, armedAt: entry.armedAt }];
}

/**
 * The first expired key that a transaction has read. One is enough, because its expiry aborts the transaction. A key with the write
 * intent of another transaction counts too: the intent may be gone when this operation is applied.
 */
function expiryInCommit(
  contents: Contents,
  { transaction, reads }: Pick<ValidateOperation, 'transaction' | 'reads'>,
  hasEnded: HasEnded,
): readonly Expiry[] {
  let expired = NONE;
  const goesOn = (key: string, entry: KeyEntry | undefined): boolean => {
    if (mayChange(contents, key) && intentOn(contents, key) !== transaction)
      expired = expiryOf('key', key, entry, hasEnded);
    return expired.length === 0;
  };
  for (const read of reads) {
    if (read.type === 'Key') goesOn(read.key, mapGet(contents.keys, read.key));
    else forEachNotDead(contents.keys, read, undefined, goesOn, true);
    if (expired.length > 0) break;
  }
  return expired;
}

/** Finds all expired holds. All are checked, because each one affects the earliest held time and the number of holds. */
function expiredHolds(contents: Contents, hasEnded: HasEnded): readonly Expiry[] {
  const expired: Expiry[] = [];
  mapForEach(liveHolds(contents), (id, entry) => {
    expired.push(...expiryOf('hold', id, entry, hasEnded));
    return true;
  });
  return expired;
}

function expiriesInPage(contents: Contents, operation: ScanOperation, hasEnded: HasEnded): readonly Expiry[] {
  if (isHistorical(contents, operation)) return NONE;
  const expired: Expiry[] = [];
  const visit: VisitKey = (key, entry) => {
    const expiry = expiryOfKey(contents, key, entry, hasEnded);
    expired.push(...expiry);
    return isLive(entry) && expiry.length === 0 ? 'shown' : 'passed over';
  };
  walkPage(contents, operation, visit, true);
  return expired;
}

/**
 * Whether the scan may have more result pages after this one. Counts every key as shown, so the answer does not depend on which
 * keys expire before the read.
 */
export function mayHaveMore(contents: Contents, operation: ScanOperation): boolean {
  let bytes = 0;
  return walkPage(contents, operation, (key, entry) => {
    bytes += key.length + sizeOf(entry.value);
    return bytes > MAX_PAGE_BYTES ? 'stop' : 'shown';
  }).hasMore;
}
