/**
 * Which operations must wait for prepared transactions: plain reads and writes of keys that have a write intent.
 *
 * A transaction that is prepared here may already be committed elsewhere, and its writes in other partitions may be
 * visible. So until it is settled here, no read shows the keys that it writes, with two exceptions: reads at a time
 * before the transaction was prepared, and `stale` reads.
 */

import { compareTimestamps } from '../../clock/hybrid-clock.js';
import { mapGet } from '../../collections/ordered-map.js';
import type { LogIndex } from '../../machine/units.js';
import type { Operation } from '../../operations/command.js';
import type { ScanOperation, KeyRead } from '../../operations/key-value-command.js';
import type { Contents } from '../contents.js';
import { NEVER_WRITTEN } from '../key-entry.js';
import { forEachWithin } from '../key-range.js';
import type { VersionsOf } from '../mvcc/archived-revisions.js';
import { intentOn, mayShowAt, preparedIn } from './write-intents.js';
import { visibleVersion, walkPage, type VisitKey } from '../scan.js';
import type { TransactionId } from '../../operations/transaction-command.js';
import { isKeyWrite, isKeyRead } from '../../operations/operation-table.js';

/** The prepared transactions whose commit or abort a non-transactional operation must wait for: each once, in the order of their keys. */
export function intentsIn(contents: Contents, operation: Operation): readonly TransactionId[] {
  if (contents.transactions.intents.size === 0) return NONE;
  if (isKeyWrite(operation)) return oneOrNone(intentOn(contents, operation.key));
  if (isKeyRead(operation)) return operation.mode === 'stale' ? NONE : beforePointRead(contents, operation);
  return operation.type !== 'Scan' || operation.mode === 'stale' ? NONE : beforePage(contents, operation);
}

const NONE: readonly TransactionId[] = [];

function oneOrNone(transaction: TransactionId | undefined): readonly TransactionId[] {
  return transaction === undefined ? NONE : [transaction];
}

function beforePointRead(contents: Contents, { key, revision, at }: KeyRead): readonly TransactionId[] {
  const transaction = intentOn(contents, key);
  if (transaction === undefined || !mayShowAt(contents, transaction, at)) return NONE;
  // A read of a revision that already exists need not wait: the transaction can only add newer ones.
  const current = mapGet(contents.keys, key)?.revision ?? NEVER_WRITTEN;
  return revision !== undefined && revision <= current ? NONE : [transaction];
}

const NOT_LOADED: VersionsOf = () => undefined;

/** The prepared transactions that a scan must wait for. Write intents after the last key of its result page do not count. */
function beforePage(contents: Contents, operation: ScanOperation): readonly TransactionId[] {
  const { at } = operation;
  const visit: VisitKey = (key, entry) => {
    // Archived revisions are not loaded here. A key that needs them counts as not shown, so this walk goes at least as far as the
    // real scan.
    const version = visibleVersion({ key, entry, contents, versionsOf: NOT_LOADED }, at);
    return version === undefined || typeof version === 'string' ? 'passed over' : 'shown';
  };
  const { hasMore, lastKey } = walkPage(contents, operation, visit, true);
  const found = new Set<TransactionId>();
  forEachWithin(contents.transactions.intents, operation, (key, transaction) => {
    if (hasMore && key > lastKey) return false;
    if (mayShowAt(contents, transaction, at)) found.add(transaction);
    return true;
  });
  return [...found];
}

/**
 * A transaction for which the first page of a listing must wait, although it writes no key of that page. The later pages are read at
 * the first page's time, and only the settling moves the partition's time past the commit time.
 *
 * @param arrivedAt a log index that was applied after the listing arrived. Transactions that were prepared later cannot have been
 *   acknowledged before the listing began, and must not keep it waiting for ever.
 */
export function intentOfLaterPage(
  contents: Contents,
  operation: Operation,
  arrivedAt: LogIndex,
): TransactionId | undefined {
  if (operation.type !== 'Scan' || operation.at !== undefined || operation.mode === 'stale') return undefined;
  let found: TransactionId | undefined;
  forEachWithin(contents.transactions.intents, operation, (_key, transaction) => {
    if ((preparedIn(contents, transaction)?.index ?? Infinity) <= arrivedAt) found = transaction;
    return found === undefined;
  });
  return found;
}

/**
 * Whether the operation reads at a time later than the partition's last modification. Such an operation goes through
 * the log: when it is applied, the partition's time advances to it, and every later write gets a later timestamp.
 */
export function isAhead({ lastModified }: Contents, operation: Operation): boolean {
  const at = timeOf(operation);
  return at !== undefined && compareTimestamps(at, lastModified) > 0;
}

/** Advances the partition's time to that of a read that is applied from the log. */
export function comeTo<C extends Contents>(contents: C, operation: Operation): C {
  const at = timeOf(operation);
  if (at === undefined || compareTimestamps(at, contents.lastModified) <= 0) return contents;
  return { ...contents, lastModified: at };
}

function timeOf(operation: Operation): KeyRead['at'] {
  const isTimed = isKeyRead(operation) || operation.type === 'Scan' || operation.type === 'Validate';
  return isTimed ? operation.at : undefined;
}
