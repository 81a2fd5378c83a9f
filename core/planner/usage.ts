/**
 * The usage of each node, and how uneven it is.
 *
 * The *imbalance* of a cluster is the weighted sum of the squares of four measures of each node. It is smallest when all nodes
 * are equal. All balancing moves reduce this one number, so they cannot undo each other.
 */

import type { NodeId } from '../machine/units.js';
import type { NewPartition, PlannerCluster, PlannerLimits, PlannerNode, PlannerPartition } from './types.js';

export const MEASURES = ['load', 'bytes', 'replicas', 'leaders'] as const;
export type Measure = (typeof MEASURES)[number];
export type Amounts = Record<Measure, number>;

/** Load counts most, because clients notice it. The number of leaders decides only if little else does. */
const WEIGHTS: Readonly<Amounts> = { load: 8, bytes: 4, replicas: 2, leaders: 0.25 };

/**
 * Hysteresis: two nodes must differ by this many times the amount that moves. With a factor of 1, a move could merely swap which
 * node has more.
 */
const MARGIN = 4 / 3;

/** A disk is full when less than this share of it is free, and less than this many bytes. */
const RESERVE_SHARE = 0.1;
const MAX_RESERVE_BYTES = 8 * 1024 * 1024 * 1024;

export interface NodeUsage extends Amounts {
  readonly node: NodeId;
  readonly info: PlannerNode;
  /** Alive and not leaving. */
  readonly isActive: boolean;
  readonly partitions: PlannerPartition[];
  /** The space that must stay free. */
  readonly reserveBytes: number;
  /** The free space after the copies under way have arrived. */
  freeBytes: number;
  /** The size of the replicas that are moving away. */
  releasedBytes: number;
  /** The number of replica copies that the node is sending or receiving. */
  copies: number;
}

export class ClusterUsage {
  /** In the order of their ids. */
  readonly all: readonly NodeUsage[];
  readonly active: readonly NodeUsage[];
  /** The active nodes whose disks are not full. */
  readonly receivers: readonly NodeUsage[];
  /** The highest priority of an active node. */
  readonly topPriority: number;
  /** The value by which each measure is normalized: its mean per active node, with a minimum such as `limits.minLoad`. */
  readonly scale: Readonly<Amounts>;
  /** A difference in load that may be an error of measurement. */
  private readonly loadNoise: number;
  private readonly byId = new Map<NodeId, NodeUsage>();
  private readonly factors: Amounts = noAmounts();
  private readonly staying: number;
  private readonly followerShare: number;

  /** @param expected partitions that the caller is about to add. They already count towards the means in `scale`. */
  constructor(cluster: PlannerCluster, limits: PlannerLimits, expected: readonly NewPartition[] = []) {
    this.followerShare = limits.followerShare;
    const all = cluster.nodes.map(emptyUsage).sort((a, b) => a.node - b.node);
    for (const usage of all) this.byId.set(usage.node, usage);
    for (const partition of cluster.partitions) this.countReplicas(partition);
    this.all = all;
    this.staying = all.filter(isStaying).length;
    this.active = all.filter(({ isActive }) => isActive);
    this.receivers = this.active.filter((usage) => hasCapacity(usage, 0));
    this.topPriority = this.active.reduce((top, { info }) => Math.max(top, info.priority), -Infinity);

    const added = noAmounts();
    for (const partition of expected) {
      for (let i = 0; i < this.replicasWanted(partition); i += 1) this.count(added, partition, i === 0, 1);
    }
    const scale: Amounts = { load: limits.minLoad, bytes: limits.minBytes, replicas: 1, leaders: 1 };
    for (const measure of MEASURES) {
      const mean = meanOf(this.active, measure) + added[measure] / Math.max(1, this.active.length);
      scale[measure] = Math.max(scale[measure], mean, 1);
      this.factors[measure] = WEIGHTS[measure] / (scale[measure] * scale[measure]);
    }
    this.scale = scale;
    this.loadNoise = (scale.load * limits.tolerance) / 2;
  }

  of(node: NodeId | undefined): NodeUsage | undefined {
    return node === undefined ? undefined : this.byId.get(node);
  }

