/** What a node knows of its groups, for people and tools. */

import { radixForEach, radixGet } from '../collections/radix-array.js';
import type { GroupId, LogIndex, NodeId, Term } from '../machine/units.js';
import { EMPTY_VALUE_STORE } from '../actors/background-writer/values.js';
import type { NodeOptions } from '../actors/options.js';
import { nodeOfMember } from '../messages/member-id.js';
import type { NodeState } from './state.js';
import { META_GROUP } from '../messages/roster.js';
import { mapIn, type PartitionMap } from '../placement/partition-map.js';

export interface GroupStatus {
  readonly group: GroupId;
  readonly role: 'follower' | 'precandidate' | 'candidate' | 'leader';
  /** 0 when unknown. */
  readonly leader: NodeId;
  readonly term: Term;
  /** Nothing happens in it until it is woken. */
  readonly asleep: boolean;
  readonly commit: LogIndex;
  readonly applied: LogIndex;
  readonly lastIndex: LogIndex;
  /** The last index that the log no longer holds entry by entry. */
  readonly snapshotIndex: LogIndex;
  /** Keys stored, tombstones included. */
  readonly keys: number;
  /** 32 bits folded over all that was applied; equal on replicas with equal `applied`. */
  readonly digest: number;
}

/** The values that a node keeps apart from its groups' states, in memory and on the disk. */
export interface ValuesStatus {
  readonly bytesInMemory: number;
  /** Of those, the bytes of which no write was asked for yet; the log has them. */
  readonly bytesUnwritten: number;
  /** Reads of clients that wait for values from the disk. */
  readonly readsWaiting: number;
}

export interface NodeStatus {
  readonly node: NodeId;
  readonly groups: readonly GroupStatus[];
  readonly values: ValuesStatus;
}

/** What a node knows of its groups. */
export function describeNode(options: Pick<NodeOptions, 'node'>, state: NodeState): NodeStatus {
  const groups: GroupStatus[] = [];
  radixForEach(state.groups, ({ raft, partition }) => {
    groups.push({
      group: raft.group,
      role: raft.role,
      leader: nodeOfMember(raft.leader),
      term: raft.term,
      asleep: raft.rest.asleep,
      commit: raft.commit,
      applied: partition.applied,
      lastIndex: raft.log.lastIndex,
      snapshotIndex: raft.snapshot?.index ?? raft.log.baseIndex,
      keys: partition.keys.size,
      digest: partition.digest,
    });
  });
  const { heldBytes, unwrittenBytes, waitingReads } = state.values ?? EMPTY_VALUE_STORE;
  const values = {
    bytesInMemory: heldBytes,
    bytesUnwritten: unwrittenBytes,
    readsWaiting: waitingReads,
  };
  return { node: options.node, groups, values };
}

/** The partition map as far as the node has applied group 0. */
export function mapOfNode(
  { partitions }: Pick<NodeOptions, 'partitions'>,
  state: Pick<NodeState, 'groups'>,
): PartitionMap {
  return mapIn(partitions, radixGet(state.groups, META_GROUP)?.partition);
}
