/**
 * What a partition remembers of the entries that it has removed completely (`reclaim.ts`).
 *
 * A name without an entry may have had one. So it begins above all revisions or tokens that were removed, and nothing is known of it
 * before the newest death that was removed. These floors only rise. They go with ranges, backups and recoveries.
 */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import { isEntityKey } from '../../operations/entity-command.js';

export interface Removed {
  /** The first revision of a key without an entry, and the first fencing token of a lock without one. */
  readonly firstRevision: number;
  readonly firstToken: number;
  /** When the last of the removed keys died; zero for none. */
  readonly until: Timestamp;
}

interface HasRemoved {
  readonly removed?: Removed;
}

export const NOTHING_REMOVED: Removed = { firstRevision: 0, firstToken: 0, until: ZERO_TIMESTAMP };

/** Entities count their revisions themselves, and their keys are never removed. */
export function firstRevisionOf({ removed }: HasRemoved, key: string): number {
  return removed === undefined || isEntityKey(key) ? 0 : removed.firstRevision;
}

/** Whether a key that is removed by now may have changed after this time. */
export function hasRemovedAfter({ removed }: HasRemoved, at: Timestamp): boolean {
  return removed !== undefined && compareTimestamps(removed.until, at) > 0;
}

/** The higher one of each floor. */
export function mergeRemoved(a: Removed | undefined, b: Removed | undefined): Removed | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return {
    firstRevision: Math.max(a.firstRevision, b.firstRevision),
    firstToken: Math.max(a.firstToken, b.firstToken),
    until: compareTimestamps(a.until, b.until) >= 0 ? a.until : b.until,
  };
}

/** The contents with floors that are at least these. Their time is not before `until`, so that the present can be read. */
export function withRemoved<C extends HasRemoved & { readonly lastModified: Timestamp }>(
  contents: C,
  other: Removed | undefined,
): C {
  const removed = other && mergeRemoved(contents.removed, other);
  if (removed === undefined) return contents;
  const isLater = compareTimestamps(removed.until, contents.lastModified) > 0;
  return { ...contents, removed, lastModified: isLater ? removed.until : contents.lastModified };
}
