/** The data that operations read and change: the state of a partition, without its log position, digest and retry table. */

import { compareTimestamps, nextTimestamp, type Timestamp } from '../clock/hybrid-clock.js';
import type { OrderedMap } from '../collections/ordered-map.js';
import { wallMs } from '../machine/units.js';
import type { Outcome, ParameterChange, RowWrite } from '../operations/command.js';
import type { KeyEntry, Removed } from '../operations/entries.js';
import type { LeaseClock } from './lease-clock.js';
import type { LockEntry } from './lock-entry.js';
import type { ArchivedHistory, EncodeVersions, HistoryChange } from './mvcc/archived-revisions.js';
import type { Retention } from './mvcc/retention.js';
import type { Blocks } from './mvcc/version-blocks.js';
import type { Ownership } from './ranges/ownership.js';
import type { RetryCodec } from './retry-blocks.js';
import type { SequenceEntry } from './sequence-entry.js';
import type { Transactions } from './transactions/write-intents.js';

/** @opaque */
export interface PartitionParameters extends ParameterChange {
  /** Set by a restore or a recovery. A data partition serves nothing until a command has set `startedMs`. */
  readonly awaitsStart?: true;
  /** Set by a restore or a recovery. Sequences skip values for the time up to `startedMs` (`sequence-skip.ts`). */
  readonly skipsByTime?: true;
}

/** @opaque */
export interface Contents {
  readonly keys: OrderedMap<KeyEntry>;
  readonly locks: OrderedMap<LockEntry>;
  readonly sequences: OrderedMap<SequenceEntry>;
  readonly transactions: Transactions;
  /** The newest timestamp of any change. The next change gets a later one, whatever the clocks say. */
  readonly lastModified: Timestamp;
  /** Which archived revisions must be kept; absent until the first hold or floor. */
  readonly retention?: Retention;
  /**
   * Archived revisions: superseded versions that no longer fit into the entries of their keys. Absent until there are
   * some.
   */
  readonly past?: ArchivedHistory;
  /** The blocks that store archived revisions (`mvcc/version-blocks.ts`). Absent until a log entry sets their size. */
  readonly blocks?: Blocks;
  /**
   * The state, or one that it was copied from, has applied entries with another `hotRevisions` than 1. From then on, its blocks may
   * have other versions than the blocks with the same numbers on other replicas.
   */
  readonly hasOwnBlocks?: true;
  /**
   * Counters of the tree leaves that this replica has written to the disk as pages (`paging/paged-maps.ts`). Absent until the
   * first one.
   */
  readonly paged?: Paged;
  /** The key ranges that the partition serves. Absent until it takes part in the move of a range. */
  readonly ownership?: Ownership;
  /** Summarizes the deleted or expired keys and locks whose entries were removed (`dead/removed.ts`). Absent until the first removal. */
  readonly removed?: Removed;
  /** The replicated clock by which leases are measured (`lease-clock.ts`). Absent until a log entry first advances it. */
  readonly clock?: LeaseClock;
  /** The values that the log has set for the partition (`parameters.ts`). Absent before cluster version 10. */
  readonly parameters?: PartitionParameters;
}

export interface Paged {
  /** The number of pages that were ever written. */
  readonly written: number;
  /** The number of snapshot records that paging saves: a page with n entries takes one record instead of n. */
  readonly saved: number;
}

/** The rules for the data that a partition stores separately from its state. @opaque */
export interface Separated {
  /** Values of at least this many bytes are separated (`value-reference.ts`). */
  readonly separateFrom: number;
  /** Encodes pages of archived revisions (`partition/mvcc/archived-revisions.ts`). If absent, versions that do not fit into an entry are dropped. */
  readonly encodeVersions?: EncodeVersions;
  /** How many superseded versions stay in an entry when the others are archived; `MAX_HISTORY` when absent. */
  readonly hotRevisions?: number;
  /** Encodes older records of the retry table (`retry-blocks.ts`). If absent, they stay objects. */
  readonly retryCodec?: RetryCodec;
  /** Revisions are archived and trimmed by the rules of release 0.1.0, whatever `hotRevisions` says. */
  readonly isOfFirstVersion?: boolean;
}

export const NOTHING_SEPARATED: Separated = { separateFrom: Number.POSITIVE_INFINITY };

/** The result of an operation. */
export interface Answer {
  readonly outcome: Outcome;
  /** The reason for a refusal, as text for people. */
  readonly reason?: string;
  /** The read needs a page of archived revisions that is not in memory; the outcome is then meaningless. */
  readonly lacks?: true;
  /**
   * Set if the operation was refused because its range is moving, or has moved, to another partition (`ranges/fence.ts`). The
   * gateway then tries again.
   */
  readonly fence?: 'frozen' | 'moved';
  /** The write was refused, because retry records above its basis are gone. */
  readonly isTooOld?: true;
}

export interface Change extends Answer {
  readonly contents: Contents;
  /** Rows that are still to be written in the same log entry (`entity-rows.ts`). */
  readonly rows?: readonly RowWrite[];
  /** Pages of archived revisions that the change writes or removes; absent for none. */
  readonly pages?: HistoryChange;
}

/** The timestamp of the next change: that of its command, unless an earlier change has a later one. */
export function nextStamp({ lastModified }: Contents, stampedAt: Timestamp): Timestamp {
  return compareTimestamps(stampedAt, lastModified) > 0
    ? stampedAt
    : nextTimestamp(lastModified, stampedAt.node, stampedAt.wall);
}

/**
 * The timestamp `expiresMs` after `stampedAt`, which is reported as the end of a lease. The leader's monotonic clock decides the
 * expiry, but a key also ends by this date (`actors/key-dates.ts`).
 */
export function endOfLease(stampedAt: Timestamp, expiresMs: number): Timestamp {
  return { ...stampedAt, wall: wallMs(Math.min(stampedAt.wall + expiresMs, Number.MAX_SAFE_INTEGER)) };
}

/**
 * Copies the optional fields of the old contents to the new ones, and returns the new ones.
 *
 * @param made a new object that nobody else uses yet. It is changed in place, because every write calls this
 *   function, and a copy would cost as much as the rest.
 */
export function withRetention<T extends object>(
  made: T & OptionalContents,
  { retention, past, blocks, hasOwnBlocks, paged, ownership, removed, clock, parameters }: Contents,
): T {
  if (retention !== undefined) made.retention = retention;
  if (past !== undefined) made.past = past;
  if (blocks !== undefined) made.blocks = blocks;
  if (hasOwnBlocks !== undefined) made.hasOwnBlocks = hasOwnBlocks;
  if (paged !== undefined) made.paged = paged;
  if (ownership !== undefined) made.ownership = ownership;
  if (removed !== undefined) made.removed = removed;
  if (clock !== undefined) made.clock = clock;
  if (parameters !== undefined) made.parameters = parameters;
  return made;
}

/**
 * A copy of the contents with `keys`, `transactions` and `lastModified` replaced. An object spread is ten times slower, because
 * contents have many shapes in V8.
 */
export function withChanges(
  contents: Contents,
  keys: Contents['keys'],
  transactions: Transactions,
  lastModified: Timestamp,
): Contents {
  const { locks, sequences } = contents;
  return withRetention({ keys, locks, sequences, transactions, lastModified }, contents);
}

interface OptionalContents {
  retention?: Retention;
  past?: ArchivedHistory;
  blocks?: Blocks;
  hasOwnBlocks?: true;
  paged?: Paged;
  ownership?: Ownership;
  removed?: Removed;
  clock?: LeaseClock;
  parameters?: PartitionParameters;
}
