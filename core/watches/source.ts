/** Where a feed gets the changes of a partition: from the node's own replica, or from a mirror of another node's history. */

import { radixGet } from '../collections/radix-array.js';
import type { NodeState } from '../node/state.js';
import { EMPTY_PARTITION, type PartitionState } from '../partition/partition.js';
import { watermarkOf, type WatchCursor } from './cursor.js';
import type { ChangeHistory } from './history.js';
import { spansOf, type OwnedSpan } from './layout.js';

export interface Source {
  readonly partition: number;
  history: ChangeHistory;
  /** Of a mirror, or of a replica that is gone. Absent while the node's state says it. */
  standing: Standing | undefined;
  /** How many watches read it. */
  readers: number;
}

/** Where a partition is at the end of its history. */
export interface Standing {
  readonly reached: WatchCursor;
  readonly owned: readonly OwnedSpan[];
}

export function reachedBy(state: NodeState, { partition, standing }: Source): WatchCursor {
  return standing?.reached ?? cursorOf(partition, replicaIn(state, partition));
}

export function ownedBy(state: NodeState, { partition, standing }: Source): readonly OwnedSpan[] {
  return standing?.owned ?? spansOf(replicaIn(state, partition));
}

export function replicaIn({ groups }: NodeState, group: number): PartitionState {
  return radixGet(groups, group)?.partition ?? EMPTY_PARTITION;
}

function cursorOf(partition: number, state: PartitionState): WatchCursor {
  return { partition, timestamp: watermarkOf(state), index: state.applied };
}
