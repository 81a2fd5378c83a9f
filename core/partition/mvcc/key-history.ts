/** The superseded versions of a key: which ones are kept, and which one a given time or revision refers to. */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import type { Revision } from '../../machine/units.js';
import type { KeyEntry, KeyVersion, ValueReference } from '../../operations/entries.js';
import type { Stamped } from '../../operations/log-entry.js';
import type { Contents, Separated } from '../contents.js';
import { hasRemovedAfter } from '../dead/removed.js';
import { MAX_HISTORY, MAX_HISTORY_BYTES, NEVER_WRITTEN } from '../key-entry.js';
import { isReference, sizeOf } from '../value-reference.js';
import {
  forEachOfPage,
  pageAfter,
  pageAt,
  pageWith,
  type HistoryPage,
  type VersionsOf,
  type WrittenPage,
} from './archived-revisions.js';
import { openPageOf, partAt, partWith } from './block-pages.js';

/** Whether the version is visible: neither a tombstone nor expired. */
export function isLive({ deleted, lapsedAt }: KeyVersion): boolean {
  return !deleted && lapsedAt.node === 0;
}

/** Whether the version was neither a tombstone nor expired at `at`. `at` must not be before the version was written. */
export function wasLive({ deleted, lapsedAt }: KeyVersion, at: Timestamp): boolean {
  return !deleted && (lapsedAt.node === 0 || compareTimestamps(lapsedAt, at) > 0);
}

/**
 * Whether the version stands for a run of versions that `noRevision` sets have replaced. It has the revision and the time of the
 * first of them, and so it tells until when the version before them was current, or that the key did not exist before.
 */
export function isPlaceholder(version: KeyVersion): boolean {
  return version.isStripped === true && isLive(version);
}

/** What a new version leaves of the one that it supersedes. Entries before cluster version 9 leave `nothing` in place of a `placeholder`. */
export type Remains = 'version' | 'placeholder' | 'nothing';

export function remainsOfSet(noRevision: boolean, { leavesPlaceholder }: Stamped): Remains {
  if (!noRevision) return 'version';
  return leavesPlaceholder ? 'placeholder' : 'nothing';
}

/** The versions that a key keeps when a new one supersedes the current one. */
export interface Kept {
  readonly history: readonly KeyVersion[];
  readonly forgotten: Revision | undefined;
  /** The versions that are archived in a page, newest first; absent for none. */
  readonly paged?: readonly KeyVersion[];
}

const NOTHING_KEPT: Kept = { history: [], forgotten: undefined };

/**
 * Decides which superseded versions stay in the entry and which are archived, when a new version replaces the entry's own.
 *
 * Normally versions are archived in shared blocks. A partition has no blocks for the entries from before cluster version 3,
 * and with `versionsPerBlock` 0. It then archives pages with disk records of their own. Without an
 * archive (no `encodeVersions`) the oldest versions are dropped.
 */
export function keptVersions(
  { blocks }: Contents,
  superseded: KeyEntry | undefined,
  remains: Remains,
  apart: Separated,
): Kept {
  if (superseded === undefined) return NOTHING_KEPT;
  const { history, forgotten } = superseded;
  const continuesRun = remains === 'placeholder' && history[0] !== undefined && isPlaceholder(history[0]);
  if (remains === 'nothing' || continuesRun) return { history, forgotten };
  const current = remains === 'version' ? superseded : placeholderOf(superseded);
  if (blocks !== undefined) return hotAfter(current, apart.hotRevisions);
  if (apart.encodeVersions === undefined) return historyAfter(current);
  // Release 0.1.0 keeps `MAX_HISTORY` versions, and always adds up their sizes.
  return apart.isOfFirstVersion
    ? pagedAfter(current, MAX_HISTORY, -1)
    : pagedAfter(current, apart.hotRevisions);
}

function placeholderOf({ earlierExpiries: _, ...entry }: KeyEntry): KeyEntry {
  const never = ZERO_TIMESTAMP;
  return { ...entry, value: null, deleted: false, expires: never, lapsedAt: never, isStripped: true };
}

/**
 * The history after a new version supersedes `current`.
 *
 * Every put of an existing key calls this, and its result lives long: records of one shape and an array of exact
 * length cost half of what spreading and slicing do.
 */
function historyAfter(current: KeyEntry): Kept {
  const { value, revision, history } = current;
  let bytes = sizeOf(value);
  if (bytes > MAX_HISTORY_BYTES) return { history: [], forgotten: revision };
  let older = 0;
  while (older < history.length && older + 1 < MAX_HISTORY) {
    bytes += sizeOf(history[older]?.value ?? null);
    if (bytes > MAX_HISTORY_BYTES) break;
    older += 1;
  }
  return { history: firstOf(current, older + 1), forgotten: history[older]?.revision ?? current.forgotten };
}

