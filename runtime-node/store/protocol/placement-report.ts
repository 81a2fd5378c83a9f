/** The placement report: ranges, replicas, sizes, load and moves of the whole cluster. The commands and the live page show it. */

import type { PartitionState, RangeDescriptor, ReplicaRole } from './range-answers.js';

/** The ranges, replicas, sizes, load and moves of a cluster. */
export interface PlacementReport {
  /** 0 for a cluster without range spaces and placed replicas. */
  readonly mapVersion: number;
  /** The number of replicas of a partition. 0 means that every member has every partition. */
  readonly replicationFactor: number;
  readonly rebalancerEnabled: boolean;
  readonly leaderBalancerEnabled: boolean;
  readonly nodes: readonly ReportedNode[];
  readonly partitions: readonly ReportedPartition[];
  readonly ranges: readonly ReportedRange[];
  /** The moves that are under way. */
  readonly moves: readonly Move[];
  /** The last 50 moves that the asked node has seen since its start, oldest first. */
  readonly recentMoves: readonly PastMove[];
  /** In a dry run, the moves that would begin next. */
  readonly plannedMoves: readonly Move[];
  /** The moves that are needed but not possible. */
  readonly blockedMoves: readonly { readonly partitionId: number; readonly reason: string }[];
}

/** A node in a `PlacementReport`. */
export interface ReportedNode {
  readonly nodeId: number;
  /** `down`: the node does not answer. `lost`: it has not answered for so long that its replicas are rebuilt elsewhere. */
  readonly liveness: 'alive' | 'down' | 'lost';
  readonly leaving: boolean;
  /** The node's zone; empty if it has none. */
  readonly zone: string;
  readonly replicas: number;
  readonly leads: number;
  /** The total size of the partitions of which the node has a replica. */
  readonly bytes: number;
  readonly writesPerSecond: number;
  /** Null when it is unknown. */
  readonly freeDiskBytes: number | null;
}

/** A partition in a `PlacementReport`. */
export interface ReportedPartition {
  readonly partitionId: number;
  readonly state: PartitionState;
  readonly replicationFactor: number;
  readonly leader: number | null;
  readonly replicas: readonly { readonly nodeId: number; readonly role: ReplicaRole }[];
  /** The number of keys. Deleted keys count until they are collected. */
  readonly keys: number;
  /** The estimated size. */
  readonly bytes: number;
  readonly writesPerSecond: number;
  /** Why its replicas or its leader were last changed; empty if they never were. */
  readonly reason: string;
}

/** A key range in a `PlacementReport`. */
export interface ReportedRange extends RangeDescriptor {
  readonly keySpace: string;
}

/** A change of the placement, with its reason. */
export interface Move {
  /** `split`, `merge`, or what happens to replicas and leaders, such as `repair`, `balance` or `leader`. */
  readonly kind: string;
  readonly partitionId: number;
  /** A readable description of the move. */
  readonly description: string;
  readonly reason: string;
}

/** A change of the placement, with its time. */
export interface PastMove extends Move {
  /** The time of the move, by the wall clock of the asked node. */
  readonly atMs: number;
}
