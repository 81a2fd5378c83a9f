/** The fields of a chunk of a partition's state. `snapshot-chunk.ts` writes and reads them one record at a time. */

import type { Timestamp } from '../../clock/hybrid-clock.js';
import type { LogIndex } from '../../machine/units.js';
import type { Floor, Removed } from '../../operations/entries.js';
import type { LeaseClock } from '../../partition/lease-clock.js';
import { malformed } from '../fields.js';
import { FLOOR, HOLD_ENTRY } from '../operations/hold-operations.js';
import { LOCK_ENTRY } from '../operations/lock-operations.js';
import { MOVED_RETRY } from '../operations/range-operations.js';
import { bool, digest, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { optional } from '../schema/optional.js';
import { optionalPart, repeated } from '../schema/parts.js';
import { timestamp } from '../schema/values.js';
import { HISTORY_PAGE } from './archived-revisions.js';
import { LEASE_CLOCK } from './lease-clock.js';
import { CHANGED_KEY, OWNED_RANGE, OWNERSHIP_HEAD, type OwnershipHead } from './ownership.js';
import { LEAF_PAGE } from './page-record.js';
import { REMOVED } from './removed.js';
import { SEQUENCE_ENTRY } from './sequence-records.js';
import { KEY_ENTRY, RETRY_RECORD } from './state-records.js';
import { PREPARED_TRANSACTION, TRANSACTION_RECORD } from './transaction-records.js';
import type { WriteCount, WriteMark } from '../../partition/write-count.js';
import { BLOCK_RUN, BLOCKS_HEAD, type BlocksHead } from './version-blocks.js';
import type { PartitionParameters } from '../../partition/contents.js';
import { PARAMETERS } from './parameters.js';

export interface StateHead {
  readonly applied: LogIndex;
  readonly lastModified: Timestamp;
  readonly digest: number;
  readonly forgotten: LogIndex;
  /** The log index of the last change of the holds; absent if there never were any. */
  readonly holdsChangedAt?: LogIndex;
  readonly floor?: Floor;
  readonly ownership?: OwnershipHead;
  readonly removed?: Removed;
  readonly clock?: LeaseClock;
  readonly count?: WriteCount;
  readonly blocks?: BlocksHead;
  readonly hasOwnBlocks?: true;
  readonly parameters?: PartitionParameters;
  /** How many pages of history were ever written. */
  readonly pagesWritten: number;
  /** The counters of `Paged` (`partition/contents.ts`): the leaf pages ever written, and the snapshot records that they save. */
  readonly leafPagesWritten: number;
  readonly recordsSaved: number;
}

/** The value of `WriteCount.extra` after the entry at an index. */
const WRITE_MARK = message<WriteMark>('WriteMark', { index: unsigned(1), extra: unsigned(2) });

/** Counts the writes of a partition, where one entry may have many. */
const WRITE_COUNT = message<WriteCount>('WriteCount', {
  extra: unsigned(1), // How many more writes than entries were applied.
  marks: repeated(2, WRITE_MARK), // Oldest first.
});

/** The fields that a partition's state has only once, unlike its keys, locks and other records. */
export const STATE_HEAD = message<StateHead>(
  'StateHead',
  {
    applied: unsigned(1), // The index of the last entry that was applied.
    lastModified: timestamp(2), // The newest timestamp given to a change; absent before the first.
    digest: digest(3), // A 32-bit digest of all applied changes, in order.
    forgotten: unsigned(4), // Every retry record at or below this index is forgotten.
    pagesWritten: unsigned(52), // How many pages of history were ever written.
    leafPagesWritten: unsigned(53), // How many LeafPages were ever written.
    recordsSaved: unsigned(54), // The entries in the LeafPages of this state, less the number of these pages.
    /**
     * The log index of the last change of the holds; 0 if there never were any. Required if the state has a hold, and not
     * together with `floor`.
     */
    holdsChangedAt: optional(unsigned(50)),
    floor: optionalPart(51, FLOOR), // The earliest time that a hold protects; absent if there never were holds.
    ownership: optionalPart(55, OWNERSHIP_HEAD), // Absent until the partition takes part in the move of a range.
    removed: optionalPart(60, REMOVED), // Absent until the entry of a deleted or expired key, or of a free lock, is removed.
    clock: optionalPart(90, LEASE_CLOCK), // The lease clock; absent until a Tick first advances it.
    count: optionalPart(100, WRITE_COUNT), // Absent until a log entry has a batch of writes.
    blocks: optionalPart(101, BLOCKS_HEAD), // The blocks of archived versions; absent until a command sets their size.
    /** The blocks may differ from those with the same numbers on other replicas. From cluster version 9 on. */
    hasOwnBlocks: optional(bool(140)),
    parameters: optionalPart(150, PARAMETERS), // From cluster version 10 on.
  },
  (reader, { applied, holdsChangedAt, floor }) => {
    if (holdsChangedAt === undefined) return;
    if (holdsChangedAt > applied)
      malformed(reader, `StateHead.holds_changed_at is ${holdsChangedAt}, after applied, ${applied}`);
    if (floor !== undefined) malformed(reader, 'a state has holds, and a floor too');
  },
);

const RECORDS = {
  keys: repeated(1, KEY_ENTRY), // In ascending order of keys, by UTF-16 code unit.
  retries: repeated(2, RETRY_RECORD), // In ascending order of indexes, each above `forgotten` and at most `applied`; no request id twice.
  head: optionalPart(3, STATE_HEAD), // In the last chunk, and only there.
  locks: repeated(4, LOCK_ENTRY), // In ascending order of resources.
  sequences: repeated(5, SEQUENCE_ENTRY), // In ascending order of names.
  prepared: repeated(6, PREPARED_TRANSACTION), // In ascending order of transactions; no two write the same key.
  open: repeated(7, TRANSACTION_RECORD), // In ascending order of transactions: undecided, or committed and not finished.
  closed: repeated(8, TRANSACTION_RECORD), // In ascending order of transactions. None is undecided or open.
  holds: repeated(50, HOLD_ENTRY), // In ascending order of ids.
  past: repeated(51, HISTORY_PAGE), // In ascending order of key length, key, and oldest revision.
  leafPages: repeated(52, LEAF_PAGE), // References to pages on the disk. Each comes at the position where its entries would be.
  ranges: repeated(53, OWNED_RANGE), // This field and the next two need `StateHead.ownership`.
  changed: repeated(54, CHANGED_KEY),
  adopted: repeated(55, MOVED_RETRY),
  blocks: repeated(56, BLOCK_RUN), // In ascending order, all before the open block of `StateHead.blocks`.
};

/**
 * A part of the replicated state of one partition. Records come in this order, not in that of their numbers: keys, history,
 * locks, sequences, transactions (prepared, open, closed), holds, ranges, blocks, retry records, head.
 */
export const STATE_CHUNK = message<object>('StateChunk', RECORDS);

export const CHUNK_TAGS = Object.fromEntries(
  Object.entries(RECORDS).map(([kind, { readings }]) => [kind, readings[0]?.tag]),
) as Readonly<Record<keyof typeof RECORDS, number>>;
