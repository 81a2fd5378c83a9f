/** The status of a node's groups, for people and tools. */

import { radixForEach, radixGet } from '../collections/radix-array.js';
import { NO_NODE, type GroupId, type LogIndex, type NodeId, type Term } from '../machine/units.js';
import type { NodeOptions } from '../settings/options.js';
import { nodeOfMember } from '../placement/member-id.js';
import type { NodeState } from './state.js';
import { META_GROUP } from '../placement/roster.js';
import { mapIn, partitionRecord, type PartitionMap } from '../placement/partition-map.js';
import { isServing } from '../actors/views.js';
import { MAIN_THREAD } from '../messages/thread-post.js';
import { usageOfNode } from './threads/shares.js';
import { countLiveKeys } from '../partition/dead/walk.js';

/** The state of one Raft group on a node. */
export interface GroupStatus {
  readonly group: GroupId;
  readonly role: 'follower' | 'precandidate' | 'candidate' | 'leader';
  /** 0 when unknown. */
  readonly leader: NodeId;
  readonly term: Term;
  /** True if the group is quiescent: nothing happens in it until it is woken. */
  readonly asleep: boolean;
  readonly commit: LogIndex;
  readonly applied: LogIndex;
  readonly lastIndex: LogIndex;
  /** The index of the last entry that the newest snapshot covers; 0 without a snapshot. */
  readonly snapshotIndex: LogIndex;
  /** The number of live keys. Deleted and expired keys do not count. */
  readonly keys: number;
  /** A 32-bit hash of all applied entries. It is equal on replicas with equal `applied`. */
  readonly digest: number;
  /** The thread that runs the group; absent on a node with a single thread. */
  readonly thread?: number;
}

/** The status of a node's separated values, in memory and on the disk. */
export interface ValuesStatus {
  readonly bytesInMemory: number;
  /** The part of `bytesInMemory` whose write has not been requested yet. The log still has those values. */
  readonly bytesUnwritten: number;
  /** Reads of clients that wait for values from the disk. */
  readonly readsWaiting: number;
}

export interface NodeStatus {
  readonly node: NodeId;
  readonly groups: readonly GroupStatus[];
  readonly values: ValuesStatus;
}

/** The status of a node and its groups. */
export function describeNode(options: Pick<NodeOptions, 'node'>, state: NodeState): NodeStatus {
  const groups: GroupStatus[] = [];
  radixForEach(state.groups, ({ raft, partition, away }) => {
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
      keys: away?.keys ?? countLiveKeys(partition),
      digest: partition.digest,
      ...(state.threads && { thread: away?.thread ?? MAIN_THREAD }),
    });
  });
  const { valueBytes, unwrittenValueBytes, waitingValueReads } = usageOfNode(state);
  const values = {
    bytesInMemory: valueBytes,
    bytesUnwritten: unwrittenValueBytes,
    readsWaiting: waitingValueReads,
  };
  return { node: options.node, groups, values };
}

/** The partition map as far as the node has applied the meta partition. */
export function mapOfNode(
  { partitions }: Pick<NodeOptions, 'partitions'>,
  state: Pick<NodeState, 'groups'>,
): PartitionMap {
  return mapIn(partitions, radixGet(state.groups, META_GROUP)?.partition);
}

/** Whether the node has a replica of the group that can be read: not one that is still empty, or on its way out. */
export function isHostedBy(
  { groups, hosting }: Pick<NodeState, 'groups' | 'hosting'>,
  group: GroupId,
): boolean {
  const known = radixGet(groups, group);
  return known !== undefined && isServing(hosting, known);
}

/** The node that most likely leads a group, hosted here or not; 0 when nothing is known. It is only a hint. */
export function leaderHintOf(
  options: Pick<NodeOptions, 'partitions'>,
  state: NodeState,
  group: GroupId,
): NodeId {
  if (isHostedBy(state, group)) return nodeOfMember(radixGet(state.groups, group)?.raft.leader ?? NO_NODE);
  const route = state.routing === undefined ? undefined : radixGet(state.routing.routes, group);
  const { leader: last = NO_NODE, usedAt } = route ?? {};
  if (last !== NO_NODE && usedAt !== undefined) return nodeOfMember(last);
  const { leader = NO_NODE, replicas = [] } = partitionRecord(mapOfNode(options, state), group) ?? {};
  return nodeOfMember([leader, last].find((node) => replicas.includes(node)) ?? replicas[0] ?? NO_NODE);
}
