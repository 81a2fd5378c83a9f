/** The report that a real node serves to the page at `live.json`: its own view of the cluster. */

export interface LiveReport extends NodeView {
  readonly wavetank: 'live';
  readonly format: 2;
  readonly version: string;
  /** The node's wall clock. */
  readonly atMs: number;
  /** Tells the processes of a node apart. */
  readonly run: string;
  /** Orders the reports of one process. */
  readonly uptimeMs: number;
  /** The keys of recent requests from this node's own clients, the most frequent first. */
  readonly hotKeys: readonly HotKey[];
  /** Of the requests that were served. */
  readonly latencies: readonly Latency[];
  /** All other requests. */
  readonly failures: readonly FailureRate[];
  /** The last 100 events, oldest first. */
  readonly events: readonly LiveEvent[];
}

/** The part of a report that depends on what the node runs. */
export interface NodeView {
  readonly node: number;
  readonly system: LiveSystem;
  /** What `wavetank status` says about this node. */
  readonly notices: readonly Notice[];
  readonly members: readonly LiveMember[];
  /** The partitions of which this node has a replica. A replicated service has one, and a user's own machine none. */
  readonly partitions: readonly LivePartition[];
  readonly otherPartitions: readonly PartitionLeader[];
  readonly disk: { readonly freeBytes: number; readonly totalBytes: number; readonly isLow: boolean } | null;
}

export type LiveSystem =
  | {
      readonly type: 'store';
      /** Ranges, replicas and moves of the whole cluster, or why they are not known. */
      readonly placement: readonly LiveTable[] | string;
      readonly entityTypes: readonly string[];
      /** The entity types that are workflows. */
      readonly workflowTypes: readonly string[];
    }
  | { readonly type: 'replicated'; readonly name: string; readonly reads: readonly string[] }
  | { readonly type: 'machine'; readonly name: string; readonly isLeader: boolean };

export interface Notice {
  readonly type: 'not ready' | 'warning' | 'clock' | 'upgrade';
  readonly text: string;
}

export interface LiveMember {
  readonly node: number;
  readonly address: string;
  /** Such as `voter` or `learner`. The nodes of a user's own machine have none. */
  readonly status?: string;
  /** The name of its role in the user's definition. */
  readonly kind?: string | undefined;
  /** The number of data partitions of the store that it leads; null if this node cannot tell. */
  readonly leads?: number | null;
  /** Whether this node has a link to it that answers, or a detour. */
  readonly isReachable: boolean;
  readonly isAvoided: boolean;
}

export interface PartitionLeader {
  readonly partition: number;
  /** Null if it has none; absent if this node cannot tell. */
  readonly leader?: number | null;
  /** The nodes that have a replica. */
  readonly replicas: readonly number[];
}

export interface LivePartition extends PartitionLeader {
  readonly leader: number | null;
  readonly role: string;
  readonly term: number;
  readonly lastIndex: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly keys: number;
  /** Empty unless this node leads. `lag` counts entries, and is null until the follower has confirmed one to this leader. */
  readonly followers: readonly { readonly node: number; readonly lag: number | null }[];
}

export interface LiveTable {
  readonly title: string;
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** The number of rows that were left out at the end. */
  readonly omitted: number;
}

export interface HotKey {
  readonly key: string;
  readonly perSecond: number;
}

export interface Latency {
  readonly operation: string;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export interface FailureRate {
  readonly operation: string;
  /** The code of the answer, such as `mustRetry`. */
  readonly code: string;
  readonly perSecond: number;
}

export interface LiveEvent {
  /** Counts from 1 with every start of the node. */
  readonly id: number;
  readonly atMs: number;
  readonly level: string;
  readonly text: string;
}
