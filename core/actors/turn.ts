/**
 * The context of every actor while it handles a message: the time, the settings, the published state of other actors, and the
 * outbox.
 *
 * An actor's own state is not here. Only the functions of that actor get it, as `own`. States are immutable values: an actor
 * replaces fields of `own`, so values that others have read do not change.
 */

import { added } from '../collections/list.js';
import type { RadixArray } from '../collections/radix-array.js';
import type { Leases } from '../leases/leases.js';
import type { Timing } from '../leases/timing.js';
import type { Buggifier } from '../machine/bend.js';
import type { Clocks } from '../machine/machine.js';
import type { GroupId, LogIndex, MonotonicMs, NodeId, Term, WriteNumber } from '../machine/units.js';
import type { ActorMessage } from '../messages/actor-message.js';
import type { Upgrade } from '../versions/cluster-version.js';
import type { Tally } from '../messages/node-message.js';
import type { Roster } from '../placement/roster.js';
import type { PartitionState } from '../partition/partition.js';
import type { RetentionPolicies } from '../partition/mvcc/policies.js';
import type { ValueStore } from './background-writer/values.js';
import type { RaftState } from '../raft/state.js';
import type { InternalLimits } from '../settings/internal-limits.js';
import type { FullNodeOptions } from '../settings/options.js';
import type { LockTables } from './lock-table.js';
import type { HybridClock, Outbox } from './outbox.js';
import type { StoredReplica } from '../messages/disk.js';
import type { LeaderPlace, LedPartition, LoadReport } from '../messages/placement-messages.js';
import type { ClusterTime } from '../clock/cluster-time.js';
import type { Timestamp } from '../clock/hybrid-clock.js';
import type { OwnedSpan } from '../watches/ownership.js';

export interface Turn {
  readonly options: FullNodeOptions;
  /** @internal */
  readonly limits: InternalLimits;
  /** A string that is unique to this start of the node. */
  readonly incarnation: string;
  /** True if the node takes no part in Raft, because it does not know yet which member it is. It does not change during a turn. */
  readonly isMuted: boolean;
  /** The monotonic clock of this node, and its wall time after correction by the clocks of the cluster (`clock/cluster-time.ts`). */
  readonly now: Clocks;
  /** The readings of this node's own two clocks. @internal */
  readonly shown: Clocks;
  /** @internal */
  readonly time: ClusterTime;
  /** 32 random bits. */
  readonly entropy: number;
  /** The number of this turn's write, if there is one. */
  readonly write: WriteNumber;
  /** The newest write that is durable. */
  readonly durableWrite: WriteNumber;
  /** The newest write whose Puts with `inBackground` are durable too. */
  readonly durableBackground: WriteNumber;
  readonly bend: Buggifier | undefined;
  /** This thread's part of the memory that the options allow. */
  readonly memory: MemoryLimits;
  /** The node-wide state that the main thread has sent. Set on a worker thread that has had a group; undefined on the main thread. */
  readonly shared: Shared | undefined;
  readonly clock: HybridClock;
  readonly published: Published;
  readonly outbox: Outbox;
  /** The messages between the actors of this node, in the order in which they were sent. */
  mail: readonly ActorMessage[];
}

export type MemoryLimits = Pick<FullNodeOptions, 'maxKeyBytesInMemory' | 'maxValueBytesInMemory'>;

/** The node-wide state that the main thread sends to a worker thread. */
export interface Shared {
  readonly member: NodeId;
  readonly time: ClusterTime;
  /** The voters of the cluster, whose clocks count. @internal */
  readonly voters: readonly NodeId[];
  readonly isDiskLow: true | undefined;
  /** True if this node campaigns later than others, so that they win elections. See `Membership`. */
  readonly reluctant: boolean;
  readonly upgrade: Upgrade | undefined;
  readonly retention?: RetentionPolicies;
  /** When a restored or recovered cluster first ran. @internal */
  readonly startedMs?: number;
  /** @internal */
  readonly fullNodes?: readonly FullNode[];
  /** Whether the cluster has a partition map. */
  readonly hasMap: boolean;
  /** The number of data partitions, if splits or merges have changed it. @internal */
  readonly partitions?: number;
  readonly memory: MemoryLimits;
}

/**
 * Sends a message to an actor of this node. It is delivered later in this turn, after the current message and all messages that
 * were sent before.
 */
export function send(turn: Turn, message: ActorMessage): void {
  turn.mail = added(turn.mail, message);
}

