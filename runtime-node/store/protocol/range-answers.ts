/** The answers about key ranges and placement, which nodes send and clients return. */

export type RoutingMode = 'Hash' | 'KeyRange';

/** The keys from `startKey` (inclusive) to `endKey` (exclusive). Null is an open end. */
export interface RangeDescriptor {
  readonly startKey: string | null;
  readonly endKey: string | null;
  readonly partitionId: number;
  /** Grows whenever the bounds change. */
  readonly generation: number;
}

/** The ranges of one key space. */
export interface KeySpaceRanges {
  readonly keySpace: string;
  readonly routingMode: RoutingMode;
  /** The ranges, in key order. */
  readonly descriptors: readonly RangeDescriptor[];
}

/** The range map, as one node has it. */
export interface RangeMap {
  readonly initialized: boolean;
  readonly localEndpoint: string;
  readonly keySpaces: readonly KeySpaceRanges[];
}

interface Outcome<Status extends string> {
  readonly success: boolean;
  readonly status: Status;
  readonly reason: string | null;
}

/** The extra field in the answers to calls that only the leader of the meta partition accepts. */
export interface LeaderOnly {
  /** Sent only by a node that is not the leader: the leader's base URL, or null while it is unknown. */
  readonly leaderUrl?: string | null;
}

type Refusal = 'Indeterminate' | 'InvalidInput' | 'KeyRangeDisabled';

/** The answer to the registration of a key space for ranges. */
export interface RegisterAnswer extends Outcome<'Seeded' | 'AlreadySeeded' | Refusal> {
  /** Whether this call created the first range. */
  readonly seeded: boolean;
  readonly routingMode: RoutingMode;
  readonly descriptorCount: number;
}

/** The answer to the removal of a key space's ranges. */
export interface UnregisterAnswer extends Outcome<'Removed' | 'QuiesceWindowOpen' | Refusal> {
  readonly routingMode: RoutingMode;
  readonly descriptorCount: number;
}

/** How the split of a range has ended. */
export type SplitStatus =
  | 'Succeeded'
  | 'NotLeader'
  | 'NoRange'
  | 'InvalidSplitKey'
  | 'BelowMinRangeSize'
  | 'PartitionLimitReached'
  | 'PartitionCreationFailed'
  | 'TransferFailed'
  | 'QuiesceFailed'
  | 'CutoverFailed'
  | 'ConcurrentSplit'
  | Refusal;

interface MoveOutcome<Status extends string> extends Outcome<Status>, LeaderOnly {
  /** If false, the map may still change, so read it again. */
  readonly determinate: boolean;
  /** With `NotLeader`: the leader's `endpoint` in the list of members. */
  readonly leaderHint: string | null;
}

/** The answer to the split of a range. */
export interface SplitAnswer extends MoveOutcome<SplitStatus> {
  /** The partition that has the keys from the split key on. 0 unless the split succeeded. */
  readonly newPartitionId: number;
  readonly newGeneration: number;
}

/** The answer to a merge of ranges. */
export interface MergeAnswer extends MoveOutcome<'Completed' | 'NotLeader' | 'Indeterminate'> {
  /** The number of pairs of ranges that were merged. */
  readonly merges: number;
}

/** A dry run of the automatic splits and merges. */
export interface RangePlan
  extends Outcome<'Completed' | 'NotLeader' | 'Indeterminate' | 'KeyRangeDisabled'>, LeaderOnly {
  /** The ranges, except those whose partitions did not answer. */
  readonly ranges: readonly MeasuredRange[];
}

/** A key range with its size, its load, and the change that is planned for it. */
export interface MeasuredRange extends RangeDescriptor {
  readonly keySpace: string;
  /** The number of keys. Those that are only on the disk are estimated. */
  readonly keys: number;
  readonly writesPerSecond: number;
  /** A merge joins the range to the one before it, and has no split key. */
  readonly planned: {
    readonly kind: 'split' | 'merge';
    readonly splitKey: string | null;
    readonly reason: string;
  } | null;
}

/** The answer to a change of the replication factor. */
export interface ReplicationFactorAnswer extends Outcome<'Success' | 'InvalidInput' | 'Refused'>, LeaderOnly {
  /** The generation of the partition's placement; 0 if the change was refused. */
  readonly generation: number;
}

/** The answer of `/v1/cluster/placement`. */
export interface Placement {
  /** The number of replicas of a partition. 0 means that every member has every partition. */
  readonly replicationFactor: number;
  readonly rebalancerEnabled: boolean;
  readonly initialized: boolean;
  readonly localEndpoint: string;
  readonly hostedPartitionCount: number;
  readonly partitions: readonly PartitionPlacement[];
}

/** `Moving`: its replicas are not yet those that are wanted. `Draining`: a merge has emptied it, and it will be removed. */
export type PartitionState = 'Active' | 'Moving' | 'Draining';
/** The role of a replica in its partition. */
export type ReplicaRole = 'Voter' | 'Learner' | 'Removing';

/** Where the replicas of a partition are. */
export interface PartitionPlacement {
  readonly partitionId: number;
  readonly state: PartitionState;
  readonly generation: number;
  readonly effectiveReplicationFactor: number;
  readonly hostedLocally: boolean;
  readonly replicas: readonly { readonly endpoint: string; readonly role: ReplicaRole }[];
}
