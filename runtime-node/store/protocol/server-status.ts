/** A node's status, as served under `/v1/status`; `wavetank status` reads it. */

import type { IdentityStatus } from '../../../core/actors/identity/status.js';
import type { ClockStatus } from '../../../core/clock/cluster-time.js';
import type { GroupStatus } from '../../../core/node/status.js';
import type { MemberStatus } from '../../adapter/support/member-answers.js';

/** A node's status, as in `wavetank status`. */
export interface ServerStatus {
  readonly node: number;
  readonly pid: number;
  readonly uptimeMs: number;
  readonly cluster: string;
  readonly version: string;
  readonly dataFolder: string;
  readonly clientAddress: string;
  readonly peerAddress: string;
  /** The number of threads that may have partitions. */
  readonly threads?: number;
  readonly voters: readonly number[];
  /** All members as this node knows them, and the version of that list. Absent while the node starts. */
  readonly members?: readonly MemberStatus[];
  readonly membershipVersion?: number;
  /** Which cluster the data folder belongs to, and what the node waits for; absent from nodes that do not check it. */
  readonly identity?: IdentityStatus;
  /** The groups of which the node has a replica. */
  readonly groups: readonly GroupStatus[];
  /** Absent while the node starts. */
  readonly clock?: ClockStatus;
  /** The cluster version, which decides the formats in use. Absent while the node starts. */
  readonly clusterVersion?: number;
  /** The version of the node's partition map; 0 if the cluster uses neither key ranges nor replica placement. */
  readonly mapVersion?: number;
  /** Why the node takes no requests now; absent when it does. */
  readonly notReady?: string;
  /** Warnings about open ports, expiring certificates, refused files, and code that the node lacks; absent if there are none. */
  readonly warnings?: readonly string[];
}

/** `/v1/cluster/health`, as Kahuna has it. */
export interface HealthStatus {
  readonly ready: boolean;
  readonly initialized: boolean;
  readonly localRole: LocalRole;
  readonly hostedPartitions: number;
  /** Why the disk counts as stalled; absent while it does not. */
  readonly storageFault?: string;
}

export type LocalRole = 'Voter' | 'Learner' | 'Leaving' | 'NotMember';
