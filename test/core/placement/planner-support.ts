/** Builds clusters for the planner, and applies its plans at once. */

import { groupId, nodeId } from '../../../core/machine/units.js';
import { planPlacement } from '../../../core/planner/planner.js';
import {
  DEFAULT_PLANNER_LIMITS,
  type Plan,
  type PlannerCluster,
  type PlannerNode,
  type PlannerPartition,
} from '../../../core/planner/types.js';

export const GIB = 1024 ** 3;

export function node(id: number, fields: Partial<PlannerNode> = {}): PlannerNode {
  const disk = { diskBytes: 100 * GIB, freeDiskBytes: 90 * GIB };
  return { node: nodeId(id), liveness: 'alive', isLeaving: false, zone: '', priority: 0, ...disk, ...fields };
}

/** Nodes 1 to `count`. */
export function nodes(count: number, fields: Record<number, Partial<PlannerNode>> = {}): PlannerNode[] {
  return Array.from({ length: count }, (_, i) => node(i + 1, fields[i + 1]));
}

/** The first replica leads. */
export function partition(
  id: number,
  on: readonly number[],
  fields: Partial<PlannerPartition> = {},
): PlannerPartition {
  const replicas = on.map(nodeId);
  return {
    id: groupId(id),
    replicas,
    leader: replicas[0],
    bytes: 0,
    load: 0,
    replicationFactor: 3,
    ...fields,
  };
}

/** Partitions 1 to `count`, all on the same nodes. */
export function partitions(
  count: number,
  on: readonly number[],
  fields: Partial<PlannerPartition> = {},
): PlannerPartition[] {
  return Array.from({ length: count }, (_, i) => partition(i + 1, on, fields));
}

export function applied(cluster: PlannerCluster, plan: Plan): PlannerCluster {
  const freed = new Map<number | undefined, number>();
  const changed = cluster.partitions.map((before) => {
    const to = plan.leaderMoves.find((move) => move.partition === before.id)?.to;
    const move = plan.replicaMoves.find((each) => each.partition === before.id);
    if (move === undefined) return to === undefined ? before : { ...before, leader: to };
    freed.set(move.add, (freed.get(move.add) ?? 0) - before.bytes);
    freed.set(move.remove, (freed.get(move.remove) ?? 0) + before.bytes);
    return { ...before, replicas: move.replicas, leader: move.leader };
  });
  return {
    nodes: cluster.nodes.map((each) => ({
      ...each,
      freeDiskBytes: each.freeDiskBytes + (freed.get(each.node) ?? 0),
    })),
    partitions: changed,
  };
}

export interface Settled {
  readonly end: PlannerCluster;
  /** Each state with its plan. The last plan is empty. */
  readonly passes: readonly { readonly cluster: PlannerCluster; readonly plan: Plan }[];
}

export function settle(start: PlannerCluster, limits = DEFAULT_PLANNER_LIMITS): Settled {
  const passes = [];
  for (let cluster = start; passes.length < 2000;) {
    const plan = planPlacement(cluster, limits);
    passes.push({ cluster, plan });
    if (plan.replicaMoves.length + plan.leaderMoves.length === 0) return { end: cluster, passes };
    cluster = applied(cluster, plan);
  }
  throw new Error('The planner does not reach a state with an empty plan.');
}

export function replicaCounts(cluster: PlannerCluster): number[] {
  return cluster.nodes.map(
    (each) => cluster.partitions.filter(({ replicas }) => replicas.includes(each.node)).length,
  );
}
