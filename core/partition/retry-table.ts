/**
 * The retry table: which requests this partition has applied, and their outcomes.
 *
 * A client whose answer was lost sends the same request again; with the table it takes effect only once (Raft thesis,
 * section 6.3). The table is part of the replicated state, so every replica and every snapshot has it.
 *
 * Old records must be removed, or the table grows without bound; but the record of a request that can still arrive
 * must stay. Both are achieved by counting log indexes. A record is kept for `window` entries. A command has a
 * *basis*: an index at or below which it cannot have been applied, because the node that took the request had already
 * applied that index. A command whose basis is older than the window is refused without effect. Any other command
 * finds its record, if it was applied before. So a message that was delayed for an hour is harmless, without any
 * assumption about clocks:
 *
 *   1. A request is applied at index i, which is above its basis b.
 *   2. Its duplicate is applied at index j. If j - b > window, it is refused.
 *   3. Otherwise i > b >= j - window, so the record of i still exists, and answers the duplicate.
 *
 * A client's mark is a basis for all attempts of its call, through any node (`operations/mark.ts`). Without a mark,
 * each attempt gets a new basis, and a retry is recognised only if fewer than `window` writes came between.
 *
 * An entry with joined writes has one record, and each of its writes counts towards the window (`write-count.ts`).
 */

import { emptyOrderedMap, mapDelete, mapGet, mapSet, type OrderedMap } from '../collections/ordered-map.js';
import {
  emptyRadixArray,
  radixDelete,
  radixForEach,
  radixGet,
  radixSet,
  radixVisitFrom,
  type RadixArray,
} from '../collections/radix-array.js';
import { logIndex, type LogIndex } from '../machine/units.js';
import { OWN_REQUEST_ID_PREFIX, type RequestId } from '../operations/command.js';
import { present } from '../machine/assert.js';
import {
  countUpTo,
  findInBlocks,
  makeBlock,
  POSITIONS,
  recordFor,
  type RetryBlock,
  type RetryCodec,
  type RetryRecord,
} from './retry-blocks.js';
import { indexBefore, withoutMarksThrough, withWrites, type WriteCount } from './write-count.js';

export type { RetryRecord };

export interface RetryTable {
  readonly indexOf: OrderedMap<LogIndex>;
  readonly records: RadixArray<RetryRecord>;
  /** All records at or below this index are removed. */
  readonly forgotten: LogIndex;
  /**
   * Older records, encoded in compact blocks (`retry-blocks.ts`), oldest first; absent for none. The first block may still
   * contain records at or below `forgotten`.
   */
  readonly blocks?: readonly RetryBlock[];
  /** Counts the writes of log entries that have several (`write-count.ts`). Absent until the first such entry. */
  readonly count?: WriteCount;
}

export const EMPTY_RETRY_TABLE: RetryTable = {
  indexOf: emptyOrderedMap(),
  records: emptyRadixArray(),
  forgotten: logIndex(0),
};

/**
 * Finds the record of an earlier request with this id.
 *
 * @param codec decodes older records; needed if the table has `blocks`.
 * @param basis a log index that was applied before the request was first sent, if it is known.
 */
export function findRetry(
  table: RetryTable,
  requestId: RequestId,
  codec?: RetryCodec,
  basis: number = 0,
): RetryRecord | undefined {
  const index = mapGet(table.indexOf, requestId);
  const record = index === undefined ? undefined : radixGet(table.records, index);
  if (record !== undefined) return recordFor(record, requestId);
  if (table.blocks === undefined) return undefined;
  const after = hasOneBasis(requestId) ? Math.max(basis, table.forgotten) : table.forgotten;
  if (after >= (table.blocks.at(-1)?.indexes.at(-1) ?? 0)) return undefined;
  return findInBlocks(table.blocks, table.forgotten, requestId, present(codec, noCodec));
}

/**
 * Whether a gateway generated the id from its token for one request. Such an id is never sent again with a later basis, so only
 * records above the basis need to be searched.
 */
function hasOneBasis(requestId: RequestId): boolean {
  const next = requestId.charAt(OWN_REQUEST_ID_PREFIX.length);
  return requestId.startsWith(OWN_REQUEST_ID_PREFIX) && (next === '-' || (next >= '0' && next <= '9'));
}

function noCodec(): string {
  return 'the retry table has encoded records, which this reader cannot decode';
}

/** Calls `visit` for the records above an index, in order, until it returns false. */
export function forEachRetryAfter(
  { blocks = [], records, forgotten }: RetryTable,
  index: number,
  codec: RetryCodec | undefined,
  visit: (record: RetryRecord) => boolean,
): void {
  const after = Math.max(index, forgotten);
  for (const { bytes, offsets, indexes } of blocks) {
    for (let at = countUpTo(indexes, after); at < indexes.length; at += 1) {
      if (!visit(present(codec, noCodec).decode(bytes.subarray(offsets[at], offsets[at + 1])))) return;
    }
  }
  radixVisitFrom(records, after + 1, visit);
}

