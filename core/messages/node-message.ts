/** The messages between nodes. The codecs in `core/wire` cover exactly these messages and the records in `disk.ts`. */

import type { Probe } from '../health/state.js';
import type { ClockReading } from '../clock/cluster-time.js';
import type { Operation, Outcome, RequestId } from '../operations/command.js';
import type { PartitionState } from '../partition/partition.js';
import type { TransactionId } from '../operations/transaction-command.js';
import type { Configuration } from '../raft/configuration.js';
import type { Heartbeat, HeartbeatAnswer, InstallSnapshot, RaftMessage } from '../raft/messages.js';
import type { GroupId, LogIndex, NodeId, Term } from '../machine/units.js';
import type { SessionAnswer } from '../transactions/calls.js';
import type { SessionCall } from '../transactions/session-state.js';
import type { AdminAnswer, ChangeMembers, GroupReport, TransferLeadership } from './admin.js';
import type { IdentityMessage } from './identity.js';
import type { Roster } from '../placement/roster.js';
import type { PlacementCommand } from './placement-admin.js';
import type { PlacementMessage } from './placement-messages.js';
import type { ThreadPost } from './thread-post.js';

/** @opaque */
export type NodeMessage =
  | GroupMessage
  | SnapshotChunk
  | SnapshotAnswer
  | Forward
  | ForwardAnswer
  | Heartbeats
  | HeartbeatAnswers
  | ClusterMessage
  | SessionMessage
  | IdentityMessage
  | PlacementMessage
  | MemberMessage
  | DetourMessage
  | ThreadPost;

/** The messages between nodes about the cluster's members. */
export type ClusterMessage =
  RosterAsk | RosterNews | SurveyAsk | SurveyAnswer | AdminForward | AdminForwarded | HealthProbe;

/** Measures the link between two members (`core/health`). @opaque */
export interface HealthProbe {
  readonly type: 'HealthProbe';
  readonly probe: Probe;
  readonly clock?: ClockReading;
}

/** A message that a third member passes on, because the link between these two is bad (`health/detours.ts`). @opaque */
export interface DetourMessage {
  readonly type: 'Detour';
  readonly from: NodeId;
  readonly to: NodeId;
  /** It is in no envelope of its own. */
  readonly message: NodeMessage;
}

/** The messages between nodes about sessions. */
export type SessionMessage = SessionForward | SessionForwarded | WaitProbe | Condemn;

/** A client's call for a session, forwarded to the node that has the session. */
export interface SessionForward {
  readonly type: 'SessionForward';
  /** The sender's id for the call. A retry has the same id. */
  readonly id: string;
  readonly call: SessionCall;
}

export interface SessionForwarded {
  readonly type: 'SessionForwarded';
  readonly id: string;
  readonly answer: SessionAnswer;
}

/** The maximum length of a probe's path. A longer chain of waiters is more likely one hot key than a deadlock. */
export const MAX_PATH = 64;

/**
 * A deadlock probe. It continues to the transaction for which `on` waits, and has found a deadlock when it returns to the start
 * of its path.
 */
export interface WaitProbe {
  readonly type: 'WaitProbe';
  /** A chain of 1 to 64 transactions. Each waits for the next, and the last waits for `on`. */
  readonly path: readonly TransactionId[];
  readonly on: TransactionId;
}

/**
 * Reports a deadlock. The first transaction of the cycle is a session of the receiver, and must be aborted if it still waits for
 * the second.
 */
export interface Condemn {
  readonly type: 'Condemn';
  /** A cycle of 2 to 64 transactions. Each waits for the next, and the last waits for the first. */
  readonly cycle: readonly TransactionId[];
}

/** A message of one Raft group. */
export interface GroupMessage {
  readonly type: 'Group';
  readonly group: GroupId;
  readonly message: SpokenMessage;
  /** The sender's wall clock. Sent only with answers to vote requests, so that a new leader knows the clocks of a majority. */
  readonly clock?: ClockReading;
}

/** All Raft messages except a snapshot, which is sent in chunks. */
export type SpokenMessage = Exclude<RaftMessage<PartitionState>, InstallSnapshot<PartitionState>>;

