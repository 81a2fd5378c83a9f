/**
 * The lowest revision and fencing token of a restored or recovered cluster.
 *
 * The old cluster, and any other that was made from the same data, have given numbers that this one does not know. But none of them
 * counts faster than the time in microseconds. So the new cluster begins at the time of its first start. That time comes from the
 * log, and not from the computer that writes the folders: several computers must write equal folders, and may do so long before.
 *
 * Nothing else may move a counter ahead of the time, or a later restore of an earlier backup would begin below it.
 */

import type { Contents } from './contents.js';

/** No key is written, no lock is granted and no sequence is used this often in a millisecond. */
export const COUNTS_PER_MS = 1_000;
/**
 * About nine years of microseconds. A cluster that release 0.8.0 has restored counts ahead of the time: by up to 13 days for each
 * restore, and by 72 minutes for each leader. Counters stay below 2^53 until the year 2246.
 */
const HEAD_START = 0x1_0000_0000_0000;
const MAX_FLOOR = 9e15;
/** For a clock that is behind the data: more than the writes of one key since, and a range in which two such clusters rarely meet. */
const GAP = 1e9;
const SPREAD = 0x100_0000_0000;

/** Sets the floors of a data partition. The meta partition has no `needsLeastToken`, and its revisions continue. */
export function withFloorsOfStart<C extends Contents>(contents: C, startedMs: number): C {
  if (contents.removed?.needsLeastToken !== true) return contents;
  const { needsLeastToken: _, leastToken = 0, leastRevision = 0, ...floors } = contents.removed;
  const ofTime = Math.min(startedMs * COUNTS_PER_MS + HEAD_START, MAX_FLOOR);
  const above = (known: number): number => (ofTime > known ? ofTime : known + GAP + (ofTime % SPREAD));
  const removed = { ...floors, leastToken: above(leastToken), leastRevision: above(leastRevision) };
  return { ...contents, removed };
}