/** How many records the table has. */
export function countRetries({ indexOf, forgotten, blocks = [] }: RetryTable): number {
  const removed = countUpTo(blocks[0]?.indexes ?? [], forgotten);
  return blocks.reduce((sum, { indexes }) => sum + indexes.length, indexOf.size - removed);
}

/**
 * The number of encoded blocks that a full retry window is divided into. It is small because a lookup checks the Bloom filter of
 * every block.
 */
const BLOCKS_PER_WINDOW = 64;
const SMALLEST_BLOCK = 64;

/** Encodes the records that are still objects into compact blocks, once there are enough of them to fill a block. */
export function packRetries(table: RetryTable, window: number, codec: RetryCodec | undefined): RetryTable {
  const size = Math.min(POSITIONS, Math.max(SMALLEST_BLOCK, Math.ceil(window / BLOCKS_PER_WINDOW)));
  if (codec === undefined || unpackedWrites(table) < size) return table;
  const records: RetryRecord[] = [];
  radixForEach(table.records, (record) => records.push(record));
  const blocks = [...(table.blocks ?? [])];
  for (let at = 0; at < records.length; at += size)
    blocks.push(makeBlock(records.slice(at, at + size), codec));
  return tableOf(emptyOrderedMap(), emptyRadixArray(), table.forgotten, blocks, table.count);
}

/** The approximate number of writes whose records are not encoded in blocks yet. */
function unpackedWrites({ indexOf, blocks, count }: RetryTable): number {
  if (count === undefined) return indexOf.size;
  const packed = blocks?.at(-1)?.indexes.at(-1) ?? 0;
  const first = count.marks[count.marks.findLastIndex(({ index }) => index <= packed) + 1];
  return Math.max(indexOf.size, first === undefined ? 0 : count.extra - first.extra);
}

function tableOf(
  indexOf: RetryTable['indexOf'],
  records: RetryTable['records'],
  forgotten: LogIndex,
  blocks: RetryTable['blocks'],
  count: RetryTable['count'],
): RetryTable {
  if (blocks === undefined || blocks.length === 0)
    return count === undefined ? { indexOf, records, forgotten } : { indexOf, records, forgotten, count };
  return count === undefined
    ? { indexOf, records, forgotten, blocks }
    : { indexOf, records, forgotten, blocks, count };
}

export function rememberRequest(table: RetryTable, record: RetryRecord): RetryTable {
  const { index, named } = record;
  let indexOf = mapSet(table.indexOf, record.requestId, index);
  if (named !== undefined) for (const { requestId } of named) indexOf = mapSet(indexOf, requestId, index);
  return tableOf(indexOf, radixSet(table.records, index, record), table.forgotten, table.blocks, table.count);
}

/** Counts the `writes` that share the log entry at `index` towards the retry window. */
export function countWrites(table: RetryTable, index: LogIndex, writes: number, window: number): RetryTable {
  const { indexOf, records, forgotten, blocks, count } = table;
  return tableOf(indexOf, records, forgotten, blocks, withWrites(count, index, writes, window));
}

/** For how many entries before the one at `index` the table has all records. */
export function entriesKept({ count, forgotten }: RetryTable, index: LogIndex, window: number): number {
  return count === undefined || forgotten === 0 ? window : Math.min(window, index - forgotten);
}

/** The table for a window that may have grown. It lacks the records of the older entries, so `entriesKept` must not trust the window. */
export function withChangedWindow(table: RetryTable): RetryTable {
  const isExact = table.count !== undefined || table.forgotten === 0;
  return isExact ? table : { ...table, count: { extra: 0, marks: [] } };
}

/** The table at log index `applied`, without the records that have left the window. */
export function forgetOldRequests(table: RetryTable, applied: LogIndex, window: number): RetryTable {
  const forgotten = indexBefore(table.count, applied, window);
  if (forgotten <= table.forgotten) return table;
  let { indexOf, records, blocks } = table;
  while ((blocks?.[0]?.indexes.at(-1) ?? Infinity) <= forgotten) blocks = blocks?.slice(1);
  // Removes them one by one, as entries are applied: removing a range would visit whole nodes of the array each time.
  for (let index = table.forgotten + 1; index <= forgotten; index += 1) {
    const record = radixGet(records, index);
    if (record === undefined) continue;
    indexOf = mapDelete(indexOf, record.requestId);
    for (const { requestId } of record.named ?? []) indexOf = mapDelete(indexOf, requestId);
    records = radixDelete(records, index);
  }
  return tableOf(indexOf, records, logIndex(forgotten), blocks, withoutMarksThrough(table.count, forgotten));
}
