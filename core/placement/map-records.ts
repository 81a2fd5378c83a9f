/** The records of the partition map. */

import type { GroupId, NodeId } from '../machine/units.js';
import type { KeySpan } from '../keys/key-span.js';

export interface MapHead {
  /** 0 while there is no map; one more with each change. */
  readonly version: number;
  /** The id of the next partition that a split creates. No id is given twice. */
  readonly nextPartition: number;
  /** At most one range moves at a time. */
  readonly move?: RangeMove;
  /** The number of the newest move whose keys have changed their partition; 0 for none. */
  readonly lastMove: number;
  /** The partitions whose records this version has written or removed. */
  readonly changed: readonly GroupId[];
  /** Partitions that a merge has emptied. They are removed when no transaction needs them. */
  readonly retiring: readonly GroupId[];
  /** Key spaces whose ranges are being merged, so that they can return to hashing. */
  readonly unregistering: readonly string[];
}

/** A range of a registered key space. The ranges of a space have no gap and no overlap. */
export interface RangeDescriptor extends KeySpan {
  readonly partition: GroupId;
  /** Grows with each split and merge of the range. */
  readonly generation: number;
}

/** Keys on their way from one partition to another. */
export interface RangeMove {
  /** The number of the move: the version of the map in which it was planned. */
  readonly number: number;
  readonly kind: 'split' | 'merge';
  readonly span: KeySpan;
  readonly source: GroupId;
  readonly target: GroupId;
  /** `purging`: the target has the keys, and the source deletes its copy. `undoing`: the source has kept them. */
  readonly phase: 'copying' | 'purging' | 'undoing';
  /** For people: why it was planned, or why it is undone. */
  readonly reason: string;
  /** Why it is undone: `unsettled` if its prepared transactions did not end in time. Absent before cluster version 8. */
  readonly cause?: 'unsettled' | 'failed';
}

/** The nodes that are to have and to lead a partition. A hashed partition without a record is on every member. */
export interface PartitionRecord {
  readonly id: GroupId;
  /** Grows with each change of the record. */
  readonly generation: number;
  /** The first Raft configuration of a partition that a split has created; empty for a hashed one. */
  readonly founders: readonly NodeId[];
  /**
   * The version of the roster in which the `founders` were chosen. A node that was removed and added again after this version
   * does not count as a founder.
   */
  readonly foundedIn: number;
  /** The members that are to vote in the partition, in ascending order. Empty means all voters of the roster. */
  readonly replicas: readonly NodeId[];
  /** Overrides the cluster's replication factor for this partition; 0 for no override. */
  readonly replicationFactor: number;
  /** The member that should lead; 0 for no preference. */
  readonly leader: NodeId;
  /** For people: why the record was last changed. */
  readonly reason: string;
}