/** The state that actors publish for others to read. It cannot change while an actor handles a message. */
export interface Published {
  /** When each other node was last heard since this node started. */
  readonly heard: readonly HeardNode[];
  readonly consensus: ConsensusView;
  readonly writer: WriterView;
  readonly membership: { readonly state: MembershipView };
  readonly identity: { readonly state: IdentityView | undefined };
  readonly hosting: { readonly state: HostingView | undefined };
  readonly routing: { readonly state: RoutingView | undefined };
  readonly placement: { readonly state: PlacementView | undefined };
}

export interface WriterView {
  readonly values: Pick<ValueStore, 'groups' | 'heldBytes' | 'unwrittenBytes'> | undefined;
  /** The checkpoints that are being written. */
  readonly writing: readonly { readonly group: GroupId; readonly state: Pick<PartitionState, 'applied'> }[];
  /** The snapshots that are arriving. */
  readonly receiving: readonly { readonly group: GroupId; readonly from: NodeId; readonly term: Term }[];
  /** How far the log of each group was written when the turn began. */
  readonly groups: RadixArray<{ readonly journal: { readonly nextSegment: number } }>;
}

export interface ConsensusView {
  /** All groups of this node, as they were when the turn began. */
  readonly groups: RadixArray<StoredView>;
  /** The current state of the groups that this turn has touched. When there are many, they are also indexed by id. */
  readonly open: readonly GroupView[];
  readonly openById: ReadonlyMap<GroupId, GroupView> | undefined;
  readonly links: readonly Link[];
  /** The estimated memory of the entries of all groups, with the tables of their leaders. @internal */
  readonly keyBytes: number;
  /** @internal */
  readonly isDiskLow?: true | undefined;
}

/** A group of this node: its Raft state and the replicated state of its partition. */
export interface GroupView {
  readonly raft: RaftState<PartitionState>;
  readonly partition: PartitionState;
  /**
   * The state of the partition's lease clock on this node (`consensus/ticks.ts`). Undefined until this node leads the group, or
   * has applied a tick.
   */
  readonly timing?: Timing | undefined;
  /**
   * Set if a worker thread has the group, and this is only its summary (`node/threads/summary.ts`). Such a group must not be
   * passed to `openGroup`.
   */
  readonly away?: Away;
  /** Whether the state equals that of the other replicas (`consensus/comparison.ts`). */
  readonly comparison?:
    { readonly isCopy: boolean; readonly outvotedBy: readonly NodeId[] | undefined } | undefined;
  /** @internal */
  readonly paging?: { readonly packedBefore?: number } | undefined;
}

/** The main thread's summary of the contents of a partition that a worker thread has. */
export interface Away {
  readonly thread: number;
  readonly keys: number;
  readonly bytes: number;
  readonly hasEphemeral: boolean;
  readonly watermark: Timestamp;
  readonly owned: readonly OwnedSpan[];
}

export interface StoredView extends GroupView {
  /** While the group has no known leader: the time from which silent peers count as unreachable (`reach.ts`). */
  readonly silenceCountsFrom: MonotonicMs | undefined;
  readonly keyValues: LeaderView | undefined;
  readonly locks: LeaderView | undefined;
  /** When the intent resolver has something to do. */
  readonly resolver:
    { readonly unresolved: { readonly wakeAt: MonotonicMs | undefined } | undefined } | undefined;
}

/** The state that a leader keeps only in memory. */
export interface LeaderView {
  readonly ephemeral: {
    readonly state: PartitionState;
    readonly leases: Leases;
    readonly bytes?: number;
    readonly checkAt?: MonotonicMs | undefined;
  };
  /** The end times of leases, the scan for leases of earlier leaders, and the next sweep. See `LeaderState`. */
  readonly leases: Leases;
  readonly unseen: { readonly at: MonotonicMs } | undefined;
  readonly sweepAt: MonotonicMs | undefined;
  readonly locks?: LockTables | undefined;
  readonly waitersAt?: MonotonicMs | undefined;
  /** Only for keys: when the search for expired replies goes on. */
  readonly replies?: { readonly dueAt: MonotonicMs } | undefined;
}

export interface MembershipView {
  /** This node campaigns later than others. That is true of each node that the roster does not have. */
  readonly reluctant: boolean;
  /** The newest roster that this node knows to be agreed; undefined as long as the members never changed. */
  readonly roster: Roster | undefined;
  /** The newest roster that was in the log when the node started, committed or not. It is used to find the other nodes. */
  readonly book: Roster | undefined;
  /** Absent in a cluster that began at the current version. */
  readonly upgrade?: Upgrade;
  readonly retention?: RetentionPolicies;
  /** When a restored or recovered cluster first ran. @internal */
  readonly startedMs?: number;
  /** @internal */
  readonly isDatabaseDamaged?: boolean;
  /** @internal */
  readonly fullNodes?: readonly FullNode[];
}

