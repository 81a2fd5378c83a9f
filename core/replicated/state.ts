/**
 * The state of one node of a replicated state machine, its messages, and the mutable copy on which a step works. After each step:
 *
 * - `replica` is the result of the entries up to `applied`, which is Raft's commit index, and `digest` is that of its contents.
 * - `durableWrite <= lastWrite`. A message waits in `unsent` until the write that it rests on is durable, so that no vote or
 *   acknowledgement outlives a crash that undoes it.
 * - At most one of `writing` and `receiving` is set, because a complete snapshot removes the parts of all earlier generations.
 * - `lead` and `proposed` are empty unless the node leads.
 */

import type { Fifo } from '../collections/fifo.js';
import type { OrderedMap } from '../collections/ordered-map.js';
import type { Health, Probe } from '../health/state.js';
import type { Clocks, HostEffect } from '../machine/machine.js';
import type { LogIndex, MonotonicMs, NodeId, Term } from '../machine/units.js';
import type { RaftMessage, Snapshot } from '../raft/messages.js';
import type { Pause } from '../raft/pause.js';
import type { RaftOptions, RaftState } from '../raft/state.js';
import type { RaftTurn } from '../raft/turn.js';
import type { Heap, HostFacts } from './host-facts.js';
import type { InternalLimits } from './internal-limits.js';
import type { Lead, OpenRead } from './lead.js';
import type { Mark, Marks } from './marks.js';
import type { Cursor, Part } from './parts.js';
import type { Patch } from './patch.js';
import type { Answer, Asker } from './protocol.js';
import type { Change, SnapshotPlace, Stored } from './records.js';
import type { Applier, Replica } from './replica.js';
import type { RosterMember } from './roster.js';
import type { Limiter } from './time-limits.js';

export interface Tuning extends RaftOptions, Partial<InternalLimits> {
  /** A snapshot begins when the log since the last one has this size, and half the size of the state. */
  readonly snapshotAfterBytes: number;
  readonly keepEntries: number;
  readonly partBytes: number;
  /** As the store's setting, with its default. */
  readonly healthyAfterMs?: number;
  readonly maxSessionBytes: number;
  /** The operator lets the node start and lead although its state is not the one that clients have seen. */
  readonly acceptsOtherState: boolean;
}

export type Body =
  | Exclude<RaftMessage<never>, { type: 'InstallSnapshot' }>
  /** Asks a node for its member id and its cluster, which the envelope of `Identity` has. */
  | { readonly type: 'Identify' }
  | { readonly type: 'Identity' }
  | { readonly type: 'OfferSnapshot'; readonly term: Term; readonly place: SnapshotPlace }
  | { readonly type: 'WantPart'; readonly term: Term; readonly index: LogIndex; readonly cursor: Cursor }
  | {
      readonly type: 'Part';
      readonly term: Term;
      readonly index: LogIndex;
      readonly number: number;
      readonly part: Part;
      readonly next: Cursor | null;
    }
  | { readonly type: 'Probe'; readonly probe: Probe }
  | { readonly type: 'Forward'; readonly asker: Asker; readonly request: string }
  | { readonly type: 'Answer'; readonly asker: Asker; readonly answer: string };

export interface Message {
  readonly cluster: number;
  /** Member ids. `to` is a plain node id if the sender knows no more. */
  readonly from: NodeId;
  readonly to: NodeId;
  /** The newest version of the sender's code, and its wall clock. */
  readonly version: number;
  readonly wall: number;
  /** The sender's applied index, and the digest of its state there. */
  readonly applied: number;
  readonly digest: number;
  /** Of the sender. */
  readonly heap: Heap;
  /** Of the sender's `HostFacts`, from cluster version 9 on. */
  readonly diskFullAtBytes?: number;
  /** How many founders the sender's flags name; absent for none. From cluster version 10 on. */
  readonly founders?: number;
  /** The leader may be silent for this long (`long-turns.ts`). */
  readonly busyMs?: number;
  /** The sender's mark comes first. */
  readonly marks: readonly Mark[];
  /** The receiver is a third node, which passes the message on (`health/detours.ts`). */
  readonly isToPassOn?: true;
  readonly body: Body;
}

/** The last message of another node. */
export interface Heard extends Omit<Message, 'body' | 'applied' | 'digest' | 'marks' | 'isToPassOn'> {
  readonly at: MonotonicMs;
}