/** A part of a snapshot that the leader of `term` sends to a follower. */
export interface SnapshotChunk {
  readonly type: 'SnapshotChunk';
  readonly group: GroupId;
  readonly term: Term;
  /** The index and term of the snapshot's last entry. With the leader's term they identify the snapshot. */
  readonly index: LogIndex;
  readonly snapshotTerm: Term;
  /** The configuration at that index. */
  readonly config: Configuration;
  /** The position of this chunk in the snapshot, from 0. */
  readonly number: number;
  /** See `core/wire/records/snapshot-chunk.ts`. A chunk without bytes only asks how much of the snapshot has arrived. */
  readonly bytes: Uint8Array;
  /** The digest of this chunk and all earlier ones. So the last chunk has the digest of the whole snapshot. */
  readonly digest: number;
  readonly last: boolean;
  /** The separated values to which `bytes` refers, in the order of the references; absent for none. */
  readonly values?: readonly CarriedValue[];
}

/** A value that comes with a chunk, and the entry that wrote it. */
export interface CarriedValue {
  readonly index: LogIndex;
  readonly bytes: Uint8Array;
}

/** Reports how much of a snapshot has arrived. The complete snapshot is acknowledged like entries, when it is durable. */
export interface SnapshotAnswer {
  readonly type: 'SnapshotAnswer';
  readonly group: GroupId;
  readonly term: Term;
  readonly index: LogIndex;
  readonly snapshotTerm: Term;
  /** The number of chunks received without gaps, which is also the number of the next chunk. */
  readonly chunks: number;
  /** True in the answer to an empty chunk. Chunks that were sent before that one and are not counted here were lost. */
  readonly asked: boolean;
  /** True if the follower is at its limit of incoming snapshots. Ask again later. */
  readonly busy: boolean;
}

/** The coalesced heartbeats from one node to another. They prove nothing for a group that they do not name. */
export interface Heartbeats {
  readonly type: 'Heartbeats';
  readonly items: readonly GroupHeartbeat[];
  /**
   * The shared heartbeat of the sender's quiescent groups. Absent if none is due, or the sender leads no quiescent group that
   * concerns the receiver.
   */
  readonly beat: Beat | undefined;
  /** The sender's wall clock. */
  readonly clock?: ClockReading;
}

export interface GroupHeartbeat {
  readonly group: GroupId;
  readonly message: Heartbeat;
}

/** One beat that replaces the heartbeats of all groups that the sender leads and that are quiescent at the receiver. */
export interface Beat {
  readonly covers: Tally;
  /**
   * True if this message also has a heartbeat for each of these groups, because the two nodes disagreed. The receiver must wake
   * any other group that is quiescent under the sender.
   */
  readonly listed: boolean;
}

/** A digest of a set of groups with their terms, with which two nodes compare their sets. */
export interface Tally {
  readonly count: number;
  /** The sum of the digests of the groups, modulo 2^32. It does not depend on their order. */
  readonly sum: number;
}

export interface HeartbeatAnswers {
  readonly type: 'HeartbeatAnswers';
  readonly items: readonly GroupHeartbeatAnswer[];
  /** Answers a `Beat`: whether exactly the groups that it covers are quiescent on the answering node. Undefined if no beat was received. */
  readonly agrees: boolean | undefined;
  /** The sender's wall clock. */
  readonly clock?: ClockReading;
}

export interface GroupHeartbeatAnswer {
  readonly group: GroupId;
  readonly message: HeartbeatAnswer;
}

/** A client's operation, forwarded by the node that received it to the presumed leader of the partition. */
export interface Forward {
  readonly type: 'Forward';
  readonly group: GroupId;
  readonly requestId: RequestId;
  /** An index that the partition had applied before the request was first sent. See `Command.basis`. */
  readonly basis: LogIndex;
  readonly operation: Operation;
  /** The transaction that makes the request, whose own locks do not block it; absent for none. */
  readonly within?: TransactionId | undefined;
  /** The sender cannot reach the leader, so the receiver passes this message between entities on. */
  readonly isToRelay?: true;
  /** `basis` is a client's mark (`operations/mark.ts`). With 0, the request only looks for its retry record. */
  readonly isMarked?: true | undefined;
}

/** The leader's answer to a `Forward`; matched by the request's id. */
export interface ForwardAnswer {
  readonly type: 'ForwardAnswer';
  readonly group: GroupId;
  readonly requestId: RequestId;
  readonly result: ForwardResult;
}

