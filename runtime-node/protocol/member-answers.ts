/** What a node answers to requests about the members of its cluster. */

/** What `/v1/cluster/change` and `/v1/cluster/transfer` answer. */
export interface ChangeAnswer {
  readonly outcome: string;
  readonly refusal: string | null;
  readonly reason: string;
  readonly membershipVersion: number;
  /** A repetition may help, and does no harm. */
  readonly retryable: boolean;
}

/** What `/v1/cluster/members` answers. */
export interface MembersAnswer extends ChangeAnswer {
  readonly members: readonly MemberAnswer[];
  /** Raft groups, the meta partition with the roster among them. */
  readonly groups: number;
  /** Groups that nobody is known to lead. */
  readonly leaderless: readonly number[];
  /** Groups that are not yet where the roster wants them. */
  readonly unsettled: readonly number[];
}

/** One member of the cluster. */
export interface MemberAnswer {
  readonly nodeId: number;
  readonly endpoint: string;
  readonly role: 'Voter' | 'Learner';
  readonly priority: number;
  readonly joinedVersion: number;
  /** The id of the data folder that speaks for the member; null while none does, or nobody has recorded it. */
  readonly storage: string | null;
  readonly alive: boolean;
  /** Since a leader heard of it; null when none says. */
  readonly heardMsAgo: number | null;
  readonly leads: number;
  readonly votesIn: number;
  readonly learnsIn: number;
  /** The most entries that it is behind in any group, and in which; null when nobody knows. */
  readonly lag: number | null;
  readonly lagPartition: number | null;
}

/** What `/v1/cluster/may-stop` answers. */
export interface MayStopAnswer {
  /** Whether every partition keeps its quorum without this node. */
  readonly mayStop: boolean;
  readonly reason: string;
}
