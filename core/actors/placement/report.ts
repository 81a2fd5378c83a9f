/** The report of placement, for operators. */

import { NO_NODE, type GroupId, type NodeId } from '../../machine/units.js';
import { nodeOfMember } from '../../placement/member-id.js';
import type {
  PartitionPlacement,
  PlacementReport,
  PlannedMove,
  ReplicaPlacement,
} from '../../messages/placement-admin.js';
import { headOf, partitionsOf } from '../../placement/partition-map.js';
import type { Plan } from '../../planner/types.js';
import {
  hasLeader,
  isMoving,
  loadOf,
  plannerCluster,
  recordOf,
  replicationFactorOf,
  wantedVoters,
} from '../cluster-load.js';
import type { PartitionLoad, Turn } from '../turn.js';
import { mapOf } from '../views.js';
import { plan, switchesOf } from './rebalancing.js';

export function placementReport(turn: Turn, isDryRun: boolean): PlacementReport {
  const map = mapOf(turn);
  const { version, retiring } = headOf(map);
  const cluster = plannerCluster(turn);
  const switches = switchesOf(turn);
  const planned = plan(turn, cluster, isDryRun ? { replicas: true, leaders: true } : switches);
  return {
    mapVersion: version,
    replicationFactor: turn.options.replicationFactor,
    isRebalancing: switches.replicas,
    isBalancingLeaders: switches.leaders,
    nodes: cluster.nodes
      .map(({ priority: _priority, ...node }) => ({ ...node, node: nodeOfMember(node.node) }))
      .sort((a, b) => a.node - b.node),
    partitions: partitionsOf(map).map((id) => describePartition(turn, id, retiring.includes(id))),
    planned: isDryRun ? describeMoves(planned) : [],
    blocked: planned.blocked,
  };
}

function describePartition(turn: Turn, partition: GroupId, isRetiring: boolean): PartitionPlacement {
  const record = recordOf(turn, partition);
  const load = loadOf(turn, partition);
  const isLed = load !== undefined && hasLeader(turn, partition);
  return {
    partition,
    generation: record.generation,
    isRetiring,
    replicationFactor: replicationFactorOf(turn, record),
    isPlaced: record.replicas.length > 0,
    replicas: describeReplicas(wantedVoters(turn, record), load),
    leader: isLed ? nodeOfMember(load.leader) : NO_NODE,
    keys: load?.keys ?? 0,
    bytes: load?.bytes ?? 0,
    writesPerSecond: load?.writesPerSecond ?? 0,
    isMoving: isMoving(turn, record),
    reason: record.reason,
  };
}

function describeReplicas(
  wanted: readonly NodeId[],
  load: PartitionLoad | undefined,
): readonly ReplicaPlacement[] {
  const { voters = wanted, learners = [] } = load ?? {};
  const roleOf = (member: NodeId): ReplicaPlacement['role'] =>
    !voters.includes(member) ? 'learner' : wanted.includes(member) ? 'voter' : 'removing';
  return [...new Set([...wanted, ...voters, ...learners])]
    .map((member) => ({ node: nodeOfMember(member), role: roleOf(member) }))
    .sort((a, b) => a.node - b.node);
}

function describeMoves({ replicaMoves, leaderMoves }: Plan): readonly PlannedMove[] {
  const moves: readonly PlannedMove[] = [
    ...replicaMoves.map(({ partition, kind, remove = NO_NODE, add = NO_NODE, reason }) => {
      return { partition, kind, from: remove, to: add, reason };
    }),
    ...leaderMoves.map((move) => ({ ...move, kind: 'leader' as const })),
  ];
  return moves.map((move) => ({ ...move, from: nodeOfMember(move.from), to: nodeOfMember(move.to) }));
}
