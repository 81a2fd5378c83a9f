/** What a partition stores of a key. The entry outlives the key, so that revisions continue after a delete (but see `dead/reclaim.ts`). */

import type { Timestamp } from '../clock/hybrid-clock.js';
import { revision, type LogIndex, type Revision } from '../machine/units.js';
import { MAX_VALUE_BYTES } from '../operations/key-value-command.js';
import type { KeptValue } from './value-reference.js';

export interface KeyEntry extends KeyVersion {
  /** The time to live in milliseconds, and the index of the entry from which it counts; both 0 for a key without one. */
  readonly expiresMs: number;
  readonly armedAt: LogIndex;
  /** Superseded versions, newest first, within the limits below, without those that a `noRevision` set replaced. */
  readonly history: readonly KeyVersion[];
  /** The newest revision that was dropped, because of a limit or by the retention rules; absent for none. */
  readonly forgotten?: Revision;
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
   * When it expires, by the clock of the leader that set it. For information only: it may last longer. Zero for
   * never.
   */
  readonly expires: Timestamp;
  /** The time of its expiry; zero while it has not expired. */
  readonly lapsedAt: Timestamp;
  /**
   * How many revisions this version stands for, if a transaction wrote the key several times: 2 or more. The other
   * ones were never visible. So too for the first version of a key that began above removed ones. Absent for one.
   */
  readonly revisions?: number;
  /** It has expired, and retention has removed its value. */
  readonly isStripped?: true;
  /** What extensions have replaced, oldest first (`earlier-expiries.ts`); absent for nothing. */
  readonly earlierExpiries?: readonly EarlierExpiry[];
}

export interface EarlierExpiry extends Pick<KeyEntry, 'expires' | 'expiresMs'> {
  /** The wall time of the extension. */
  readonly untilMs: number;
}

/** The number of superseded versions that an entry keeps. */
export const MAX_HISTORY = 16;

/**
 * The same limit where older versions are archived in pages (`partition/mvcc/archived-revisions.ts`). `MAX_HISTORY`
 * versions are archived at once, as soon as `hotRevisions` newer ones are there.
 */
export const MAX_UNPAGED_HISTORY = 31;

/** The total size of their values, in bytes: a key with its history is one record of a snapshot. */
export const MAX_HISTORY_BYTES = 8 << 20;

/** The size of a page of archived revisions, in bytes: a full history, and one more value of any length. */
export const MAX_VERSIONS_BYTES = MAX_VALUE_BYTES + 2 * MAX_HISTORY_BYTES;

/** The revision reported for a key that was never written. */
export const NEVER_WRITTEN = revision(-1);
