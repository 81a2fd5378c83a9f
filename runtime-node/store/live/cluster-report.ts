/** Describes the cluster's members and partitions for the live page, from the state of one node. */

import { radixGet } from '../../../core/collections/radix-array.js';
import type { NodeState } from '../../../core/node/state.js';
import { mapOfNode } from '../../../core/node/status.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import { partitionRecord, partitionsOf } from '../../../core/placement/partition-map.js';
import { foundingRoster, META_GROUP } from '../../../core/placement/roster.js';
import type { NodeOptions } from '../../../core/settings/options.js';
import { allPartitions } from '../../../sim/live/changes.js';
import type { LiveMember, NodeView, PartitionLeader } from '../../../sim/live/report.js';
import { noticesOf } from '../../service/live/notices.js';
import { conditionOf, describeReplica, type Links } from '../../service/live/replicas.js';
import { healthReportOf } from '../observe/health-report.js';
import type { PlacementReport } from '../protocol/placement-report.js';
import type { ServerStatus } from '../protocol/server-status.js';

export interface SeenCluster {
  readonly state: NodeState;
  readonly status: ServerStatus;
  readonly links: Links;
  /** It has the leaders of the partitions of which this node has no replica. */
  readonly placement: PlacementReport | undefined;
}

export function reportCluster(
  options: NodeOptions,
  { state, status, links, placement }: SeenCluster,
): Omit<NodeView, 'system' | 'disk'> {
  const health = healthReportOf(state, options.node);
  const partitions = status.groups.flatMap((row) => {
    const group = radixGet(state.groups, row.group);
    return group === undefined ? [] : describeReplica(row, group.raft, nodeOfMember);
  });
  const isOwn = (partition: number): boolean => radixGet(state.groups, partition) !== undefined;
  const map = mapOfNode(options, state);
  const placed = new Map(placement?.partitions.map((one) => [one.partitionId, one]));
  const otherPartitions = partitionsOf(map)
    .filter((partition) => !isOwn(partition))
    .map((partition): PartitionLeader => {
      const { leader, replicas } = placed.get(partition) ?? {};
      // The placement learns only after some seconds that a leader has gone.
      const isKnown =
        leader === null || (leader !== undefined && conditionOf(leader, health, links).isReachable);
      return {
        partition,
        ...(isKnown && { leader }),
        replicas:
          replicas?.map(({ nodeId }) => nodeId) ??
          partitionRecord(map, partition)?.replicas.map(nodeOfMember) ??
          [],
      };
    });
  const ofData = allPartitions({ partitions, otherPartitions }).filter(
    ({ partition }) => partition !== META_GROUP,
  );
  const roster = state.membership.roster ?? foundingRoster(options);
  const members = roster.members.map(({ node: member, address, role }): LiveMember => {
    const node = nodeOfMember(member);
    const condition = conditionOf(node, health, links);
    const leads = ofData.filter(({ leader }) => leader === node).length;
    const mayLeadMore = ofData.some(
      ({ partition, leader, replicas }) =>
        replicas.includes(node) &&
        // If this node is cut off, the others may have elected a leader without it.
        (leader === undefined || (leader === null && isOwn(partition) && !condition.isReachable)),
    );
    const isKnown = !mayLeadMore && (condition.isReachable || leads === 0);
    return { node, address, status: role, leads: isKnown ? leads : null, ...condition };
  });
  return {
    node: options.node,
    notices: noticesOf(status),
    members: members.sort((a, b) => a.node - b.node),
    partitions,
    otherPartitions,
  };
}