/**
 * Like `historyAfter`, but versions that do not fit are archived instead of dropped. Many versions are archived at once, so that
 * a page has many.
 */
export function pagedAfter(
  current: KeyEntry,
  hotRevisions: number = MAX_HISTORY,
  uncountedBytes: number = UNCOUNTED_BYTES,
): Kept {
  const { value, history, forgotten } = current;
  let bytes = sizeOf(value);
  const count = history.length + 1;
  const hasCapacity = count < hotRevisions + MAX_HISTORY;
  if (hasCapacity && bytes <= uncountedBytes) return { history: firstOf(current, count), forgotten };
  let fits = bytes <= MAX_HISTORY_BYTES / 2 ? 1 : 0;
  for (let i = 0; i < history.length; i += 1) {
    bytes += sizeOf(history[i]?.value ?? null);
    if (fits === i + 1 && bytes <= MAX_HISTORY_BYTES / 2) fits += 1;
  }

  if (hasCapacity && bytes <= MAX_HISTORY_BYTES) return { history: firstOf(current, count), forgotten };
  const all = firstOf(current, count);
  const stays = Math.min(fits, hotRevisions);
  return { history: all.slice(0, stays), forgotten, paged: all.slice(stays) };
}

/** Like `pagedAfter`, for a partition with blocks: all but the `hotRevisions` newest versions are archived. */
function hotAfter(current: KeyEntry, hotRevisions: number = MAX_HISTORY): Kept {
  const { value, history, forgotten } = current;
  const most = Math.min(history.length + 1, hotRevisions);
  let bytes = sizeOf(value);
  if (bytes > MAX_HISTORY_BYTES / 2)
    return { history: [], forgotten, paged: firstOf(current, history.length + 1) };
  let hot = 1;
  while (hot < most && (bytes += sizeOf(history[hot - 1]?.value ?? null)) <= MAX_HISTORY_BYTES / 2) hot += 1;
  return { history: firstOf(current, hot), forgotten, paged: hot === 1 ? history : history.slice(hot - 1) };
}

/**
 * A value up to this size joins the history without a check of `MAX_HISTORY_BYTES`, because adding up the older versions costs a
 * cache miss for each.
 */
const UNCOUNTED_BYTES = 4_096;

/** The newest versions of an entry, its current one first. */
function firstOf(
  {
    value,
    revision,
    deleted,
    lastModified,
    expires,
    lapsedAt,
    revisions,
    isStripped,
    earlierExpiries,
    history,
  }: KeyEntry,
  count: number,
): readonly KeyVersion[] {
  const versions = new Array<KeyVersion>(count);
  versions[0] =
    revisions === undefined
      ? { value, revision, deleted, lastModified, expires, lapsedAt }
      : { value, revision, deleted, lastModified, expires, lapsedAt, revisions };
  if (isStripped) versions[0] = { ...versions[0], isStripped };
  if (earlierExpiries) versions[0] = { ...versions[0], earlierExpiries };
  for (let i = 1; i < count; i += 1) versions[i] = history[i - 1] as KeyVersion;
  return versions;
}

/**
 * The result of a search: a version; 'none' if there was none; 'forgotten' if it was dropped; 'elsewhere' if it is in
 * a page of archived revisions that is not in memory.
 */
export type Found = KeyVersion | 'none' | 'forgotten' | 'elsewhere';

/** A key's entry, with access to its archived revisions. */
export interface KnownKey {
  readonly key: string;
  readonly entry: KeyEntry;
  readonly contents: Contents;
  readonly versionsOf: VersionsOf;
}

/** The newest version that is not later than `at`. */
export function versionAt(known: KnownKey, at: Timestamp): Found {
  const found = keptVersionAt(known, at);
  if (found === 'none') return hasRemovedAfter(known.contents, at, known.key) ? 'forgotten' : found;
  return typeof found === 'object' && found.isStripped && wasLive(found, at) ? 'forgotten' : found;
}

