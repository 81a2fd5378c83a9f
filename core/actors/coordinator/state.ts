/** The state of the coordinator: the sessions of a node's clients, and its one-round commits. It is in memory only, and absent until the first of them. */

import { ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import { emptyFifo, type Fifo } from '../../collections/fifo.js';
import { EMPTY_LIST } from '../../collections/list.js';
import { emptyOrderedMap, type OrderedMap } from '../../collections/ordered-map.js';
import { emptyRadixArray, type RadixArray } from '../../collections/radix-array.js';
import type { MonotonicMs, NodeId } from '../../machine/units.js';
import type { CallSite } from '../../messages/call-site.js';
import type { TransactionId } from '../../operations/transaction-command.js';
import type { StartTransaction, TransactionPriority } from '../../transactions/calls.js';
import type { Verdict } from '../../transactions/commit-state.js';
import type { OneRoundCommit, Ready } from '../../transactions/one-round/state.js';
import type { SessionCall, SessionState } from '../../transactions/session-state.js';
import { NO_ADMISSIONS, type Admissions } from '../admission.js';
import { NOTHING_TO_FINISH, type Finishing } from '../finishing.js';
import type { Gathering } from '../gathering.js';
import type { Holdings } from '../holdings.js';

export interface Coordinator extends Admissions<WaitingStart>, Finishing, Gathering<Committer> {
  /** The sessions that this node started and that are not over, by number. */
  sessions: RadixArray<SessionState>;
  sessionCount: number;
  /** The newest timestamp that this node has used as a transaction id since it started. */
  lastName: Timestamp;
  /** The session numbers, by transaction id. */
  numbers: OrderedMap<number>;
  /** The admission slots that sessions hold, by session number. */
  admitted: RadixArray<Admitted>;
  /** The callers that wait for answers of sessions. */
  callers: RadixArray<CallerPlace>;
  /** The outcomes of sessions that have ended, by transaction id. */
  retained: OrderedMap<Retained>;
  /** The transaction ids in `retained`, oldest first. */
  retainedOrder: Fifo<TransactionId>;
  /** The calls that were forwarded to the node that has their session, and are not answered yet. */
  forwarded: RadixArray<ForwardedCall>;
  /** Commits and rollbacks of sessions that are gone, while their records are looked up. */
  lookups: RadixArray<Lookup>;
  /** The one-round commits, by number. A commit continues after its members have their results, until all partitions have applied it. */
  commits: RadixArray<RunningCommit>;
  /** For the metrics. */
  commitCounts: CommitCounts;
  /** How many sessions of this node were the victims of deadlocks, since it was started. */
  deadlocks: number;
  /** The memory of large sessions (`memory.ts`). */
  holdings?: Holdings | undefined;
  /** A commit has met a write intent. Until this time sessions use short commits, which block each other less than one-round ones. */
  contendedUntil: MonotonicMs | undefined;
}

/** A transaction that waits for its one-round commit to begin, or for its result (`sharing.ts`). */
export interface Committer {
  readonly ready: Ready;
  /** The number of its session, or where its script waits. */
  readonly caller: number | CallSite;
  readonly readyAt: MonotonicMs;
}

export interface RunningCommit {
  readonly commit: OneRoundCommit;
  /** For each member, its `Committer.caller`. */
  readonly callers: readonly Committer['caller'][];
  /** As in the gateway's requests. Undefined if no transaction waits for this commit. */
  readonly countedSince: MonotonicMs | undefined;
  /** The time of its newest alarm. */
  readonly wakeAt: number | undefined;
}

/** The one-round commits that this node has begun since it was started. */
export interface CommitCounts {
  /** By size: item `i` counts the commits that had at most 2^i members, and more than half as many. */
  readonly bySize: readonly number[];
  readonly members: number;
  /** How long the members have waited for their commits to begin, in total. */
  readonly waitedMs: number;
}

/** The state of the coordinator between turns. */
export type Coordination = Readonly<Coordinator>;

/** A transaction that waits to be admitted. */
export interface WaitingStart {
  readonly token: number;
  readonly call: StartTransaction;
}

/** An admission slot, which is freed when its session ends. */
export interface Admitted {
  readonly by: 'coordinator' | 'scripts';
  readonly priority: TransactionPriority;
}

export type CallerPlace =
  | { readonly type: 'Client'; readonly token: number }
  /** A call that another node has forwarded. The answer must carry the same `id`. */
  | { readonly type: 'Node'; readonly node: NodeId; readonly id: string }
  | { readonly type: 'Script'; readonly site: CallSite };

export interface Retained {
  readonly verdict: Verdict;
  readonly anchorKey?: string;
  readonly owner?: string;
  readonly until: MonotonicMs;
}

export interface ForwardedCall {
  readonly place: CallerPlace;
  readonly call: SessionCall;
  readonly to: NodeId;
  readonly deadline: MonotonicMs;
  readonly retryAt: MonotonicMs;
}

export interface Lookup {
  readonly place: CallerPlace;
  readonly wish: 'commit' | 'rollback';
  readonly anchorKey: string;
}

export const NO_COORDINATION: Coordination = {
  ...NO_ADMISSIONS,
  sessions: emptyRadixArray(),
  sessionCount: 0,
  lastName: ZERO_TIMESTAMP,
  numbers: emptyOrderedMap(),
  admitted: emptyRadixArray(),
  callers: emptyRadixArray(),
  retained: emptyOrderedMap(),
  retainedOrder: emptyFifo(),
  forwarded: emptyRadixArray(),
  lookups: emptyRadixArray(),
  commits: emptyRadixArray(),
  commitCounts: { bySize: EMPTY_LIST, members: 0, waitedMs: 0 },
  arrived: EMPTY_LIST,
  joining: undefined,
  contendedUntil: undefined,
  deadlocks: 0,
  holdings: undefined,
  ...NOTHING_TO_FINISH,
};

const CONTENDED_MS = 1_000;

export function noteContention(now: MonotonicMs, own: Coordinator): void {
  own.contendedUntil = (now + CONTENDED_MS) as MonotonicMs;
}
