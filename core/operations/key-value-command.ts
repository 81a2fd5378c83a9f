/**
 * Operations of the key/value store, and their outcomes.
 *
 * The codes and flags are Kahuna's numbers, because they cross the public
 * wire as they are.
 */

import type { Timestamp } from '../clock/hybrid-clock.js';
import type { KeyBound } from '../keys/key-span.js';
import type { GroupId, Revision } from '../machine/units.js';

/** The conditions of a write, one bit each; they are combined with AND. */
export const SetFlag = {
  none: 0,
  set: 1,
  noRevision: 2,
  ifExists: 4,
  ifNotExists: 8,
  ifEqualToValue: 16,
  ifEqualToRevision: 32,
} as const;

/** All bits that have a meaning. */
export const ALL_SET_FLAGS = 63;

/** The bits that are conditions. */
export const CONDITION_FLAGS = 60;

/** Outcome codes of the key/value store. */
export const KeyValueCode = {
  set: 0,
  notSet: 1,
  extended: 2,
  got: 3,
  deleted: 4,
  exists: 10,
  errored: 99,
  invalidInput: 100,
  mustRetry: 101,
  doesNotExist: 103,
} as const;
export type KeyValueCode = (typeof KeyValueCode)[keyof typeof KeyValueCode];

/** The prefix of keys that belong to the system; clients may not use them. */
export const RESERVED_KEY_PREFIX = '__kahuna:';

/** The largest value, in bytes: one write must fit into one message. */
export const MAX_VALUE_BYTES = 64 << 20;

/** The longest time to live, lease of a lock, and timer, in milliseconds: 100 years. */
export const MAX_EXPIRES_MS = 3_155_760_000_000;

/** The longest lease of a hold and of a transaction's lock: 24.8 days. */
export const MAX_SHORT_LEASE_MS = 0x7fff_ffff;

/** The value of a key. `null` means "no value" and differs from an empty array. */
export type Value = Uint8Array | null;

export type KeyValueOperation = KeyValueWrite | KeyValueRead;
/** An operation that changes a key. */
export type KeyValueWrite = SetOperation | DeleteOperation | ExtendOperation;
export type KeyValueRead = GetOperation | ExistsOperation | ScanOperation;
/** The reads of one key. */
export type KeyRead = GetOperation | ExistsOperation;

/** Writes a key. */
export interface SetOperation {
  readonly type: 'Set';
  readonly key: string;
  readonly value: Value;
  /** A sum of `SetFlag` bits. */
  readonly flags: number;
  /** Used only with `SetFlag.ifEqualToValue`. The value of an absent key counts as null. */
  readonly compareValue: Value;
  /** Used only with `SetFlag.ifEqualToRevision`. -1 matches a key that was never written. */
  readonly compareRevision: Revision;
  /** The time to live in milliseconds: 1 … 100 years. If absent, the key does not expire, whatever it had before. */
  readonly expiresMs?: number;
  /** The key is stored only in the leader's memory, apart from replicated keys of the same name, and is lost with the leadership. */
  readonly ephemeral?: true;
}

/**
 * The conditions of a deletion or an extension, which mean the same as the fields of a set. If one does not hold, the outcome is
 * `notSet`. If the key does not exist, it is `doesNotExist`, whatever the conditions are.
 */
export interface WriteConditions {
  /** A sum of the `SetFlag` bits that are conditions. */
  readonly flags: number;
  readonly compareValue: Value;
  readonly compareRevision: Revision;
}

/** Undefined for a deletion or an extension without conditions. */
export function conditionsIn(write: KeyValueWrite): WriteConditions | undefined {
  return write.type === 'Set' ? write : write.conditions;
}

/** Whether the write has this condition, or one of these. */
export function hasCondition(write: KeyValueWrite, flags: number): boolean {
  return ((conditionsIn(write)?.flags ?? 0) & flags) !== 0;
}

/** The length of the value with which the write compares. */
export function comparedBytes(write: KeyValueWrite): number {
  return conditionsIn(write)?.compareValue?.length ?? 0;
}

/** Deletes a key. */
export interface DeleteOperation {
  readonly type: 'Delete';
  readonly key: string;
  readonly conditions?: WriteConditions;
  /**
   * Makes this one step of erasing the key with its history (`partition/dead/erase.ts`). Only an internal request (`isInternal`)
   * may set it.
   */
  readonly erases?: true;
  /** With `erases`: a live key is deleted only if its revision is below this one. */
  readonly belowRevision?: number;
  readonly ephemeral?: true;
}

/** Gives an existing key a new time to live, which may end sooner than the old one. */
export interface ExtendOperation {
  readonly type: 'Extend';
  readonly key: string;
  /** In milliseconds: 1 … 100 years. */
  readonly expiresMs: number;
  readonly conditions?: WriteConditions;
  readonly ephemeral?: true;
}