  /** The usage of each of these nodes. Nodes that are not in the cluster are left out. */
  allOf(nodes: readonly NodeId[]): NodeUsage[] {
    const listed: NodeUsage[] = [];
    for (const node of nodes) {
      const usage = this.byId.get(node);
      if (usage !== undefined) listed.push(usage);
    }
    return listed;
  }

  /** The replication factor, or the number of nodes if that is smaller. */
  replicasWanted({ replicationFactor }: NewPartition): number {
    return replicationFactor === 0 ? this.staying : Math.min(replicationFactor, this.staying);
  }

  /** The amounts that one replica adds to its node. */
  ofReplica({ bytes, load }: NewPartition, leads: boolean): Amounts {
    return { load: leads ? load : load * this.followerShare, bytes, replicas: 1, leaders: leads ? 1 : 0 };
  }

  /** The amounts that the leader has in addition to a follower. */
  ofLeadership({ load }: NewPartition): Amounts {
    return { load: load * (1 - this.followerShare), bytes: 0, replicas: 0, leaders: 1 };
  }

  /** Adds a replica to a node's amounts, or subtracts it. */
  count(amounts: Amounts, { bytes, load }: NewPartition, leads: boolean, sign: 1 | -1): void {
    amounts.load += sign * (leads ? load : load * this.followerShare);
    amounts.bytes += sign * bytes;
    amounts.replicas += sign;
    if (leads) amounts.leaders += sign;
  }

  /** Compares nodes as places for `added`: the imbalance grows least on the node with the lowest cost. */
  cost(added: Amounts, node: Amounts): number {
    const { load, bytes, replicas, leaders } = this.factors;
    return (
      load * added.load * node.load +
      bytes * added.bytes * node.bytes +
      replicas * added.replicas * node.replicas +
      leaders * added.leaders * node.leaders
    );
  }

  /** Positive if moving `moved` reduces the imbalance by more than the margin, even if the loads are a little off. */
  gain(moved: Amounts, from: Amounts, to: Amounts): number {
    const noise = this.factors.load * moved.load * this.loadNoise;
    return this.cost(moved, from) - this.cost(moved, to) - MARGIN * this.cost(moved, moved) - noise;
  }

  /** The size of a move over all four measures: the length of `moved` as a vector, weighted like the imbalance. */
  sizeOf(moved: Amounts): number {
    return Math.sqrt(this.cost(moved, moved));
  }

  private countReplicas(partition: PlannerPartition): void {
    for (const node of partition.replicas) {
      const usage = this.byId.get(node);
      if (usage === undefined) continue;
      usage.partitions.push(partition);
      this.count(usage, partition, node === partition.leader, 1);
    }
    if (partition.move === undefined) return;
    const target = this.of(partition.move.add);
    const source = this.of(partition.move.remove);
    if (target !== undefined) target.freeBytes -= partition.bytes;
    if (source !== undefined) source.releasedBytes += partition.bytes;
  }
}

/** Whether the node's replicas count towards the replication factor. */
export function isStaying(usage: NodeUsage | undefined): boolean {
  return usage !== undefined && usage.info.liveness !== 'lost' && !usage.info.isLeaving;
}

export function hasCapacity(usage: NodeUsage, bytes: number): boolean {
  return usage.freeBytes - bytes >= usage.reserveBytes;
}

export function meanOf(nodes: readonly Amounts[], measure: Measure): number {
  return nodes.reduce((sum, node) => sum + node[measure], 0) / Math.max(1, nodes.length);
}

/** In ascending order. */
export function idsOf(nodes: readonly NodeUsage[]): NodeId[] {
  return nodes.map(({ node }) => node).sort((a, b) => a - b);
}

function noAmounts(): Amounts {
  return { load: 0, bytes: 0, replicas: 0, leaders: 0 };
}

function emptyUsage(info: PlannerNode): NodeUsage {
  return {
    load: 0,
    bytes: 0,
    replicas: 0,
    leaders: 0,
    node: info.node,
    info,
    isActive: info.liveness === 'alive' && !info.isLeaving,
    partitions: [],
    reserveBytes: Math.min(info.diskBytes * RESERVE_SHARE, MAX_RESERVE_BYTES),
    freeBytes: info.diskBytes === 0 ? Infinity : info.freeDiskBytes,
    releasedBytes: 0,
    copies: 0,
  };
}
