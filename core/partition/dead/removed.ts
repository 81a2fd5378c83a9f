/**
 * The floors (lower bounds) that a partition keeps for the keys and locks whose entries it has removed completely (`reclaim.ts`).
 *
 * A key or lock without an entry may have existed before. So a new one starts above the revisions or fencing tokens of all
 * removed entries, and a key's history is unknown before the latest deletion or expiry of a removed key with the same prefix.
 * These floors only rise. They are carried along by range moves, backups and recoveries.
 */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import type { Removed } from '../../operations/entries.js';
import type { KeyRange } from '../key-range.js';
import { mergeTables, tableOf, timeOfKey, timeOfRange } from './removal-times.js';

interface HasRemoved {
  readonly removed?: Removed;
}

export const NOTHING_REMOVED: Removed = { firstRevision: 0, firstToken: 0, until: ZERO_TIMESTAMP };

export function firstRevisionOf({ removed }: HasRemoved): number {
  return removed === undefined ? 0 : Math.max(removed.firstRevision, removed.leastRevision ?? 0);
}

/**
 * The revision above which the next write of a key begins: its `current` one, unless that is from before a restore or a recovery.
 * The old cluster may have given the following revisions to other values.
 */
export function revisionFloorOf({ removed }: HasRemoved, current: number): number {
  return removed?.leastRevision === undefined ? current : Math.max(current, removed.leastRevision - 1);
}

/**
 * Whether a key that is removed by now may have changed after this time.
 *
 * @param among a key or a range; all keys when absent.
 */
export function hasRemovedAfter({ removed }: HasRemoved, at: Timestamp, among?: string | KeyRange): boolean {
  if (removed === undefined || compareTimestamps(removed.until, at) <= 0) return false;
  if (among === undefined) return true;
  const table = tableOf(removed);
  const until = typeof among === 'string' ? timeOfKey(table, among) : timeOfRange(table, among);
  return compareTimestamps(until, at) > 0;
}

/** Whether a key without an entry may have had this revision. */
export function mayHaveRemoved(contents: HasRemoved, key: string, revision: number): boolean {
  if (revision >= (contents.removed?.firstRevision ?? 0)) return false;
  return contents.removed?.byPrefix === undefined || hasRemovedAfter(contents, ZERO_TIMESTAMP, key);
}

/** Merges two sets of floors: each floor of the result is the higher one of the two. */
export function mergeRemoved(a: Removed | undefined, b: Removed | undefined): Removed | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const leastToken = Math.max(a.leastToken ?? 0, b.leastToken ?? 0);
  const leastRevision = Math.max(a.leastRevision ?? 0, b.leastRevision ?? 0);
  return {
    ...(leastRevision > 0 && { leastRevision }),
    ...(leastToken > 0 && { leastToken }),
    ...((a.needsLeastToken === true || b.needsLeastToken === true) && { needsLeastToken: true as const }),
    firstRevision: Math.max(a.firstRevision, b.firstRevision),
    firstToken: Math.max(a.firstToken, b.firstToken),
    until: compareTimestamps(a.until, b.until) >= 0 ? a.until : b.until,
    ...((a.byPrefix ?? b.byPrefix) && { byPrefix: mergeTables(tableOf(a), tableOf(b)) }),
  };
}

/** No partition grants this many locks in a millisecond. Tokens stay below 2^53 until the year 2255. */
const TOKENS_PER_MS = 1_000;
const MAX_LEAST_TOKEN = 9e15;

/**
 * In a cluster that a release up to 0.8.0 has restored or recovered, the first grant of a lock raises the lowest fencing token to the
 * wall time times `TOKENS_PER_MS`. Later releases set it before any grant (`../start-floors.ts`).
 */
export function withLeastToken<C extends HasRemoved>(contents: C, wallMs: number): C {
  if (contents.removed?.needsLeastToken !== true) return contents;
  const { needsLeastToken: _, leastToken = 0, ...floors } = contents.removed;
  const ofClock = Math.min(wallMs * TOKENS_PER_MS, MAX_LEAST_TOKEN);
  return { ...contents, removed: { ...floors, leastToken: Math.max(leastToken, ofClock) } };
}

/**
 * Merges the floors in `other` into the contents. Also advances `lastModified` to their `until`, because a read at an earlier
 * time is refused.
 */
export function withRemoved<C extends HasRemoved & { readonly lastModified: Timestamp }>(
  contents: C,
  other: Removed | undefined,
): C {
  const removed = other && mergeRemoved(contents.removed, other);
  if (removed === undefined) return contents;
  const isLater = compareTimestamps(removed.until, contents.lastModified) > 0;
  return { ...contents, removed, lastModified: isLater ? removed.until : contents.lastModified };
}
