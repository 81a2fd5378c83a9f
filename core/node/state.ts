/** The state of a node between turns. Each field belongs to one actor, and only that actor changes it. */

import type { ClusterTime } from '../clock/cluster-time.js';
import type { Timestamp } from '../clock/hybrid-clock.js';
import type { DeadlineHeap } from '../collections/deadlines.js';
import type { Fifo } from '../collections/fifo.js';
import type { OrderedMap } from '../collections/ordered-map.js';
import type { RadixArray } from '../collections/radix-array.js';
import type { GroupId, MonotonicMs, WriteNumber } from '../machine/units.js';
import type { Pause } from '../raft/pause.js';
import type { Journal } from '../actors/background-writer/journal.js';
import type {
  SnapshotReceiving,
  SnapshotSending,
  SnapshotWriting,
} from '../actors/background-writer/state.js';
import type { ValueStore } from '../actors/background-writer/values.js';
import type { ConsensusGroup, PendingRead } from '../actors/consensus/state.js';
import type { Coordination } from '../actors/coordinator/state.js';
import type { Entities } from '../actors/entities/state.js';
import type { Joining } from '../actors/gathering.js';
import type { ClientRequest, InternalRequests, Member, Rider } from '../actors/gateway/state.js';
import type { Acquired, Floors } from '../actors/holds/holds.js';
import type { Hosting } from '../actors/hosting/state.js';
import type { Placement } from '../actors/placement/state.js';
import type { Routing } from '../actors/routing/routing.js';
import type { Identity } from '../actors/identity/state.js';
import type { ResolverState } from '../actors/intent-resolver/state.js';
import type { KeyValuesState } from '../actors/key-values/state.js';
import type { LeaderState } from '../actors/leader-state.js';
import type { Membership } from '../actors/membership/state.js';
import type { Addressed } from '../actors/outbox.js';
import type { ScriptsState } from '../actors/scripts/state.js';
import type { SequenceBlocks } from '../actors/sequences/sequences.js';
import type { Away, HeardNode, Link } from '../actors/turn.js';
import type { RefusedCopies } from '../actors/consensus/refused-copies.js';

export type {
  ChunkCut,
  SnapshotReceiving,
  SnapshotSending,
  SnapshotWriting,
} from '../actors/background-writer/state.js';
import type { Threads } from './threads/state.js';
import type { Ranges } from '../actors/ranges/state.js';
export type { PendingRead, Waiter } from '../actors/consensus/state.js';
export type { ClientRequest } from '../actors/gateway/state.js';
export type { Addressed } from '../actors/outbox.js';
export type { Link } from '../actors/turn.js';

/** @opaque */
export interface NodeState {
  /** A string that is unique to this start of the node; see `Boot.incarnation`. */
  readonly incarnation: string;
  /** Set once this node must stop: it then does nothing more. */
  readonly halted: boolean;
  /** Writes issued so far, and how many of them are durable. */
  readonly lastWrite: WriteNumber;
  readonly durableWrite: WriteNumber;
  /** The messages and groups that wait for a write, in the order of the writes. */
  readonly held: Fifo<Held>;
  /** Undefined while no write or read is under way. A worker thread keeps it only for `background`. */
  readonly diskWork?: DiskWork | undefined;
  /** When the host was last asked to wake this node; undefined once that time has come. */
  readonly timerAt: MonotonicMs | undefined;
  /** The last time that this thread stood still. @internal */
  readonly pause?: Pause | undefined;
  /** The newest timestamp that this node gave. */
  readonly clock: Timestamp;
  /** The cluster time, from the wall clocks of the nodes. */
  readonly time: ClusterTime;

  /** The actors of each partition that this node has, by group id. */
  readonly groups: RadixArray<GroupState>;

  // The state of the gateway, which holds the requests in progress. See `Gateway` for the fields.
  readonly requests: RadixArray<ClientRequest>;
  readonly requestCount: number;
  readonly tokensOf: OrderedMap<readonly number[]>;
  readonly requestAlarms: DeadlineHeap | undefined;
  readonly internal?: InternalRequests | undefined;
  readonly joining?: Joining<Member> | undefined;
  readonly riders?: readonly Rider[];
  readonly hasSpareCpu?: boolean | undefined;

  // The node-wide state of consensus. See `Consensus` for the fields.
  readonly reads: RadixArray<PendingRead>;
  readonly nextRead: number;
  readonly openReads: number;
  readonly groupAlarms: DeadlineHeap | undefined;
  readonly links: readonly Link[];
  readonly heard: readonly HeardNode[];
  readonly beatAt: MonotonicMs | undefined;
  readonly isDiskLow?: true | undefined;
  /** @internal */
  readonly refusedCopies?: RefusedCopies | undefined;
  readonly keyBytes: number;
  /** @internal */
  readonly bytesSincePacking?: number;

  // The state of the background writer: unfinished snapshots, and separated values. See `BackgroundWriter` for the fields.
  readonly writing: readonly SnapshotWriting[];
  readonly sending: readonly SnapshotSending[];
  readonly receiving: readonly SnapshotReceiving[];
  readonly values?: ValueStore | undefined;

  // The state of the holds actor, which makes all partitions keep held history. See `Holds` for the fields.
  readonly floors?: Floors | undefined;
  readonly acquiredHolds?: readonly Acquired[] | undefined;

  /** The states of the coordinator and of the scripts actor. Each is absent until the node's first transaction or script. */
  readonly coordination?: Coordination | undefined;
  readonly scripts?: ScriptsState | undefined;
  /** Absent on a node that hosts no entities. */
  readonly entities?: Readonly<Entities>;
  /** The state of splits and merges. Absent while there is no partition map and no operator has sent a command about ranges. */
  readonly ranges?: Readonly<Ranges>;
  /** These three are absent while there is no partition map, and nobody has asked about placement. */
  readonly hosting?: Hosting;
  readonly routing?: Routing;
  readonly placement?: Placement;
  /** Absent on a node with one thread. */
  readonly threads?: Threads;
  readonly membership: Membership;
  readonly identity?: Identity | undefined;
}

/**
 * The disk work in progress. `writesSince` and `readsSince` say since when the disk has had such work without completing any;
 * each is undefined while there is none.
 */
export interface DiskWork {
  readonly writesSince: MonotonicMs | undefined;
  readonly reads: number;
  readonly readsSince: MonotonicMs | undefined;
  /**
   * Set while background writes lag behind `durableWrite`: the newest write whose background part is durable, and since when that
   * has not advanced.
   */
  readonly background?: { readonly durable: WriteNumber; readonly since: MonotonicMs } | undefined;
}

export interface GroupState extends ConsensusGroup {
  readonly journal: Journal;
  /** The following fields are set only while this node leads the group. */
  readonly keyValues: KeyValuesState | undefined;
  readonly locks: LeaderState | undefined;
  readonly sequences: OrderedMap<SequenceBlocks> | undefined;
  readonly resolver: ResolverState | undefined;
  /** Set if a worker thread has the group, and this state is only a summary of it. See `GroupView`. */
  readonly away?: Away;
}

/** The messages to send, and the groups to notify, once `write` is durable. */
export interface Held {
  readonly write: WriteNumber;
  readonly groups: readonly GroupId[];
  readonly messages: readonly Addressed[];
  /** Set if the write only appends log entries, and the host was given the waiting messages to send once the write is durable. */
  readonly onlyAppends?: true;
}
