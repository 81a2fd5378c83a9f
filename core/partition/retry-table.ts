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
 * A client that retries through another node gets a new basis. Its retry is then recognised only if fewer than
 * `window` writes to the partition came between.
 */

import { emptyOrderedMap, mapDelete, mapGet, mapSet, type OrderedMap } from '../collections/ordered-map.js';
import {
  emptyRadixArray,
  radixDelete,
  radixGet,
  radixSet,
  type RadixArray,
} from '../collections/radix-array.js';
import { logIndex, type LogIndex } from '../machine/units.js';
import type { Outcome, RequestId } from '../operations/command.js';

/** For how many further log entries of its partition a request is recorded. The same on every node. */
export const RETRY_WINDOW = 32_768;

export interface RetryRecord {
  readonly requestId: RequestId;
  readonly index: LogIndex;
  /** Distinguishes a retry from another operation that has the same id by mistake. */
  readonly operation: string;
  readonly outcome: Outcome;
}

export interface RetryTable {
  readonly indexOf: OrderedMap<LogIndex>;
  readonly records: RadixArray<RetryRecord>;
  /** All records at or below this index are removed. */
  readonly forgotten: LogIndex;
}

export const EMPTY_RETRY_TABLE: RetryTable = {
  indexOf: emptyOrderedMap(),
  records: emptyRadixArray(),
  forgotten: logIndex(0),
};

export function findRetry(table: RetryTable, requestId: RequestId): RetryRecord | undefined {
  const index = mapGet(table.indexOf, requestId);
  return index === undefined ? undefined : radixGet(table.records, index);
}

export function rememberRequest(table: RetryTable, record: RetryRecord): RetryTable {
  return {
    indexOf: mapSet(table.indexOf, record.requestId, record.index),
    records: radixSet(table.records, record.index, record),
    forgotten: table.forgotten,
  };
}

/** The table at log index `applied`, without the records that have left the window. */
export function forgetOldRequests(table: RetryTable, applied: LogIndex, window: number): RetryTable {
  const forgotten = applied - window;
  if (forgotten <= table.forgotten) return table;
  let { indexOf, records } = table;
  // Removes them one by one, as entries are applied: removing a range would visit whole nodes of the array each time.
  for (let index = table.forgotten + 1; index <= forgotten; index += 1) {
    const record = radixGet(records, index);
    if (record === undefined) continue;
    indexOf = mapDelete(indexOf, record.requestId);
    records = radixDelete(records, index);
  }
  return { indexOf, records, forgotten: logIndex(forgotten) };
}