function keptVersionAt(known: KnownKey, at: Timestamp): Found {
  const { key, entry, contents } = known;
  const own = newestUpTo([entry, ...entry.history], at);
  if ('version' in own) return own.version;
  const open = openPageOf(key, entry);
  if (open !== undefined && compareTimestamps(open.since, at) <= 0)
    return inPageAt(known, open, at, own.before);
  const beforeAll = revisionBeforeAll(entry);
  const page = pageAt(contents, key, at);
  if (page === undefined) {
    const first = pageAfter(contents, key, undefined)?.before ?? beforeAll;
    return first === NEVER_WRITTEN ? 'none' : 'forgotten';
  }
  return inPageAt(known, page, at, pageAfter(contents, key, page)?.before ?? beforeAll);
}

/**
 * Finds the version that was current at `at` in a history page.
 *
 * @param beforeNext the revision that the first version after the page superseded.
 */
function inPageAt({ versionsOf }: KnownKey, page: HistoryPage, at: Timestamp, beforeNext: number): Found {
  const { part, before } = partAt(page, at, beforeNext);
  const versions = versionsOf(part);
  if (versions === undefined) return 'elsewhere';
  const inPage = newestUpTo(versions, at, before);
  return 'version' in inPage ? inPage.version : 'forgotten';
}

/**
 * The newest of these versions that is not later than `at`. If there is none, the revision before the oldest of them.
 *
 * @param before the revision that the next newer version superseded; absent if there is no newer version.
 */
function newestUpTo(
  versions: readonly KeyVersion[],
  at: Timestamp,
  before?: number,
): { readonly version: Found } | { readonly before: number } {
  let expected = before;
  for (const version of versions) {
    if (compareTimestamps(version.lastModified, at) <= 0) {
      // A gap between two revisions means that versions were dropped, and one of them may have been valid at `at`.
      return { version: expected === undefined || expected === version.revision ? version : 'forgotten' };
    }
    expected = revisionBefore(version);
  }
  return { before: expected ?? NEVER_WRITTEN };
}

/** The revision that this version superseded. */
export function revisionBefore({ revision, revisions = 1 }: KeyVersion): number {
  return revision - revisions;
}

/** The revision just before the oldest version in the entry, including its `openPage`; -1 if that version was the key's first. */
export function revisionBeforeAll(entry: KeyEntry): number {
  return entry.openPage?.before ?? revisionBefore(entry.history.at(-1) ?? entry);
}

/** The number of superseded versions in the entry and its open page. */
export function historyLength({ history, openPage }: KeyEntry): number {
  return history.length + (openPage?.versions.numbers.length ?? 0);
}

/** The version with this revision. One that a `noRevision` set replaced counts as never written. */
export function versionOf(known: KnownKey, revision: Revision): Found {
  const found = keptVersionOf(known, revision);
  if (typeof found !== 'object' || !found.isStripped) return found;
  return isPlaceholder(found) ? 'none' : 'forgotten';
}

function keptVersionOf({ key, entry, contents, versionsOf }: KnownKey, revision: Revision): Found {
  const isWanted = (version: KeyVersion): boolean => version.revision === revision;
  const own = isWanted(entry) ? entry : entry.history.find(isWanted);
  if (own !== undefined) return own;
  const open = openPageOf(key, entry);
  const isInOpen = open !== undefined && revision >= open.oldest && revision <= open.newest;
  const page = isInOpen ? open : pageWith(contents, key, revision);
  if (page === undefined) return revision <= (entry.forgotten ?? -1) ? 'forgotten' : 'none';
  const versions = versionsOf(partWith(page, revision));
  return versions === undefined ? 'elsewhere' : (versions.find(isWanted) ?? 'none');
}

/** Calls `visit` for every separated value of the key, current or superseded. */
export function forEachReference(entry: KeyEntry, visit: (reference: ValueReference) => void): void {
  if (isReference(entry.value)) visit(entry.value);
  for (const { value } of entry.history) if (isReference(value)) visit(value);
  if (entry.openPage !== undefined) for (const value of entry.openPage.values) visit(value);
}

/**
 * Calls `visit` for every reference in `before` that is neither in `after` nor in one of the `written` pages. `after`
 * is the same key after a command.
 */
export function forEachDropped(
  before: KeyEntry,
  after: KeyEntry,
  written: readonly WrittenPage[],
  visit: (reference: ValueReference) => void,
): void {
  let kept: Set<number> | undefined;
  forEachReference(before, (reference) => {
    kept ??= referencesOf(after, written);
    if (!kept.has(reference.index)) visit(reference);
  });
}

function referencesOf(entry: KeyEntry, written: readonly WrittenPage[]): Set<number> {
  const indexes = new Set<number>();
  const add = ({ index }: ValueReference): void => void indexes.add(index);
  forEachReference(entry, add);
  for (const { page } of written) forEachOfPage(page, add);
  return indexes;
}
