/** A plan under construction: its moves, their effect on the nodes, and the remaining limits. */

import type { GroupId, NodeId } from '../machine/units.js';
import { bestLeaderOf, bestTarget, without } from './choice.js';
import type {
  BlockedPartition,
  LeaderMove,
  MoveKind,
  PlannerCluster,
  PlannerLimits,
  PlannerPartition,
  ReplicaChange,
  ReplicaMove,
} from './types.js';
import { ClusterUsage, isStaying, type NodeUsage } from './usage.js';

export class Draft {
  readonly cluster: PlannerCluster;
  readonly limits: PlannerLimits;
  readonly usage: ClusterUsage;
  readonly replicaMoves: ReplicaMove[] = [];
  readonly leaderMoves: LeaderMove[] = [];
  readonly blocked: BlockedPartition[] = [];
  /** Set when a repair, drain or trim waits for its turn. Balancing then waits too. */
  hasBacklog = false;
  private readonly planned = new Set<GroupId>();
  private readonly underWay: Record<MoveKind, number> = { repair: 0, drain: 0, trim: 0, balance: 0 };

  constructor(cluster: PlannerCluster, limits: PlannerLimits) {
    this.cluster = cluster;
    this.limits = limits;
    this.usage = new ClusterUsage(cluster, limits);
    for (const partition of cluster.partitions) {
      const { move } = partition;
      // Count a move towards the limits only if it can progress. A stuck move must not block the repair of other partitions.
      if (move !== undefined && !this.hasLostTarget(partition) && this.hasMajority(votersOf(partition))) {
        this.occupy(partition, move);
      }
    }
  }

  allows(kind: MoveKind): boolean {
    if (kind === 'balance' && this.hasBacklog) return false;
    return (
      this.underWay[kind] < this.limits.atOnce[kind] && this.replicaMoves.length < this.limits.movesPerPass
    );
  }

  allowsLeaderMove(): boolean {
    return this.leaderMoves.length < this.limits.leaderMovesPerPass;
  }

  readonly canCopy = (node: NodeUsage): boolean => node.copies < this.limits.copiesPerNode;

  /** Whether the partition's leader, which sends the data to a new replica, can take on another copy. */
  canSend(partition: PlannerPartition): boolean {
    const leader = this.usage.of(partition.leader);
    return leader === undefined || this.canCopy(leader);
  }

  hasLostTarget({ move }: PlannerPartition): boolean {
    return move?.add !== undefined && !isStaying(this.usage.of(move.add));
  }

  hasMajority(voters: readonly NodeId[]): boolean {
    return 2 * voters.filter((node) => this.usage.of(node)?.info.liveness === 'alive').length > voters.length;
  }

  /** Whether no move of the partition is under way or planned. */
  isIdle(partition: PlannerPartition): boolean {
    return partition.move === undefined && !this.planned.has(partition.id);
  }

  /** Whether a move that is not urgent may change the partition. */
  isSettled(partition: PlannerPartition): boolean {
    const { isCoolingDown, leader, replicas } = partition;
    if (isCoolingDown === true || leader === undefined || !replicas.includes(leader)) return false;
    return this.isIdle(partition) && replicas.every((node) => this.usage.of(node)?.isActive === true);
  }

  /** The best of the candidates to take over from `source`, or to hold one more replica. */
  targetFor(
    partition: PlannerPartition,
    source: NodeUsage | undefined,
    candidates: readonly NodeUsage[],
  ): NodeUsage | 'none' | 'busy' {
    if (!this.canSend(partition)) return 'busy';
    const others = without(this.usage.allOf(partition.replicas), source).filter(isStaying);
    const vacancy = { partition, others };
    return bestTarget(this.usage, without(candidates, source), vacancy, this.canCopy);
  }

  /**
   * Adds a replica move to the plan. If the leader's replica is removed, `successor` becomes the leader, or else the best of the
   * remaining replicas.
   */
  moveReplica(
    partition: PlannerPartition,
    change: ReplicaChange,
    reason: string,
    successor?: NodeUsage,
  ): void {
    const { usage } = this;
    const replicas = replicasAfter(partition, change);
    const holders = usage.allOf(replicas);
    for (const holder of usage.allOf(partition.replicas)) {
      usage.count(holder, partition, holder.node === partition.leader, -1);
    }
    const leader =
      holders.find(({ node, info }) => node === partition.leader && info.liveness === 'alive') ??
      successor ??
      bestLeaderOf(usage, partition, holders);
    for (const holder of holders) {
      usage.count(holder, partition, holder === leader, 1);
      if (holder.node === change.add) holder.freeBytes -= partition.bytes;
    }
    const source = usage.of(change.remove);
    if (source !== undefined) source.releasedBytes += partition.bytes;
    this.occupy(partition, change);
    this.planned.add(partition.id);
    this.replicaMoves.push({ partition: partition.id, ...change, replicas, leader: leader?.node, reason });
  }

  moveLeader(partition: PlannerPartition, from: NodeUsage, to: NodeUsage, reason: string): void {
    const { load } = this.usage.ofLeadership(partition);
    from.load -= load;
    from.leaders -= 1;
    to.load += load;
    to.leaders += 1;
    this.planned.add(partition.id);
    this.leaderMoves.push({ partition: partition.id, from: from.node, to: to.node, reason });
  }

  private occupy({ leader }: PlannerPartition, { kind, add, remove }: ReplicaChange): void {
    this.underWay[kind] += 1;
    if (add === undefined) return;
    // The current leader sends the copy. If `leader` already names the new replica, the replica that it replaces still leads.
    const sender = leader === add ? remove : leader;
    for (const node of this.usage.allOf(sender === undefined ? [add] : [add, sender])) node.copies += 1;
  }
}

/** The partition's voters as they were before its unfinished move, if it has one. */
export function votersOf({ replicas, move }: PlannerPartition): readonly NodeId[] {
  if (move === undefined) return replicas;
  const others = replicas.filter((node) => node !== move.add);
  return move.remove === undefined ? others : [...others, move.remove];
}

export function replicasAfter({ replicas }: PlannerPartition, { add, remove }: ReplicaChange): NodeId[] {
  const after = replicas.filter((node) => node !== remove);
  if (add !== undefined) after.push(add);
  return after.sort((a, b) => a - b);
}
