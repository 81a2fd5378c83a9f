/** The stored form of a key, and of a partition's retention state (`Floor`, `Removed`). The commands that move a range carry them. */

import type { Timestamp } from '../clock/hybrid-clock.js';
import type { LogIndex, Revision } from '../machine/units.js';
import type { Value } from './key-value-command.js';

export interface ValueReference {
  /**
   * The index of the log entry that wrote the value. It identifies the value, because an entry stores at most one value
   * separately. Pages of archived revisions have other numbers (`partition/mvcc/archived-revisions.ts`).
   */
  readonly index: LogIndex;
  /** The length of the value. */
  readonly bytes: number;
  /** SHA-256 of the bytes, as 64 hexadecimal digits. */
  readonly digest: string;
}

/** A value as a partition's state stores it: the bytes, or a reference if they are stored separately. */
export type KeptValue = Value | ValueReference;

export interface KeyEntry extends KeyVersion {
  /** The time to live in milliseconds, and the index of the entry from which it counts; both 0 for a key without one. */
  readonly expiresMs: number;
  readonly armedAt: LogIndex;
  /** When the time to live of this version was last replaced; absent for never. An extension leaves `lastModified` as it is. */
  readonly extendedAt?: Timestamp;
  /** The clock that gave `expires` may have been far behind, so only the time to live ends the key (`actors/key-dates.ts`). */
  readonly isUndated?: true;
  /** Superseded versions, newest first, within the limits of `partition/key-entry.ts`, with one placeholder for each run that `noRevision` sets replaced. */
  readonly history: readonly KeyVersion[];
  /** The newest revision that was dropped, because of a limit or by the retention rules; absent for none. */
  readonly forgotten?: Revision;
  /** The history page that is still being filled: it lists the archived versions just older than those in `history`. Absent for none. */
  readonly openPage?: OpenPage;
}

/** A history page that is still being filled. The fields are those of a `HistoryPage` (`partition/mvcc/archived-revisions.ts`). */
export interface OpenPage {
  readonly oldest: Revision;
  readonly newest: Revision;
  readonly before: number;
  readonly since: Timestamp;
  readonly versions: VersionsInBlocks;
  readonly values: readonly ValueReference[];
}

/**
 * Takes the place of a page's record reference if its versions are stored in blocks that all keys share. `index` is 0, `digest`
 * is empty, and `bytes` is an estimate.
 */
export interface VersionsInBlocks extends ValueReference {
  /** The number of each version, which gives its block and slot (`partition/mvcc/version-blocks.ts`), newest first. */
  readonly numbers: readonly number[];
  /** For each version, the milliseconds by which it was written after the page's oldest version. */
  readonly timesMs: readonly number[];
}

/** A value of a key, or its absence. */
export interface KeyVersion {
  readonly value: KeptValue;
  /** Continues through delete, expiry and re-creation. */
  readonly revision: Revision;
  /** True for a tombstone: the key is absent, but its revision counter remains. */
  readonly deleted: boolean;
  readonly lastModified: Timestamp;
  /**
   * When it expires, by the clock of the leader that set it. It may last a little longer. Zero for never.
   */
  readonly expires: Timestamp;
  /** The time of its expiry; zero while it has not expired. */
  readonly lapsedAt: Timestamp;
  /**
   * The amount by which this version raised the revision number, if more than 1. That happens if a transaction wrote the key
   * several times, and for the first version of a key that starts above the revisions of removed keys. The skipped revisions were
   * never visible.
   */
  readonly revisions?: number;
  /** The value is gone. Either retention has removed it after its expiry, or the version is a placeholder. */
  readonly isStripped?: true;
  /** The expiries that extensions have replaced, oldest first (`earlier-expiries.ts`); absent for none. */
  readonly earlierExpiries?: readonly EarlierExpiry[];
}

export interface EarlierExpiry extends Pick<KeyEntry, 'expires' | 'expiresMs'> {
  /** The wall time of the extension. */
  readonly untilMs: number;
}

export interface Floor {
  readonly type: 'Floor';
  /** Data at this time and later must stay readable; zero for no floor. */
  readonly timestamp: Timestamp;
  /** The index in the meta partition's log at which the floor was computed; see `SetFloorOperation`. */
  readonly position: LogIndex;
}

export interface RemovalTime {
  readonly prefix: string;
  /** The latest deletion or expiry among the removed keys for which this is the longest matching prefix, or a later time; zero for none. */
  readonly until: Timestamp;
  /** Set if the prefix is empty, or is the prefix of a present or former retention policy. */
  readonly isPolicy?: true;
}

export interface Removed {
  /**
   * The revision at which a key without an entry starts, and the fencing token at which such a lock starts. Both are above those
   * of all removed entries.
   */
  readonly firstRevision: number;
  readonly firstToken: number;
  /** The latest time at which one of the removed keys was deleted or expired; zero for none. */
  readonly until: Timestamp;
  /** The same time as `until`, by key prefix (`partition/dead/removal-times.ts`). If absent, `until` counts for all keys. */
  readonly byPrefix?: readonly RemovalTime[];
  /** After a restore or a recovery: the lowest fencing token that a lock may get. */
  readonly leastToken?: number;
  /** Set by a restore or a recovery, until the floors are derived from the time (`partition/start-floors.ts`). */
  readonly needsLeastToken?: true;
  /** After a restore or a recovery: the lowest revision that a write may give to any key. It is the same in all partitions. */
  readonly leastRevision?: number;
}
