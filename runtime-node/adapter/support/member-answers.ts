/** A node's answers to requests about the members of its cluster. */

/** The answer of `/v1/cluster/change` and `/v1/cluster/transfer`. */
export interface ChangeAnswer {
  readonly outcome: string;
  readonly refusal: string | null;
  readonly reason: string;
  readonly membershipVersion: number;
  /** Whether a retry may succeed. A retry is always safe then. */
  readonly retryable: boolean;
}

/** The answer of `/v1/cluster/members`. */
export interface MembersAnswer extends ChangeAnswer {
  readonly members: readonly MemberAnswer[];
  /** The number of Raft groups, including the meta partition. */
  readonly groups: number;
  /** The groups without a known leader. */
  readonly leaderless: readonly number[];
  /** The groups whose members do not match the roster yet. */
  readonly unsettled: readonly number[];
}

/** One member of the cluster. */
export interface MemberAnswer {
  readonly nodeId: number;
  readonly endpoint: string;
  readonly role: 'Voter' | 'Learner';
  /** Set if the member was removed or replaced, and is listed because it still votes. */
  readonly leaving?: true;
  readonly priority: number;
  readonly joinedVersion: number;
  /** The id of the member's data folder; null while it has none, or none is recorded. */
  readonly storage: string | null;
  readonly alive: boolean;
  /** The time since a leader last heard from the member; null if no leader reports it. */
  readonly heardMsAgo: number | null;
  readonly leads: number;
  readonly votesIn: number;
  readonly learnsIn: number;
  /** The member's largest lag in any group, in entries, and that group; null if unknown. */
  readonly lag: number | null;
  readonly lagPartition: number | null;
}

/** A member as one node sees it, without asking the others. */
export interface MemberStatus {
  readonly node: number;
  /** Where it listens for the other nodes; empty if that is not known. */
  readonly address: string;
  /** A member that is `leaving` was removed or replaced, and still votes. */
  readonly role: 'voter' | 'learner' | 'leaving';
  /** Whether a node with a folder of this cluster answers under its id. */
  readonly isConnected: boolean;
}

/** The answer of `/v1/cluster/upgrade`. */
export interface UpgradeReport {
  /** The cluster version of the answering node; null if it does not know yet. */
  readonly clusterVersion: number | null;
  /** The highest cluster version that the answering node's program knows. */
  readonly newestVersion: number;
  readonly members: readonly MemberVersion[];
}

/** Both versions are null for a member that does not answer. */
export interface MemberVersion {
  readonly nodeId: number;
  readonly endpoint: string;
  /** The highest cluster version that the answering node's program supports. */
  readonly newestVersion: number | null;
  /** The cluster version that the member uses. */
  readonly clusterVersion: number | null;
}

/** The answer of `/v1/cluster/may-stop`. */
export interface MayStopAnswer {
  /** Whether every partition keeps its quorum without this node. */
  readonly mayStop: boolean;
  readonly reason: string;
}

/** The HTTP status of each `outcome`. */
export const OUTCOME_STATUSES = {
  Done: 200,
  Unchanged: 200,
  Refused: 409,
  Unavailable: 503,
  Unknown: 504,
} as const;
