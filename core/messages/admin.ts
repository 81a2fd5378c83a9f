/**
 * Administrative requests of operators, and their answers. Any node accepts them. All may be repeated: a request for something
 * that is already true succeeds and changes nothing.
 */

import type { CpuLoad } from '../placement/gathering.js';
import type { GroupId, LogIndex, NodeId, Term } from '../machine/units.js';
import type { ClientAnswer, ClientCall } from '../operations/command.js';
import type { TransactionAnswer, TransactionRequest } from '../transactions/calls.js';
import type { UpgradePhase } from '../versions/cluster-version.js';
import type { Member, Roster } from '../placement/roster.js';
import type { RangeAnswer, RangeRequest } from './range-admin.js';
import type { PlacementCommand, PlacementReport } from './placement-admin.js';

/** A request to the store's node, from a client or an operator. */
export type NodeRequest = ClientCall | AdminRequest | TransactionRequest | RangeRequest | DirectCall;
/** An answer of the store's node to a client or an operator. */
export type NodeAnswer = ClientAnswer | AdminAnswer | TransactionAnswer | RangeAnswer;

/** A client's request that the host gives to a worker thread (`node/threads/direct.ts`). @opaque */
export interface DirectCall {
  readonly direct: ClientCall;
  /** The result of `routeOperation`, by the current partition map or an earlier one. */
  readonly group: GroupId;
}

/** Whether this answers a transaction or a script, and not a plain operation or an administrative request. */
export function isTransactionAnswer(answer: NodeAnswer): answer is TransactionAnswer {
  return 'family' in answer && (answer.family === 'session' || answer.family === 'script');
}

/** Whether this answers a plain operation. */
export function isClientAnswer(answer: NodeAnswer): answer is ClientAnswer {
  return !isTransactionAnswer(answer) && !isAdminAnswer(answer) && !isRangeAnswer(answer);
}

export function isRangeAnswer(answer: NodeAnswer): answer is RangeAnswer {
  return 'family' in answer && answer.family === 'ranges';
}

export function isAdminAnswer(answer: NodeAnswer): answer is AdminAnswer {
  return 'outcome' in answer && !isTransactionAnswer(answer);
}

/** @opaque */
export interface AdminRequest {
  readonly admin: AdminCommand | ReportSpace;
}

/**
 * Requests that only the node's own host makes. They are not part of `NodeRequest`, because users may switch over that type
 * exhaustively.
 */
export interface HostRequest {
  readonly admin:
    | ReportCpu
    | ReportSpareCpu
    | ReportOverload
    | ReportDamage
    | ReportDatabase
    | ReportHeap
    | ReportBusy
    | ReportProcess
    | Compact;
}

/** The only way to send a `HostRequest`. Code that reads the requests of a node widens them to `NodeRequest | HostRequest`. */
export function hostRequest(admin: HostRequest['admin']): NodeRequest {
  return { admin } as unknown as NodeRequest;
}

/**
 * The host starts a step of a compaction (`node/compaction.ts`): applying retention, or taking checkpoints. Answered with `Done`
 * at once.
 */
export interface Compact {
  readonly type: 'Compact';
  readonly step: 'retention' | 'checkpoints';
}

/** The host reports which stored records it cannot read (`node/damage-report.ts`); answered with `Done` at once. */
export interface ReportDamage {
  readonly type: 'ReportDamage';
  readonly keys: readonly string[];
}

/** The host reports whether its database has damage by which the next start loses all state; answered with `Done`. */
export interface ReportDatabase {
  readonly type: 'ReportDatabase';
  readonly isDamaged: boolean;
}

/** The host reports each second that the heap is full, and once that it no longer is; answered with `Done`. */
export interface ReportHeap {
  readonly type: 'ReportHeap';
  readonly isFull: boolean;
}

