/** After a restore or a recovery, a sequence skips the values that the old cluster may have handed out since. */

import { roomIn, valueAfter } from '../partition/sequence-block.js';
import type { SequenceEntry } from '../partition/sequence-entry.js';

export const DEFAULT_SKIP = 1_000_000;
/** Even thousands of such skips keep fencing tokens below 2^53. */
export const MAX_SKIP = 1e12;

/** A sequence stops at its maximum. */
export function skipValues(entry: SequenceEntry, count: number): SequenceEntry {
  const { record } = entry;
  const currentValue = valueAfter(record.currentValue, record.increment, Math.min(count, roomIn(record)));
  // Raise the revision, so that a block of values that was reserved for the old revision cannot be used.
  return { ...entry, record: { ...record, currentValue, revision: record.revision + 1 } };
}
