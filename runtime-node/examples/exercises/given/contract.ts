/** The contract between a Raft and the service that it replicates. The exercises on compaction, the key/value service and shards share it. */

import type { Actor } from 'wavetank';

/** A deterministic state machine. Raft does not look into its data, requests or answers. */
export interface Service<Data = unknown, Request = unknown, Answer = unknown> {
  readonly initial: Data;
  /** Returns the next data and the answer. It does not change its arguments, so a snapshot needs no copy. */
  apply(data: Data, request: Request): readonly [Data, Answer];
}

/** The answer of a node that does not lead. The request is in no log. */
export type Refusal = { readonly type: 'NotLeader'; readonly leader: number } | { readonly type: 'NoLeader' };

export interface Entry {
  readonly term: number;
  /** Absent in an empty entry, which the service does not see. */
  readonly request?: unknown;
}

/** The data after the entries up to `index`, and the term of the entry at `index`. The first one has the index 0 and the term 0. */
export interface Snapshot<Data = unknown> {
  readonly index: number;
  readonly term: number;
  readonly data: Data;
}

/** What the checks and a server see of a Raft node. */
export interface Status<Data = unknown> {
  readonly term: number;
  readonly isLeader: boolean;
  /** The node that has this node's vote in its term; null or 0 for none. */
  readonly votedFor: number | null;
  readonly snapshot: Snapshot<Data>;
  /** The entries after the snapshot. The first has the index `snapshot.index + 1`. */
  readonly log: readonly Entry[];
  /** The index of the last entry that the node knows to be committed. */
  readonly commit: number;
  /** The data after the entries up to `commit`. */
  readonly data: Data;
}

/** The exports of a Raft. */
export interface RaftModule {
  /** Makes the actor, which gets the name `raft`. Its log may keep at most `limit` committed entries. */
  raft(service: Service, limit: number): Actor<object, { readonly to: string }, unknown, unknown, string>;
  status(state: unknown): Status;
}
