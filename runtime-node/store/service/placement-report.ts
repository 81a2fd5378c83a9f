/**
 * The placement report: the data that the leader of the meta partition has collected, plus the ranges and past moves that this
 * node knows.
 */

import type { AdminAnswer } from '../../../core/messages/admin.js';
import type {
  NodePlacement,
  PartitionPlacement,
  PlacementReport as Collected,
} from '../../../core/messages/placement-admin.js';
import { headOf } from '../../../core/placement/partition-map.js';
import { plannedMoveOf, rangeMoveOf, replicaMoveOf } from '../ranges/moves.js';
import type { Move, PlacementReport, ReportedNode, ReportedPartition } from '../protocol/placement-report.js';
import { mapOf } from '../ranges/service.js';
import { askAdmin } from './admin-request.js';
import { REPLICA_ROLES, stateOf, type PlacementBackend } from './placement.js';
import { keySpacesOf } from './ranges.js';

/** Returns the report, or the cluster's answer if that has no report. */
export async function reportPlacement(
  backend: PlacementBackend,
  isDryRun: boolean,
): Promise<PlacementReport | AdminAnswer> {
  const answer = await askAdmin(backend, { type: 'ReportPlacement', isDryRun });
  return answer.placement === undefined ? answer : describeReport(backend, answer.placement);
}

function describeReport(backend: PlacementBackend, collected: Collected): PlacementReport {
  const { mapVersion, replicationFactor, nodes, partitions, planned, blocked } = collected;
  const map = mapOf(backend);
  const { move } = headOf(map);
  return {
    mapVersion,
    replicationFactor,
    rebalancerEnabled: collected.isRebalancing,
    leaderBalancerEnabled: collected.isBalancingLeaders,
    nodes: nodes.map((node) => describeNode(node, partitions)),
    partitions: partitions.map(describePartition),
    ranges: keySpacesOf(map, '').flatMap(({ keySpace, descriptors }) =>
      descriptors.map((range) => ({ keySpace, ...range })),
    ),
    moves: [
      ...(move?.phase === 'copying' ? [rangeMoveOf(move)] : []),
      ...partitions.filter(({ isMoving }) => isMoving).map(moveOf),
    ],
    recentMoves: [...(backend.ranges?.moves.recent ?? [])],
    plannedMoves: planned.map(plannedMoveOf),
    blockedMoves: blocked.map(({ partition, reason }) => ({ partitionId: partition, reason })),
  };
}

function describeNode(about: NodePlacement, partitions: readonly PartitionPlacement[]): ReportedNode {
  const { node, liveness, isLeaving, zone, diskBytes, freeDiskBytes } = about;
  const own = partitions.filter(({ replicas }) => replicas.some((replica) => replica.node === node));
  return {
    nodeId: node,
    liveness,
    leaving: isLeaving,
    zone,
    replicas: own.length,
    leads: own.filter(({ leader }) => leader === node).length,
    bytes: own.reduce((sum, { bytes }) => sum + bytes, 0),
    writesPerSecond: own.reduce((sum, { writesPerSecond }) => sum + writesPerSecond, 0),
    freeDiskBytes: diskBytes === 0 ? null : freeDiskBytes,
  };
}

function describePartition(about: PartitionPlacement): ReportedPartition {
  const { partition, replicationFactor, leader, replicas, keys, bytes, writesPerSecond, reason } = about;
  return {
    partitionId: partition,
    state: stateOf(about),
    replicationFactor,
    leader: leader === 0 ? null : leader,
    replicas: replicas.map(({ node, role }) => ({ nodeId: node, role: REPLICA_ROLES[role] })),
    keys,
    bytes,
    writesPerSecond,
    reason,
  };
}

function moveOf({ partition, replicas, reason, isPlaced }: PartitionPlacement): Move {
  const nodesAs = (role: string): readonly number[] =>
    replicas.filter((one) => one.role === role).map(({ node }) => node);
  return replicaMoveOf(
    partition,
    nodesAs('removing'),
    nodesAs('learner'),
    isPlaced ? reason : 'the members have changed',
  );
}
