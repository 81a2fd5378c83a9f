/**
 * What operators ask of a cluster, and what they are told: requests of a node beside those for keys. They may be made
 * to any node; all may be repeated, since a wish that is fulfilled already is a success that changes nothing.
 */

import type { CpuLoad } from '../placement/gathering.js';
import type { GroupId, LogIndex, NodeId, Term } from '../machine/units.js';
import type { ClientAnswer, ClientCall } from '../operations/command.js';
import type { TransactionAnswer, TransactionRequest } from '../transactions/calls.js';
import type { UpgradePhase } from '../versions/cluster-version.js';
import type { Member, Roster } from '../placement/roster.js';
import type { RangeAnswer, RangeRequest } from './range-admin.js';
import type { PlacementCommand, PlacementReport } from './placement-admin.js';

/** What a client hands to a node. */
export type NodeRequest = ClientCall | AdminRequest | TransactionRequest | RangeRequest | DirectCall;
/** An answer of the store's node to a client or an operator. */
export type NodeAnswer = ClientAnswer | AdminAnswer | TransactionAnswer | RangeAnswer;

/** A client's request that the host gives to a worker thread (`node/threads/direct.ts`). @opaque */
export interface DirectCall {
  readonly direct: ClientCall;
  /** `routeOperation` of it, by the present partition map or an earlier one. */
  readonly group: GroupId;
}

/** Of the answers to transactions and scripts; plain operations and orders have others. */
export function isTransactionAnswer(answer: NodeAnswer): answer is TransactionAnswer {
  return 'family' in answer && (answer.family === 'session' || answer.family === 'script');
}

/** Of the answers to plain operations. */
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

/** Only the node's own host asks these. They are no part of `NodeRequest`, over which users may switch. */
export interface HostRequest {
  readonly admin: ReportCpu | ReportSpareCpu | ReportDamage | Compact;
}

/** The only way to send one. Whoever reads the requests of a node widens them to `NodeRequest | HostRequest`. */
export function hostRequest(admin: HostRequest['admin']): NodeRequest {
  return { admin } as unknown as NodeRequest;
}

/** The host begins a step of `node/compaction.ts`; answered with `Done` at once. */
export interface Compact {
  readonly type: 'Compact';
  readonly step: 'retention' | 'checkpoints';
}

/** The host tells which stored records it cannot read (`node/damage-report.ts`); answered with `Done` at once. */
export interface ReportDamage {
  readonly type: 'ReportDamage';
  readonly keys: readonly string[];
}

/** The host tells how much room the disk has; answered with `Done`. */
export interface ReportSpace {
  readonly type: 'ReportSpace';
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** The host tells how busy the processor is; answered with `Done`. */
export interface ReportCpu {
  readonly type: 'ReportCpu';
  readonly cpu: CpuLoad;
}

/** The host tells whether the node's threads have time to spare, whenever that changes; answered with `Done`. */
export interface ReportSpareCpu {
  readonly type: 'ReportSpareCpu';
  readonly hasSpareCpu: boolean;
}

/** @opaque */
export type AdminCommand =
  ListMembers | ChangeMembers | TransferLeadership | HandOver | FinalizeUpgrade | PlacementCommand;

/** Who belongs to the cluster, and how they are. */
export interface ListMembers {
  readonly type: 'ListMembers';
}

/** All of it in one step: either the roster says all of it afterwards, or none. */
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

/** Leadership of a group to this node; 0: to whoever is best placed. */
export interface TransferLeadership {
  readonly type: 'TransferLeadership';
  readonly group: GroupId;
  readonly target: NodeId;
}

/** The node that is asked hands over all that it leads, and leads nothing more that others can: before it is stopped. */
export interface HandOver {
  readonly type: 'HandOver';
}

/** A cluster that the previous release created begins to use the current formats. This cannot be undone. */
export interface FinalizeUpgrade {
  readonly type: 'FinalizeUpgrade';
}

export type AdminOutcome =
  | 'Done'
  /** It was so already. */
  | 'Unchanged'
  /** Understood, and not done; `refusal` says why. */
  | 'Refused'
  /** Not done, because something does not answer: try again later. */
  | 'Unavailable'
  /** It may have been done, or may still be: ask again, which is harmless. */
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
  // Another node does.
  'DrainInProgress',
] as const;
export type AdminRefusal = (typeof ADMIN_REFUSALS)[number];

/** @opaque */
export interface AdminAnswer {
  readonly outcome: AdminOutcome;
  readonly refusal?: AdminRefusal;
  /** For people: what was done, or why not, and what to do. */
  readonly reason: string;
  /** Of the roster that the answer speaks of. */
  readonly version: number;
  /** The answer to `ListMembers`. */
  readonly report?: MembersReport;
  /** The answer to `ReportPlacement`. */
  readonly placement?: PlacementReport;
  /** Of the partition's record, in the answers to `SetReplicationFactor` and `MoveReplica`. */
  readonly generation?: number;
}

export interface MembersReport {
  readonly roster: Roster;
  readonly members: readonly MemberReport[];
  /** All groups of the cluster, the meta partition included. */
  readonly groups: number;
  /** Groups that nobody is known to lead. */
  readonly leaderless: readonly GroupId[];
  /** Groups whose configuration is not yet what the roster wants. */
  readonly unsettled: readonly GroupId[];
  /** Why the node that was asked must not stop now; absent if it may. */
  readonly whyNeeded?: string;
  /** Of the node that was asked; absent in a cluster that began at the current version. */
  readonly upgrade?: UpgradePhase;
  readonly clusterVersion?: number;
}

/** A member runs an earlier release, or the current code before or after the upgrade is finalized. */
export type MemberUpgrade = 'previous release' | UpgradePhase;

export interface MemberReport extends Member {
  /** Whether it answered just now. */
  readonly alive: boolean;
  /** How long ago any leader heard from it; undefined when none says. */
  readonly heardMsAgo: number | undefined;
  /** Groups that it leads. */
  readonly leads: number;
  /** In how many groups it votes, and in how many it learns. */
  readonly votesIn: number;
  readonly learnsIn: number;
  /** The most entries that it is behind in any group; undefined when nobody knows. */
  readonly lag: number | undefined;
  readonly lagGroup: GroupId | undefined;
  /** Absent where it did not answer, and in a cluster that began at the current version. */
  readonly upgrade?: MemberUpgrade;
  /** With `upgrade`: the cluster version that it uses, and the newest that its program knows. */
  readonly clusterVersion?: number;
  readonly newestVersion?: number;
}

/** What a leader says of its group. */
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
