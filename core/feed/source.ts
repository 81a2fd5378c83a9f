/** Where a feed gets the changes of a partition: from the node's own replica, or from a shadow of another node's history. */

import type { Timestamp } from '../clock/hybrid-clock.js';
import { radixGet } from '../collections/radix-array.js';
import type { NodeState } from '../node/state.js';
import { EMPTY_PARTITION, type PartitionState } from '../partition/partition.js';
import { watermarkOf, type WatchCursor } from '../watches/cursor.js';
import type { ChangeHistory } from '../watches/history.js';
import { spansOf, type OwnedSpan } from '../watches/ownership.js';

export interface Source {
  readonly partition: number;
  history: ChangeHistory;
  /**
   * How far the history reaches, and which ranges the partition owns there. Set for a shadow, and for a replica that is gone; for
   * a live replica it is read from the node's state.
   */
  standing: Standing | undefined;
  /** How many watches read it. */
  readers: number;
  /**
   * How often this replica has tried to fetch changes that a history hold protects, and the time of the last hold whose changes
   * no node had (`refill.ts`).
   */
  misses?: number;
  missed?: Timestamp;
}

/** The state of a partition at the end of its history. */
export interface Standing {
  readonly reached: WatchCursor;
  readonly owned: readonly OwnedSpan[];
}

export function reachedBy(state: NodeState, { partition, standing }: Source): WatchCursor {
  if (standing !== undefined) return standing.reached;
  const replica = replicaIn(state, partition);
  const timestamp = radixGet(state.groups, partition)?.away?.watermark ?? watermarkOf(replica);
  return { partition, timestamp, index: replica.applied };
}

export function ownedBy(state: NodeState, { partition, standing }: Source): readonly OwnedSpan[] {
  return (
    standing?.owned ?? radixGet(state.groups, partition)?.away?.owned ?? spansOf(replicaIn(state, partition))
  );
}

export function replicaIn({ groups }: NodeState, group: number): PartitionState {
  return radixGet(groups, group)?.partition ?? EMPTY_PARTITION;
}
