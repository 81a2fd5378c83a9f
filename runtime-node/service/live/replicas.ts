/** Members and Raft groups as the live page shows them, for every kind of system. */

import { NO_NODE, nodeId, type NodeId } from '../../../core/machine/units.js';
import { votersOf } from '../../../core/raft/configuration.js';
import type { RaftState } from '../../../core/raft/state.js';
import type { LiveMember, LivePartition } from '../../../sim/live/report.js';
import type { HealthReport } from '../../adapter/host/node-health.js';
import type { PeerLinks } from '../../adapter/transport/peer-links.js';

export type Links = Pick<PeerLinks, 'helloOf'>;

/** The transport has heartbeats between all nodes, also between two followers, which send each other no messages of Raft. */
export function conditionOf(
  node: number,
  { self, avoided, detours }: HealthReport,
  links: Links,
): Pick<LiveMember, 'isReachable' | 'isAvoided'> {
  const isReachable =
    node === self || links.helloOf(nodeId(node)) !== undefined || detours.some(({ to }) => to === node);
  return { isReachable, isAvoided: isReachable && avoided.some((one) => one.node === node) };
}

/** @param status the group's row in the node's status. @param nodeOf gives the node of a member id. */
export function describeReplica<Snapshot>(
  status: { readonly group: number; readonly applied: number; readonly keys: number },
  raft: RaftState<Snapshot>,
  nodeOf: (member: NodeId) => NodeId,
): LivePartition {
  const { lastIndex } = raft.log;
  const followers = raft.role === 'leader' ? raft.peers : [];
  return {
    partition: status.group,
    leader: raft.leader === NO_NODE ? null : nodeOf(raft.leader),
    replicas: [...new Set([...votersOf(raft.config), ...raft.config.learners].map(nodeOf))],
    role: raft.role,
    term: raft.term,
    lastIndex,
    commitIndex: raft.commit,
    appliedIndex: status.applied,
    keys: status.keys,
    followers: followers.map(({ peer, match }) => ({
      node: nodeOf(peer),
      lag: match === 0 ? null : lastIndex - match,
    })),
  };
}