/** The host reports the free space of the disk; answered with `Done`. */
export interface ReportSpace {
  readonly type: 'ReportSpace';
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** The host reports the load of the processor; answered with `Done`. */
export interface ReportCpu {
  readonly type: 'ReportCpu';
  readonly cpu: CpuLoad;
}

/** The host reports whether the node's main thread has no idle time, whenever that changes; answered with `Done`. @opaque */
export interface ReportOverload {
  readonly type: 'ReportOverload';
  readonly isOverloaded: boolean;
}

/** The host reports whether the node's threads have time to spare, whenever that changes; answered with `Done`. */
export interface ReportSpareCpu {
  readonly type: 'ReportSpareCpu';
  readonly hasSpareCpu: boolean;
}

/**
 * The host reports that a node runs a slow call of the user's code, and may be silent for this long. It may be this node, after such a
 * call. Answered with `Done`.
 */
export interface ReportBusy {
  readonly type: 'ReportBusy';
  readonly node: number;
  readonly forMs: number;
}

/** The host reports that a connection now reaches another process under this node id; answered with `Done`. */
export interface ReportProcess {
  readonly type: 'ReportProcess';
  readonly node: NodeId;
}

/** @opaque */
export type AdminCommand =
  ListMembers | ChangeMembers | TransferLeadership | HandOver | FinalizeUpgrade | PlacementCommand;

/** Lists the members of the cluster and their status. */
export interface ListMembers {
  readonly type: 'ListMembers';
}

/** Changes the members atomically: the roster gets all of the changes, or none. */
export interface ChangeMembers {
  readonly type: 'ChangeMembers';
  readonly add: readonly NewMember[];
  /** Learners that are to vote. */
  readonly promote: readonly NodeId[];
  readonly remove: readonly NodeId[];
  readonly priorities: readonly NodePriority[];
}

export interface NewMember {
  readonly node: NodeId;
  readonly address: string;
  /** A voter begins as a learner too, and votes as soon as it is caught up. */
  readonly role: Member['role'];
}

export interface NodePriority {
  readonly node: NodeId;
  readonly priority: number;
}

/** Transfers the leadership of a group to the node `target`, or to the best candidate if `target` is 0. */
export interface TransferLeadership {
  readonly type: 'TransferLeadership';
  readonly group: GroupId;
  readonly target: NodeId;
}

/** Prepares the receiving node for a stop: it hands over all its leaderships, and avoids new ones where another node can lead. */
export interface HandOver {
  readonly type: 'HandOver';
}

/** A cluster that the previous release created begins to use the current formats. This cannot be undone. */
export interface FinalizeUpgrade {
  readonly type: 'FinalizeUpgrade';
}

export type AdminOutcome =
  | 'Done'
  /** The requested state already held. */
  | 'Unchanged'
  /** The request is valid but was refused; `refusal` says why. */
  | 'Refused'
  /** Nothing was done, for example because a node does not answer or is overloaded. Try again later. */
  | 'Unavailable'
  /** The request may have taken effect, or may still do so. It is safe to repeat it. */
  | 'Unknown';

export const ADMIN_OUTCOMES = ['Done', 'Unchanged', 'Refused', 'Unavailable', 'Unknown'] as const;

export const ADMIN_REFUSALS = [
  'InvalidInput',
  'FixedMembership',
  'UnknownNode',
  'AlreadyMember',
  'AddressTaken',
  'LastVoter',
  'WouldLoseQuorum',
  'ChangeInProgress',
  'NotCaughtUp',
  'NotAVoter',
  'UnknownGroup',
  'NotUpgraded',
  // The node that is to be removed hands over its replicas first: ask again.
  'Draining',
  // Another node is handing over its replicas.
  'DrainInProgress',
  // The flags of the members in `nodes` could create a second cluster beside the larger one.
  'CouldFoundAgain',
] as const;
export type AdminRefusal = (typeof ADMIN_REFUSALS)[number];

/** @opaque */
export interface AdminAnswer {
  readonly outcome: AdminOutcome;
  readonly refusal?: AdminRefusal;
  /** Text for people: what was done, or why not, and what to do. */
  readonly reason: string;
  /** The version of the roster that the answer refers to. */
  readonly version: number;
  /** With `CouldFoundAgain`: the nodes to restart with other flags. */
  readonly nodes?: readonly NodeId[];
  /** The answer to `ListMembers`. */
  readonly report?: MembersReport;
  /** The answer to `ReportPlacement`. */
  readonly placement?: PlacementReport;
  /** The generation of the partition's record, in the answers to `SetReplicationFactor` and `MoveReplica`. */
  readonly generation?: number;
}

export interface MembersReport {
  readonly roster: Roster;
  readonly members: readonly MemberReport[];
  /** All groups of the cluster, the meta partition included. */
  readonly groups: number;
  /** The groups without a known leader. */
  readonly leaderless: readonly GroupId[];
  /** Groups whose configuration is not yet what the roster wants. */
  readonly unsettled: readonly GroupId[];
  /** Why the node that was asked must not stop now; absent if it may. */
  readonly whyNeeded?: string;
  /** The upgrade phase of the node that was asked; absent in a cluster that began at the current version. */
  readonly upgrade?: UpgradePhase;
  readonly clusterVersion?: number;
}

/** A member runs an earlier release, or the current code before or after the upgrade is finalized. */
export type MemberUpgrade = 'previous release' | UpgradePhase;

export interface MemberReport extends Member {
  /** Set if the roster no longer has the member, but it still votes. */
  readonly isLeaving?: true;
  /** Whether the member has answered the survey for this report. */
  readonly alive: boolean;
  /** The time since any leader last heard from the member; undefined if no leader reports it. */
  readonly heardMsAgo: number | undefined;
  /** The number of groups that the member leads. */
  readonly leads: number;
  /** The numbers of groups in which the member is a voter, and a learner. */
  readonly votesIn: number;
  readonly learnsIn: number;
  /** The member's largest lag in any group, in entries; undefined if unknown. */
  readonly lag: number | undefined;
  readonly lagGroup: GroupId | undefined;
  /** The member's upgrade state. Absent if the member did not answer, and in a cluster that began at the current version. */
  readonly upgrade?: MemberUpgrade;
  /** Set together with `upgrade`: the cluster version that the member uses, and the newest version that its program supports. */
  readonly clusterVersion?: number;
  readonly newestVersion?: number;
}

/** A leader's report on its group. */
export interface GroupReport {
  readonly group: GroupId;
  readonly term: Term;
  readonly voters: readonly NodeId[];
  readonly outgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
  /** The configuration is committed, and the leader has committed in its term. */
  readonly committed: boolean;
  readonly lastIndex: LogIndex;
  readonly peers: readonly PeerReport[];
}

export interface PeerReport {
  readonly node: NodeId;
  readonly match: LogIndex;
  readonly heardMsAgo: number;
}
