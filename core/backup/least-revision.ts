/**
 * The lowest revision of a cluster that is made from another one's data. The old cluster, and any other that was made from the
 * same data, have given revisions that this one does not know. All of them are below the present time in microseconds, because no
 * key is written that often.
 */

import { finish, mixText } from '../data/digest.js';
import type { Removed } from '../operations/entries.js';

const PER_MS = 1_000;
/** Without a clock, a cluster begins at one of so many places. That costs a few days of microseconds. */
const SPREAD = 0x100_0000_0000;
/** More than the writes of one key between two backups. */
const GAP = 1e9;

export function revisionOfTime(wallMs: number): number {
  return wallMs * PER_MS;
}

/**
 * For computers that write their folders apart. They must agree, so they cannot use their clocks. Two such restores are unlikely
 * to begin near each other, but the later one may begin lower.
 */
export function revisionOfSeed(seed: string, backupMs: number): number {
  return revisionOfTime(backupMs) + GAP + (finish(mixText(0, seed)) >>> 0) * (SPREAD / 0x1_0000_0000);
}

/** `wanted`, or a higher revision if the data's own floors have reached that. */
export function leastRevisionAbove({ firstRevision, leastRevision = 0 }: Removed, wanted: number): number {
  const known = Math.max(firstRevision, leastRevision);
  return wanted > known ? wanted : known + GAP + (wanted % SPREAD);
}
