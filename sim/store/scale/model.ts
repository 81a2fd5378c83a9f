/**
 * Advances the modelled cluster by seconds: the real planner decides, and the model carries out its moves.
 *
 * A copy goes from the leader to the new replica. Each node shares its bandwidth equally among its copies.
 */

import type { NodeId } from '../../../core/machine/units.js';
import type {
  PlannerCluster,
  PlannerNode,
  PlannerPartition,
  ReplicaMove,
} from '../../../core/planner/types.js';
import { planPlacement } from '../../../core/planner/planner.js';
import { drawOne, streamOf, type Stream } from '../../world/chance.js';
import { addTo, drawShare, isUp, randomCluster, type ModelCluster, type ModelPartition } from './cluster.js';
import {
  COOL_DOWN_SECONDS,
  DISK_BYTES,
  limitsFor,
  LOAD_NOISE,
  LOST_AFTER_SECONDS,
  MIB,
  PLAN_INTERVAL_SECONDS,
  RECONFIGURE_SECONDS,
  type ScaleSettings,
} from './settings.js';
import { StoredMap, type Assignment } from './stored-map.js';

export interface Totals {
  replicaMoves: number;
  leaderMoves: number;
  copiedBytes: number;
}

interface Transfer {
  readonly partition: ModelPartition;
  readonly move: ReplicaMove;
  bytesLeft: number;
  secondsLeft: number;
}

export class ScaleModel {
  readonly settings: ScaleSettings;
  readonly cluster: ModelCluster;
  readonly map: StoredMap;
  readonly totals: Totals = { replicaMoves: 0, leaderMoves: 0, copiedBytes: 0 };
  /** The model's time, in seconds. */
  now = 0;
  private transfers: Transfer[] = [];
  private readonly noise: Stream;
  private readonly elections: Stream;

  constructor(settings: ScaleSettings) {
    this.settings = settings;
    this.cluster = randomCluster(settings);
    this.map = new StoredMap(settings.partitions);
    this.map.assign(
      this.cluster.partitions.map(({ id, voters, leader }) => ({ id, replicas: voters, leader, reason: '' })),
    );
    this.noise = streamOf(settings.seed, 'noise');
    this.elections = streamOf(settings.seed, 'election');
  }

  /** The number of replica moves in progress. */
  get copying(): number {
    return this.transfers.length;
  }

  /** Makes one plan, and advances the time until the next. */
  advance(): void {
    this.plan();
    for (let second = 0; second < PLAN_INTERVAL_SECONDS; second += 1) {
      this.now += 1;
      this.copy();
    }
  }

  /** Stops these nodes. Each partition that one of them led gets a random running replica as its new leader. */
  stop(nodes: readonly NodeId[]): void {
    const { cluster } = this;
    for (const node of cluster.nodes) if (nodes.includes(node.node)) node.downSince = this.now;
    for (const partition of cluster.partitions) {
      if (isUp(cluster, partition.leader)) continue;
      const running = partition.voters.filter((node) => isUp(cluster, node));
      if (running.length > 0) partition.leader = drawOne(this.elections, running, partition.id, this.now);
    }
  }

  start(nodes: readonly NodeId[]): void {
    for (const node of this.cluster.nodes) if (nodes.includes(node.node)) node.downSince = undefined;
  }

  private plan(): void {
    const { partitions, nodes } = this.cluster;
    const { replicaMoves, leaderMoves } = planPlacement(this.reports(), limitsFor(nodes.length));
    const assignments: Assignment[] = [];
    for (const move of replicaMoves) {
      const partition = partitions[move.partition - 1] as ModelPartition;
      const { replicas, leader = partition.leader, reason } = move;
      assignments.push({ id: partition.id, replicas, leader, reason });
      // Cancel the transfer of the partition's previous move. The planner replaces a move whose target node was lost.
      if (partition.move !== undefined)
        this.transfers = this.transfers.filter((old) => old.partition !== partition);
      partition.move = move;
      const bytesLeft = move.add === undefined ? 0 : partition.bytes;
      this.transfers.push({ partition, move, bytesLeft, secondsLeft: RECONFIGURE_SECONDS });
    }
    for (const move of leaderMoves) {
      const partition = partitions[move.partition - 1] as ModelPartition;
      assignments.push({
        id: partition.id,
        replicas: partition.voters,
        leader: move.to,
        reason: move.reason,
      });
      partition.leader = move.to;
      this.moved(partition);
    }
    this.map.assign(assignments);
    this.totals.replicaMoves += replicaMoves.length;
    this.totals.leaderMoves += leaderMoves.length;
  }

  /** The view of the cluster that the leader of the meta partition would have. */
  private reports(): PlannerCluster {
    const { cluster, now } = this;
    const { replicationFactor } = this.settings;
    const used = new Float64Array(cluster.nodes.length + 1);
    const partitions = cluster.partitions.map(
      ({ id, bytes, load, voters, leader, move, coolUntil }): PlannerPartition => {
        for (const node of voters) addTo(used, node, bytes);
        return {
          id,
          replicas: this.map.replicasOf(id),
          leader: move?.leader ?? leader,
          bytes,
          load: load * (1 + LOAD_NOISE * (2 * drawShare(this.noise, id, now) - 1)),
          replicationFactor,
          move,
          isCoolingDown: now < coolUntil,
        };
      },
    );
    const nodes = cluster.nodes.map(({ node, zone, downSince }): PlannerNode => {
      const absence = now - (downSince ?? now) < LOST_AFTER_SECONDS ? 'down' : 'lost';
      const liveness = downSince === undefined ? 'alive' : absence;
      const freeDiskBytes = DISK_BYTES - (used[node] as number);
      return { node, liveness, isLeaving: false, zone, priority: 0, diskBytes: DISK_BYTES, freeDiskBytes };
    });
    return { nodes, partitions };
  }

  /** Advances all transfers by one second. */
  private copy(): void {
    const { cluster } = this;
    const sending = new Float64Array(cluster.nodes.length + 1);
    const receiving = new Float64Array(cluster.nodes.length + 1);
    for (const { partition, move, bytesLeft } of this.transfers) {
      if (bytesLeft === 0 || move.add === undefined) continue;
      addTo(sending, partition.leader, 1);
      addTo(receiving, move.add, 1);
    }
    const bandwidth = this.settings.bandwidthMiBPerSecond * MIB;
    for (const transfer of this.transfers) {
      const { partition, move } = transfer;
      if (transfer.bytesLeft === 0 || move.add === undefined) transfer.secondsLeft -= 1;
      else if (isUp(cluster, move.add)) {
        const sharers = Math.max(sending[partition.leader] as number, receiving[move.add] as number);
        const bytes = Math.min(transfer.bytesLeft, Math.floor(bandwidth / sharers));
        transfer.bytesLeft -= bytes;
        this.totals.copiedBytes += bytes;
      }
    }
    for (const transfer of this.transfers) if (transfer.secondsLeft === 0) this.finish(transfer);
    this.transfers = this.transfers.filter(({ secondsLeft }) => secondsLeft > 0);
  }

  private finish({ partition, move }: Transfer): void {
    partition.voters = this.map.replicasOf(partition.id);
    partition.leader = move.leader ?? partition.leader;
    partition.move = undefined;
    this.moved(partition);
  }

  private moved(partition: ModelPartition): void {
    partition.coolUntil = this.now + COOL_DOWN_SECONDS;
  }
}
