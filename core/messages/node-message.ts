/** What nodes say to each other. The codecs in `core/wire` cover exactly these messages and the records in `disk.ts`. */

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
import type { UpgradePhase } from '../versions/cluster-version.js';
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
  | ThreadPost;

/** What nodes say to each other about the cluster's members. */
export type ClusterMessage =
  RosterAsk | RosterNews | SurveyAsk | SurveyAnswer | AdminForward | AdminForwarded;

/** What nodes say to each other about the sessions that one of them keeps. */
export type SessionMessage = SessionForward | SessionForwarded | WaitProbe | Condemn;

/** A client's call for a session, handed on to the node that keeps it. */
export interface SessionForward {
  readonly type: 'SessionForward';
  /** The sender's name for the call; a repetition carries the same. */
  readonly id: string;
  readonly call: SessionCall;
}

export interface SessionForwarded {
  readonly type: 'SessionForwarded';
  readonly id: string;
  readonly answer: SessionAnswer;
}

/** A probe goes no farther: more who wait in one row than this are rather one busy key than a deadlock. */
export const MAX_PATH = 64;

/** For whom does `on` wait? The probe goes on to that one, and has found a deadlock when it comes back to the first of its path. */
export interface WaitProbe {
  readonly type: 'WaitProbe';
  /** Each of these waits for the next one, and the last one for `on`: 1 to 64. */
  readonly path: readonly TransactionId[];
  readonly on: TransactionId;
}

/** There is a deadlock: the first of these, a session of the receiver, is to be aborted if it still waits for the second. */
export interface Condemn {
  readonly type: 'Condemn';
  /** Each waits for the next one, and the last one for the first: 2 to 64. */
  readonly cycle: readonly TransactionId[];
}

/** A message of one Raft group. */
export interface GroupMessage {
  readonly type: 'Group';
  readonly group: GroupId;
  readonly message: SpokenMessage;
  /** With votes, so that a new leader knows the clocks of a majority; absent otherwise. */
  readonly clock?: ClockReading;
}

/** All that members of a group say to each other but a snapshot, which goes in chunks. */
export type SpokenMessage = Exclude<RaftMessage<PartitionState>, InstallSnapshot<PartitionState>>;

/** A part of a snapshot that the leader of `term` sends to a follower. */
export interface SnapshotChunk {
  readonly type: 'SnapshotChunk';
  readonly group: GroupId;
  readonly term: Term;
  /** The last entry that the snapshot stands for, and its term: with the leader's term they say which snapshot it is. */
  readonly index: LogIndex;
  readonly snapshotTerm: Term;
  /** The members at that place. */
  readonly config: Configuration;
  /** Its place among the chunks, from 0. */
  readonly number: number;
  /** See `core/wire/records/snapshot-chunk.ts`. None at all: only asks how much of the snapshot has arrived. */
  readonly bytes: Uint8Array;
  /** Over the bytes of this chunk and of all before it; so that of the last one is over the whole snapshot. */
  readonly digest: number;
  readonly last: boolean;
  /** The values that the state in `bytes` keeps apart, in the order in which it names them; absent for none. */
  readonly values?: readonly CarriedValue[];
}

/** A value that comes with a chunk, and the entry that wrote it. */
export interface CarriedValue {
  readonly index: LogIndex;
  readonly bytes: Uint8Array;
}

/** How much of a snapshot has arrived. The whole of it is acknowledged as any entries are, when it is durable. */
export interface SnapshotAnswer {
  readonly type: 'SnapshotAnswer';
  readonly group: GroupId;
  readonly term: Term;
  readonly index: LogIndex;
  readonly snapshotTerm: Term;
  /** So many chunks, without gaps: the next one wanted has this number. */
  readonly chunks: number;
  /** Answers a chunk that only asked: what was sent before that one and is not counted here was lost. */
  readonly asked: boolean;
  /** The follower receives as many snapshots as it may: ask again later. */
  readonly busy: boolean;
}

/** All that one node says to another of its groups' heartbeats at a time; it proves nothing for a group not named in it. */
export interface Heartbeats {
  readonly type: 'Heartbeats';
  readonly items: readonly GroupHeartbeat[];
  /** Absent when the sender leads no quiescent group that concerns the receiver. */
  readonly beat: Beat | undefined;
  /** Absent from older versions. */
  readonly clock?: ClockReading;
}

export interface GroupHeartbeat {
  readonly group: GroupId;
  readonly message: Heartbeat;
}