export type ForwardResult = Executed | TryAgain;

/** Not executed by this node now. It may still take effect if an earlier attempt reached a log. */
export interface TryAgain {
  readonly type: 'TryAgain';
  readonly leader: NodeId;
  readonly reason: string;
  /** True if the leader is overloaded. The caller gets this answer at once, and decides when to retry. */
  readonly overloaded: boolean;
  /** True if only the leader can execute the operation, although this node may answer for the group. Used only within a node. */
  readonly atLeader?: true;
  /** The keys are moving to another partition, or have moved. */
  readonly fence?: Fence;
}

export interface Fence {
  /**
   * True if the keys have moved: no write with the request's id and this `basis` was applied here, and none ever will be. False
   * while writes to the keys are only suspended for the move.
   */
  readonly isMoved: boolean;
  readonly basis: LogIndex;
  /** The partition's applied index. The request may use it as its new `basis`. */
  readonly index: LogIndex;
}

/** Executed; `index` is the point of the partition's history that the outcome reflects. */
export interface Executed {
  readonly type: 'Executed';
  readonly outcome: Outcome;
  readonly index: LogIndex;
  readonly reason?: string;
  /** The write was refused, because retry records above its basis are gone. */
  readonly isTooOld?: true;
  /** With `isTooOld`, in an answer to another node: that basis. */
  readonly refusedBasis?: LogIndex;
}

/** Asks for a newer roster than this one. Sent by a node that no longer hears from a leader of the meta partition, or has news of itself. */
export interface RosterAsk {
  readonly type: 'RosterAsk';
  /** True if the sender is handing over its leaderships, and must not be given new ones. */
  readonly draining: boolean;
  /** Set while the sender's heap is full, and once afterwards. @internal */
  readonly heap?: 'full' | 'free';
  /** Likewise for its disk, from cluster version 9 on. @internal */
  readonly disk?: 'full' | 'free';
  readonly version: number;
}

/** A committed roster: the sender has applied it, or heard it from a node that has. */
export interface RosterNews {
  readonly type: 'RosterNews';
  readonly roster: Roster;
}

/** Asks for the status of the groups that the receiver leads. */
export interface SurveyAsk {
  readonly type: 'SurveyAsk';
  /** The id of the request, chosen by the sender. */
  readonly survey: string;
  /** Set if the asker's cluster has been or is being upgraded. The answer must then include the cluster versions. */
  readonly asksVersions?: true;
}

export interface SurveyAnswer {
  readonly type: 'SurveyAnswer';
  readonly survey: string;
  readonly groups: readonly GroupReport[];
  /** The node takes no part in the cluster yet: it has lost its data, or waits for others. */
  readonly isMuted: boolean;
  /** If `asksVersions` was set: the cluster version on the node's disk, and the newest version that its program supports. */
  readonly clusterVersion?: number;
  readonly newestVersion?: number;
  /** The groups whose replica on this node is damaged and waits for a copy of the state. Absent for none. */
  readonly damagedGroups?: readonly GroupId[];
  /** How many nodes with empty folders would create a cluster by the node's flags. Absent for none. */
  readonly foundsWith?: number;
}

/** An administrative command, forwarded to the presumed leader of the group that it concerns. */
export interface AdminForward {
  readonly type: 'AdminForward';
  /** The sender's id for the request. A retry has the same id. */
  readonly id: string;
  readonly command: ForwardedCommand;
}

/** The commands that are carried out by a group's leader; the others concern the node that is asked. */
export type ForwardedCommand = ChangeMembers | TransferLeadership | PlacementCommand;

export interface AdminForwarded {
  readonly type: 'AdminForwarded';
  readonly id: string;
  /** Absent from a node that does not lead the group: nothing was done. */
  readonly answer: AdminAnswer | undefined;
}

/**
 * An envelope that names the sending and the receiving member. It is used if either has rejoined under a member id that differs
 * from its node id, and for every message after an upgrade.
 */
export interface MemberMessage {
  readonly type: 'MemberMessage';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: NodeMessage;
  /** Set if the sender's cluster began at the first cluster version. Both values mean the same. */
  readonly upgrade?: 'finalized' | 'recorded';
  /** The sender's cluster version, if an earlier release created the cluster (`node/upgrade-mail.ts`). */
  readonly clusterVersion?: number;
}
