/**
 * After a restore or a recovery, a sequence skips the values that other clusters may have handed out.
 *
 * A fixed skip covers the old cluster. It cannot cover another cluster that was made from the same data, which has skipped as far. So
 * a sequence also skips values for each millisecond from its creation to the start of the new cluster. It counts from the creation,
 * because the other cluster may have been made from an older backup or folder, and has then skipped more.
 *
 * A sequence with few values cannot afford that, and no fixed skip is right for it. So the operator must choose one.
 *
 * The start time is known only from the log, and most sequences are on the disk then. So each one skips when it is next used.
 */

import { mapGet } from '../collections/ordered-map.js';
import type { Contents } from './contents.js';
import { roomIn, valueAfter } from './sequence-block.js';
import type { SequenceEntry } from './sequence-entry.js';
import { COUNTS_PER_MS } from './start-floors.js';

export const DEFAULT_SKIP = 1_000_000;
/** Even thousands of such skips keep a sequence below 2^53. */
export const MAX_SKIP = 1e12;
/** The skips of 25 years. */
const WIDE_ROOM = COUNTS_PER_MS * 25 * 365 * 86_400_000;

/** Why the operator must choose the skip; undefined if this sequence can skip for its age, or has no values left. */
export function whyNeedsSkip({ record }: SequenceEntry): string | undefined {
  const room = roomIn(record);
  if (room === 0 || roomIn({ ...record, currentValue: record.initialValue }) >= WIDE_ROOM) return undefined;
  return (
    `the sequence ${JSON.stringify(record.name)} has ${room} values left, which is too few for the default skip. Give --skip with more ` +
    'values than any sequence may have handed out since this data was written. Count the skips and the values of clusters that were ' +
    'recovered before, or restored from another copy of the backups'
  );
}

/** The sequence, with the values skipped that it owes for the time before the cluster's start. */
export function sequenceIn(contents: Contents, name: string): SequenceEntry | undefined {
  const entry = mapGet(contents.sequences, name);
  return entry && withOwedSkip(contents, entry);
}

export function withOwedSkip({ parameters }: Contents, entry: SequenceEntry): SequenceEntry {
  return parameters?.skipsByTime === true ? skipTime(entry, parameters.startedMs ?? 0) : entry;
}

/** Skips the values for the time up to `untilMs`, as far as it has not done so. */
export function skipTime(entry: SequenceEntry, untilMs: number): SequenceEntry {
  const { record, skippedUntilMs = record.createdAt.wall } = entry;
  if (untilMs <= skippedUntilMs) return entry;
  return { ...skipValues(entry, COUNTS_PER_MS * (untilMs - skippedUntilMs)), skippedUntilMs: untilMs };
}

/** A sequence stops at its maximum. */
export function skipValues(entry: SequenceEntry, count: number): SequenceEntry {
  if (count === 0) return entry;
  const { record } = entry;
  const currentValue = valueAfter(record.currentValue, record.increment, Math.min(count, roomIn(record)));
  // Raise the revision, so that a block of values that was reserved for the old revision cannot be used.
  return { ...entry, record: { ...record, currentValue, revision: record.revision + 1 } };
}