/** A node that has reported a full heap or disk, and when that report expires. */
export interface FullNode {
  readonly node: NodeId;
  /** Absent for a heap. A node knows of its own disk from `isDiskLow`. */
  readonly isDisk?: true;
  readonly until: MonotonicMs;
}

export interface IdentityView {
  readonly phase: 'seeking' | 'checking' | 'running' | 'refused';
  readonly cluster: string;
  /** How many nodes with empty folders would create a cluster by this node's flags. */
  readonly foundsWith: number;
  /** The roster version in which this node joined the cluster with its present data folder. */
  readonly since: number;
}

export interface HostingView {
  /** This node's replicas, present or purged, of partitions that have a record in the map; by group. */
  readonly replicas: RadixArray<ReplicaView>;
  /** For each partition whose replicas the map names: whether this node is to be one of them. */
  readonly placed: RadixArray<boolean>;
  /** The nodes that temporarily get a replica of every partition in order to take a backup (`placement/backup-learners.ts`). */
  readonly backupLearners: readonly NodeId[];
}

export interface ReplicaView {
  readonly record: StoredReplica;
  /**
   * Set while a replica is being deleted: the term, vote and snapshot number that a new replica starts from, and the write that
   * removes the old replica.
   */
  readonly purge?: {
    readonly term: Term;
    readonly vote: NodeId;
    readonly nextSnapshot: number;
    readonly write: WriteNumber;
  };
}

export interface RoutingView {
  readonly routes: RadixArray<Route>;
}

/** The route to a partition that this node does not host (`routing/routing.ts`). */
export interface Route {
  /** The node that last said that it leads, and in which term; 0 for none. */
  readonly leader: NodeId;
  readonly term: Term;
  /** The highest index that a leader has reported as applied. */
  readonly applied: LogIndex;
  /** When the leader last answered. */
  readonly confirmedAt: MonotonicMs | undefined;
  /** The replica that last answered, for stale reads; 0 for none. */
  readonly replica: NodeId;
  /** When the route was last needed, to within a heartbeat interval; undefined while it is not kept up to date. */
  readonly usedAt: MonotonicMs | undefined;
  /** Requests since the last answer of a leader. */
  readonly unanswered: number;
}

export interface PlacementView {
  /** The load reports of nodes and partitions. Only on the leader of the meta partition. */
  readonly survey: SurveyView | undefined;
  /** The newest announcement of a leader of the meta partition that has the setting `leadersTogether`. */
  readonly leaders?: LeaderPlace | undefined;
}

export interface SurveyView {
  readonly nodes: readonly NodeLoad[];
  readonly loads: RadixArray<PartitionLoad>;
  /** When the record of each partition was last seen to change. */
  readonly changedAt: RadixArray<MonotonicMs>;
  /** The members whose replicas are being moved away, and when that attempt times out. */
  readonly drain: { readonly members: readonly NodeId[]; readonly until: MonotonicMs } | undefined;
}

export interface NodeLoad extends Pick<LoadReport, 'zone' | 'diskBytes' | 'freeDiskBytes' | 'cpu'> {
  readonly node: NodeId;
  readonly firstAskedAt: MonotonicMs;
  readonly reportedAt: MonotonicMs | undefined;
}

export interface PartitionLoad extends LedPartition {
  readonly leader: NodeId;
  readonly reportedAt: MonotonicMs;
  readonly writesPerSecond: number;
  /**
   * The time and commit index from which the next rate of writes is measured. `isFirst` marks the first report, when the rate is
   * not known yet.
   */
  readonly sample: { readonly at: MonotonicMs; readonly commit: LogIndex; readonly isFirst?: true };
}

/** When another node was last heard, to within a heartbeat interval, so that not every message changes it. */
export interface HeardNode {
  readonly node: NodeId;
  readonly at: MonotonicMs;
}

/** The link to a peer with which this node shares quiescent groups (`consensus/liveness.ts`). */
export interface Link {
  readonly peer: NodeId;
  /** The groups that this node leads and that are quiescent on both nodes. */
  readonly covers: Tally;
  /** The number of quiescent groups that this node leads without the peer, because the peer was silent. */
  readonly lacking: number;
  /** The groups that are quiescent on this node and that the peer leads. */
  readonly under: Tally;
  /** When the peer last confirmed that the groups in `covers` are quiescent there. */
  readonly answeredAt: MonotonicMs;
  /** When the peer's beat (its shared heartbeat for quiescent groups) last matched `under` exactly. */
  readonly agreedAt: MonotonicMs;
  /** True if the peer's set of quiescent groups differs from `covers`. The next beat then lists the groups one by one. */
  readonly disagrees: boolean;
}