/** For all the groups that the sender leads and that are quiescent at the receiver, in place of their heartbeats. */
export interface Beat {
  readonly covers: Tally;
  /** The groups are named one by one this time, among the heartbeats: the receiver must not be quiescent in any other. */
  readonly listed: boolean;
}

/** A set of groups with their terms, as far as two nodes must know it to compare theirs. */
export interface Tally {
  readonly count: number;
  /** The sum of their digests, of 32 bits: it does not depend on the order. */
  readonly sum: number;
}

export interface HeartbeatAnswers {
  readonly type: 'HeartbeatAnswers';
  readonly items: readonly GroupHeartbeatAnswer[];
  /** Whether the receiver of a `Beat` is quiescent in exactly the groups that it covers; absent when there was none. */
  readonly agrees: boolean | undefined;
  /** Absent from older versions. */
  readonly clock?: ClockReading;
}

export interface GroupHeartbeatAnswer {
  readonly group: GroupId;
  readonly message: HeartbeatAnswer;
}

/** A client's operation, handed on by the node that received it to the one that it believes leads the partition. */
export interface Forward {
  readonly type: 'Forward';
  readonly group: GroupId;
  readonly requestId: RequestId;
  /** See `Command.basis`. */
  readonly basis: LogIndex;
  readonly operation: Operation;
  /** The transaction on whose behalf it is asked, whose own locks are not in its way; absent for none. */
  readonly within?: TransactionId | undefined;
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
  /** The leader has more to do than it can take: whoever asks is told so at once, and decides when to come back. */
  readonly overloaded: boolean;
  /** This node cannot do it, though it may answer for the group: its leader can. Said within a node only. */
  readonly atLeader?: true;
  /** The keys are moving to another partition, or have moved. */
  readonly fence?: Fence;
}

export interface Fence {
  /** No write with the request's id and this `basis` was applied here, and none ever is. False while the keys are only frozen. */
  readonly isMoved: boolean;
  readonly basis: LogIndex;
  /** The partition's applied index, as a new basis. */
  readonly index: LogIndex;
}

/** Executed; `index` is the point of the partition's history that the outcome reflects. */
export interface Executed {
  readonly type: 'Executed';
  readonly outcome: Outcome;
  readonly index: LogIndex;
  readonly reason?: string;
}

/** Do you know of a newer roster than this one? Asked by a node to which no leader of the meta partition speaks any more. */
export interface RosterAsk {
  readonly type: 'RosterAsk';
  /** The sender hands over all that it leads, and is not to be given anything to lead. */
  readonly draining: boolean;
  readonly version: number;
}

/** A roster that is agreed: the sender has applied it, or heard it from one that has. */
export interface RosterNews {
  readonly type: 'RosterNews';
  readonly roster: Roster;
}

/** How are the groups that you lead? */
export interface SurveyAsk {
  readonly type: 'SurveyAsk';
  /** The asker's name for the request. */
  readonly survey: string;
  /** The asker's cluster has an upgrade, so the answer shall have the versions. */
  readonly asksVersions?: true;
}

export interface SurveyAnswer {
  readonly type: 'SurveyAnswer';
  readonly survey: string;
  readonly groups: readonly GroupReport[];
  /** The node takes no part in the cluster yet: it has lost its data, or waits for others. */
  readonly isMuted: boolean;
  /** In a cluster that began at the first version: whether the node has left it. Absent from the first release. */
  readonly upgrade?: UpgradePhase;
  /** Where they were asked for: the cluster version on its disk, and the newest that its program knows. Absent from both releases 0.1.0. */
  readonly clusterVersion?: number;
  readonly newestVersion?: number;
  /** The groups in which it waits for a copy of the state. Absent for none. */
  readonly damagedGroups?: readonly GroupId[];
}

/** An administrative command, handed on to the node that is believed to lead the group that it concerns. */
export interface AdminForward {
  readonly type: 'AdminForward';
  /** The sender's name for the request; a repetition carries the same. */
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

/** A message between members, at least one of which has another id than its node; and every message after an upgrade. */
export interface MemberMessage {
  readonly type: 'MemberMessage';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: NodeMessage;
  /** The sender's cluster began at the first version and has left it (`node/upgrade-mail.ts`). `recorded`: and its roster names a data folder of the receiver. */
  readonly upgrade?: 'finalized' | 'recorded';
  /** The sender has finalized an upgrade to this version, which is 3 or more. */
  readonly clusterVersion?: number;
}
