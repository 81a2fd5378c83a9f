/**
 * Scans, which read keys one result page at a time.
 *
 * A page has three limits: on the keys that it shows, on the keys that it examines, and on its bytes. So a page may be short or
 * empty although more pages follow. Keys that were deleted or expired at the time of the scan do not count towards a limit.
 */

import type { Timestamp } from '../clock/hybrid-clock.js';
import { bucketNamed, keySpaceOf } from '../keys/partition-of-key.js';
import type { KeyEntry, KeyVersion } from '../operations/entries.js';
import type { HandledFields } from '../operations/handled-fields.js';
import {
  KeyValueCode,
  RESERVED_KEY_PREFIX,
  type PageItem,
  type ScanOperation,
} from '../operations/key-value-command.js';
import { refusalOf } from '../operations/operation.js';
import type { Answer, Contents } from './contents.js';
import { hasRemovedAfter } from './dead/removed.js';
import { forEachNotDead } from './dead/walk.js';
import { forEachWithin } from './key-range.js';
import type { AtHand, VersionsOf } from './mvcc/archived-revisions.js';
import { isLive, versionAt, wasLive, type Found, type KnownKey } from './mvcc/key-history.js';
import { ownsKey } from './ranges/ownership.js';
import { shownValue, sizeOf } from './value-reference.js';
import { isRowKey } from '../keys/row-keys.js';
import { isEntityKey } from '../operations/entity-command.js';

/** The highest number of keys on a page, whatever limit was requested. */
export const MAX_PAGE_ITEMS = 4_096;

/** The limit on the total size of a page's keys (in UTF-16 units) and values (in bytes). A page with a single item may exceed it. */
export const MAX_PAGE_BYTES = 8 << 20;

/** How many keys a scan examines at most in order to show `items` of them. */
export function keysLookedAt(items: number): number {
  return 4 * items + 64;
}

/** Decides about a key in the range. */
export type VisitKey = (key: string, entry: KeyEntry) => 'shown' | 'passed over' | 'stop';

export interface Walked {
  readonly hasMore: boolean;
  readonly lastKey: string;
}

/**
 * Calls `visit` for the keys that a page examines, in order, until it returns 'stop' (that key does not count as
 * examined) or a limit is reached.
 *
 * @param isDryRun as for `forEachNotDead`.
 */
export function walkPage(
  contents: Contents,
  operation: ScanOperation,
  visit: VisitKey,
  isDryRun: boolean = false,
): Walked {
  const { keys } = contents;
  const keySpace = operation.inRange && bucketNamed(operation.prefix);
  const items = Math.min(operation.limit, MAX_PAGE_ITEMS);
  const most = keysLookedAt(items);
  let lookedAt = 0;
  let nameBytes = 0;
  let shown = 0;
  let lastKey = '';
  let hasMore = false;
  const examine = (key: string, entry: KeyEntry): boolean => {
    // All examined keys must be in memory at once, also those that the page does not show.
    hasMore = shown === items || lookedAt === most || nameBytes > MAX_PAGE_BYTES;
    if (hasMore) return false;
    const isServed = ownsKey(contents, key) && (keySpace === undefined || keySpaceOf(key) === keySpace);
    const step = isServed ? visit(key, entry) : 'passed over';
    hasMore = step === 'stop';
    if (hasMore) return false;
    lookedAt += 1;
    nameBytes += key.length;
    if (step === 'shown') shown += 1;
    lastKey = key;
    return true;
  };
  if (operation.countsDead) forEachWithin(keys, operation, examine);
  else forEachNotDead(keys, operation, operation.at, examine, isDryRun);
  return { hasMore, lastKey };
}

export function readPage(contents: Contents, operation: ScanOperation, atHand: AtHand): Answer {
  if (operation.at !== undefined && hasRemovedAfter(contents, operation.at, operation)) {
    const reason = `which keys there were at ${operation.at.wall} ms is not known: keys that died later were removed. Read a newer time, or hold it`;
    return { outcome: refusalOf(operation, 'errored'), reason };
  }
  const items: PageItem[] = [];
  let bytes = 0;
  let unknown: string | undefined;
  let lacking = 0;
  // Pages of archived revisions that the scan has to read count towards the size of the result, which limits what a
  // scan reads.
  const versionsOf: VersionsOf = (page) => {
    bytes += page.versions.bytes;
    return atHand.versionsOf(page);
  };
  const walked = walkPage(contents, operation, (key, entry) => {
    const version = visibleVersion(
      { key, entry, contents, versionsOf },
      operation.at,
      isEntityKey(operation.prefix) || isRowKey(operation.prefix),
    );
    if (version === undefined) return 'passed over';
    if (version === 'elsewhere') {
      lacking += 1;
      return items.length + lacking > 1 && bytes > MAX_PAGE_BYTES ? 'stop' : 'shown';
    }
    if (version === 'forgotten') {
      unknown = key;
      return 'stop';
    }
    bytes += key.length + sizeOf(version.value);
    if (items.length > 0 && bytes > MAX_PAGE_BYTES) return 'stop';
    items.push(itemOf(key, version, atHand));
    return 'shown';
  });
  if (lacking > 0) return { outcome: refusalOf(operation, 'mustRetry'), lacks: true };
  if (unknown !== undefined && operation.isOwnTime === true) {
    const reason = `the key "${unknown}" was replaced without history while its ranges were read`;
    return { outcome: refusalOf(operation, 'errored'), reason };
  }
  // If a key's version is no longer known, the page ends before that key if possible, so that all other keys can be
  // read.
  if (unknown !== undefined && walked.lastKey === '') {
    const reason = `what the key "${unknown}" was at that time is not known: too much of its history is gone`;
    return { outcome: refusalOf(operation, 'errored'), reason };
  }
  const at = operation.at ?? contents.lastModified;
  return { outcome: { family: 'page', code: KeyValueCode.got, items, ...walked, at } };
}

/** The version of a key that a page shows, if any. */
export function visibleVersion(
  known: KnownKey,
  at: Timestamp | undefined,
  listsEntities: boolean = false,
): Exclude<Found, 'none'> | undefined {
  const { key, entry } = known;
  if (key.startsWith(RESERVED_KEY_PREFIX) && !listsEntities) return undefined;
  if (at === undefined) return isLive(entry) ? entry : undefined;
  const found = versionAt(known, at);
  if (found === 'none') return undefined;
  if (found === 'forgotten' || found === 'elsewhere') return found;
  return wasLive(found, at) ? found : undefined;
}

function itemOf(
  key: string,
  { value, revision, lastModified, expires }: KeyVersion,
  { valueOf }: AtHand,
): PageItem {
  const item = { key, value: shownValue(value, valueOf), revision, lastModified };
  return expires.node === 0 ? item : { ...item, expires };
}

/** A new field takes effect here. */
export type Handled = HandledFields<
  ScanOperation,
  {
    Scan:
      | 'prefix'
      | 'group'
      | 'afterMove'
      | 'inRange'
      | 'isOwnTime'
      | 'countsDead'
      | 'from'
      | 'to'
      | 'limit'
      | 'at'
      | 'statement'
      | 'mode'
      | 'ephemeral';
  }
>;
