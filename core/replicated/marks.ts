/**
 * A mark says how much a member has written to its disk. Other nodes keep it, and so notice an older copy of its folder, which has
 * forgotten votes and entries. `older-copy.ts` acts on that.
 */

import type { NodeId } from '../machine/units.js';
import type { DurableImage } from '../raft/state.js';

export interface Mark {
  readonly member: NodeId;
  /** Tells the starts of the member apart. */
  readonly run: number;
  /** The progress at that start. An older copy may write more than was lost, so only this number shows the loss. */
  readonly began: number;
  /** The durable progress. */
  readonly reached: number;
}

export interface Marks {
  readonly own: Mark;
  /** The progress after each write that is not durable yet. */
  readonly unsynced: readonly { readonly write: number; readonly reached: number }[];
  readonly others: readonly Mark[];
  /** Since when `others` is newer than its record. */
  readonly unsavedSince: number | undefined;
  /** The folder still has the records of an older copy, which this member does not use. */
  readonly hasOlderCopy: boolean;
}

/** Grows with each term, vote, append and snapshot. It follows from the records, so it also counts what release 0.5.0 has written. */
export function progressOf(
  { term, vote, snapshot }: Pick<DurableImage<unknown>, 'term' | 'vote' | 'snapshot'>,
  nextRecord: number,
): number {
  return 2 * term + Math.sign(vote) + nextRecord + (snapshot?.index ?? 0);
}

/** Whether `mark` is of a start that lacked something which `known` shows. It is of an older copy, or from a late message. */
export function isBehind(mark: Mark, known: Mark): boolean {
  return mark.member === known.member && mark.run !== known.run && mark.began < known.reached;
}