/** Reads the value of a key. */
export interface GetOperation extends PointRead {
  readonly type: 'Get';
}

/** Reads whether a key exists. */
export interface ExistsOperation extends PointRead {
  readonly type: 'Exists';
}

interface PointRead {
  readonly key: string;
  /** Absent for `linearizable`. */
  readonly mode?: SpecialReadMode;
  /** Reads this revision, current or superseded, even if the key was deleted or expired later; absent for the newest. */
  readonly revision?: Revision;
  /** Reads the newest revision that is not later than this time. If absent, reads the present state. Not together with `revision`. */
  readonly at?: Timestamp;
  /**
   * If the key does not exist, the outcome still has its last revision; -1 if it was never written. Not with `revision` or `at`.
   * In a partition that has removed old keys, a key without an entry gets the revision above which its first write would begin,
   * and the partition's time as `lastModified`.
   */
  readonly tombstone?: true;
  /** A statement snapshot: a read with `at` that also shows the writes of its own transaction. */
  readonly statement?: true;
  readonly ephemeral?: true;
}

/** One page of the keys with a prefix, in the order of their UTF-16 code units, as all keys are ordered. */
export interface ScanOperation {
  readonly type: 'Scan';
  /** Not empty. Also selects the partition, like a key space, unless `group` does. */
  readonly prefix: string;
  readonly group?: GroupId;
  /**
   * With `group`, in a scan of all partitions: the number of the last range move in the sender's partition map (`lastMove`). A
   * partition refuses the scan if a later move has brought or taken away keys with the prefix.
   */
  readonly afterMove?: number;
  /**
   * Only keys of the key space that the prefix names are shown. With `group`, the bounds lie in one range of that space, which is
   * registered.
   */
  readonly inRange?: true;
  /**
   * `at` was taken from another partition, not given by a client, so it may be far ahead of this leader's clock. If the version
   * of a key at that time is no longer known, the page is refused instead of ending early.
   */
  readonly isOwnTime?: true;
  /** Only in log entries of release 0.1.0: deleted and expired keys count towards the limit of examined keys. */
  readonly countsDead?: true;
  /** Bounds within the prefix; absent for none. */
  readonly from?: KeyBound;
  readonly to?: KeyBound;
  /** The highest number of keys on the page: 1 or more. */
  readonly limit: number;
  /** The time to read at; absent for the present. The outcome has the time of the page, with which the following pages can be read. */
  readonly at?: Timestamp;
  /** The scan reads at `at`, but also shows the writes of its own transaction. */
  readonly statement?: true;
  readonly mode?: SpecialReadMode;
  readonly ephemeral?: true;
}

/**
 * How a read is answered:
 *
 * - `linearizable` (ReadIndex): by the leader, after a majority has confirmed that it still leads.
 * - `lease`: by the leader, without a confirmation while its lease is valid. Linearizable as long as no clock drifts
 *   by more than `maxClockDriftPercent`.
 * - `follower`: by the node that received the request, from its own state, once that has reached the leader's read
 *   index. Linearizable; the leader does not read or send the value.
 * - `stale`: by the node that received the request, from its present state, at once and even without a leader. The
 *   state may be old, and two reads of one client at different nodes may be out of order.
 */
export type ReadMode = 'linearizable' | SpecialReadMode;
/** The read modes other than the default. */
export type SpecialReadMode = 'lease' | 'follower' | 'stale';

/** All read modes, the default first. */
export const READ_MODES: readonly ReadMode[] = ['linearizable', 'lease', 'follower', 'stale'];

/** The outcome of every key/value operation except a scan. */
export interface KeyValueOutcome {
  readonly family?: undefined;
  readonly code: KeyValueCode;
  /** The new revision; the current one if a condition refused; the tombstone's after a delete. */
  readonly revision: Revision;
  readonly value: Value;
  readonly lastModified: Timestamp;
  /** When the key expires, by the clock of the leader that set its time to live; it may last longer. Absent for never. */
  readonly expires?: Timestamp;
  /** Only for a read with `tombstone` of a restored key: the revision above which its next write begins. @internal */
  readonly revisionFloor?: number;
}

/** The outcome of a scan. */
export interface PageOutcome {
  readonly family: 'page';
  /** `got`, even for an empty page; another code if there is no page. */
  readonly code: KeyValueCode;
  readonly items: readonly PageItem[];
  /** Whether there may be more keys after the last one. */
  readonly hasMore: boolean;
  /** The last key that the scan examined, which need not be an item: the next page starts after it. */
  readonly lastKey: string;
  /** The time of the data on the page. */
  readonly at: Timestamp;
}

/** One key in the result of a scan. */
export interface PageItem {
  readonly key: string;
  readonly value: Value;
  readonly revision: Revision;
  readonly lastModified: Timestamp;
  readonly expires?: Timestamp;
}