export interface Writing {
  readonly index: number;
  readonly replica: Replica;
  readonly generation: number;
  readonly firstRecord: number;
  readonly cursor: Cursor;
  /** The write that has the last part so far. */
  readonly write: number;
}

export interface Receiving {
  readonly term: Term;
  readonly place: SnapshotPlace;
  readonly replica: Replica | undefined;
  readonly generation: number;
  readonly cursor: Cursor;
  readonly askedAt: number;
  readonly patienceMs: number;
}

/** A follower keeps getting the snapshot with which it began, even if the leader has a newer one. */
export interface Sending {
  readonly to: NodeId;
  readonly term: Term;
  readonly snapshot: Snapshot<Replica>;
  readonly askedAt: number;
}

export interface ReplicatedState {
  /** These two are in the state, so that a recording replays without the node's flags. */
  readonly tuning: Tuning;
  readonly founders: readonly RosterMember[];
  readonly host: HostFacts;
  readonly run: string;
  readonly startedAt: MonotonicMs;
  /** The member id of the cluster's creator; 0 until the folder belongs to a cluster. */
  readonly cluster: number;
  /** Set if a node with a cluster was heard in this run, while this folder had none. */
  readonly hasMetCluster?: true;
  readonly marks: Marks;
  /** By node. Once this folder belongs to a cluster, it has no node of another one. */
  readonly heard: Readonly<Record<number, Heard>>;
  /** The nodes whose last message came from another cluster. They are only asked for their identity. */
  readonly strangers?: readonly number[] | undefined;
  /** Absent until the first round of probes, and on a node without peers. */
  readonly health?: Health | undefined;
  readonly raft: RaftState<Replica>;
  /** Undefined until the first snapshot arrives. */
  readonly replica: Replica | undefined;
  readonly applied: number;
  /** Of the contents. A recording compares the top fields after each turn. */
  readonly digest: number;

  /** The changes of the roster that wait for their commit. */
  readonly proposed: Fifo<{ readonly index: number; readonly term: Term; readonly asker: Asker }>;
  readonly reads: OrderedMap<{ readonly asker: Asker; readonly request: string }>;
  readonly lastRead: number;
  /** By token: when the request went to the leader. A watch adds its wait. */
  readonly forwarded: OrderedMap<number>;
  /** Only on a leader. */
  readonly lead?: Lead | undefined;
  /** The changes that a migration gave on this node, with those of the timers and calls, or why it failed. It outlasts the term, because a long `migrate` costs the leadership. */
  readonly migrated?:
    { readonly number: number; readonly version: number; readonly result: Patch | string } | undefined;

  /** The size of the entries that were applied since the last snapshot began. */
  readonly logBytes: number;
  readonly writing: Writing | undefined;
  readonly receiving: Receiving | undefined;
  readonly sending: readonly Sending[];
  /** The applied index on the disk. */
  readonly storedApplied: number;
  readonly nextRecord: number;
  readonly nextGeneration: number;

  readonly lastWrite: number;
  readonly durableWrite: number;
  /** No message leaves before the ids in its envelope are durable. */
  readonly selfWrite: number;
  readonly unsent: readonly Unsent[];
  readonly timerAt: MonotonicMs | undefined;
  readonly pause: Pause | undefined;
}

export interface Unsent {
  readonly to: NodeId;
  readonly body: Body;
  readonly after: number;
}

export type Effect = HostEffect<Message, Answer, Stored>;

/** One step in progress. Raft's state is in `group`. */
export interface Work extends Applier {
  readonly state: { -readonly [Field in keyof Omit<ReplicatedState, 'raft'>]: ReplicatedState[Field] };
  group: RaftTurn<Replica>;
  readonly now: Clocks;
  readonly changes: Change[];
  readonly outgoing: Unsent[];
  readonly effects: Effect[];
  /** The reads of this turn that need no leader. */
  readonly staleReads: OpenRead[];
  /** The size of the long answers that reads have got in this turn (`read-answers.ts`). */
  answeredBytes: number;
  readonly limiter: Limiter;
  /** The service's clock runs this much faster than the node's. */
  readonly timeScale: number;
  /** For the simulator: the times that reads have used. */
  readonly readTimes: number[];
}

/** @param after the write that must be durable first. */
export function post(work: Work, to: number, body: Body, after: number = 0): void {
  work.outgoing.push({ to: to as NodeId, body, after });
}
