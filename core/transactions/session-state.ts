/**
 * The state of a session: the transaction's reads, its pending writes, and the progress of its commit.
 *
 * Plain immutable data. Nothing of it is visible elsewhere before the commit, so a session that is lost with its node leaves no
 * trace.
 */

import type { Timestamp } from '../clock/hybrid-clock.js';
import type { OrderedMap } from '../collections/ordered-map.js';
import type { RadixArray } from '../collections/radix-array.js';
import type { Clocks } from '../machine/machine.js';
import type { GroupId, LogIndex, MonotonicMs, Term } from '../machine/units.js';
import type { Outcome } from '../operations/command.js';
import type {
  KeyValueOperation,
  KeyValueRead,
  ScanOperation,
  Value,
} from '../operations/key-value-command.js';
import type {
  AcquireTransactionLocks,
  LockNeed,
  Participant,
  RangeObservation,
  StagedWrite,
  TransactionId,
  TransactionOperation,
  TransactionOutcome,
} from '../operations/transaction-command.js';
import type {
  CommitTransaction,
  OperateInTransaction,
  RollbackTransaction,
  SessionAnswer,
  SessionOperation,
  SessionOptions,
} from './calls.js';
import type { PartitionMap } from '../placement/partition-map.js';
import type { LockParts } from './lock-parts.js';
import type { Commit, CommitEffect, FinalizingStep, Verdict } from './commit-state.js';
import type { SessionLimits } from './session-limits.js';

/** The highest number of concurrent operations in a session, and of operations in total. */
export const MAX_PENDING_OPERATIONS = 4_096;
export const MAX_OPERATIONS = 65_536;

/**
 * The limit on the total size of the keys (in UTF-16 units) and values (in bytes) that a session writes. The writes to one
 * partition must fit into one log entry.
 */
export const MAX_STAGED_BYTES = 32 << 20;

/** The lease of locks that last for the whole session, and the interval of their renewal, in milliseconds. */
export const SESSION_LEASE_MS = 15_000;
export const RENEW_EVERY_MS = 5_000;

/** Identifies who waits for an answer; the node chooses it. */
export type Caller = number;

export interface SessionState {
  readonly id: TransactionId;
  readonly stamp: Timestamp;
  readonly options: SessionOptions;
  /** The user who started the session, if the node authenticates clients (`owner.ts`). */
  readonly owner?: string;
  /** When the session times out, unless its commit has started. */
  readonly endsAt: MonotonicMs;
  readonly phase: Phase;
  /** The pending and the finished operations, by operation id. */
  readonly operations: OrderedMap<Registered>;
  /** The number of concurrent operations. */
  readonly pending: number;
  /** All keys that were read or written, by `placeOf`, which keeps replicated and ephemeral keys apart. */
  readonly keys: OrderedMap<KeyView>;
  /** Ranges that were read, by participant, range and time. */
  readonly ranges: OrderedMap<RangeSeen>;
  readonly stagedBytes: number;
  /** The number of written keys; counted only if it is limited. */
  readonly writtenKeys?: number;
  /**
   * With `onlySets`: the key that was written last. Its partition stores the commit decision, because only that partition returns
   * new revisions.
   */
  readonly lastKey?: string;
  /** Locks that the session holds, as far as it knows, by `nameOfLock`. */
  readonly locks: OrderedMap<HeldLock>;
  /** Participants that were asked for locks, whether they granted them or not. */
  readonly lockedAt: OrderedMap<Participant>;
  /** The transaction that blocks this one; absent if its last request for a lock had no conflict. */
  readonly waits?: Waits;
  /** When the locks are renewed next; absent without locks. */
  readonly renewAt?: MonotonicMs;
  /** Locks were renewed, or a request came twice, so a participant may have granted them again after releasing them. */
  readonly renewed?: true;
  /** Requests to partitions that are not answered yet, by number. */
  readonly asks: RadixArray<Asked>;
  readonly nextAsk: number;
  /** When the session needs its next turn. */
  readonly wakeAt: MonotonicMs | undefined;
}

/** The transaction that holds the requested lock, or is before this one in the queue. */
export interface Waits {
  readonly on: TransactionId;
  /** The operation that waits. */
  readonly operationId: string;
  /** The wait ends at this time unless the request is repeated. */
  readonly until: MonotonicMs;
}

export type Phase =
  | { readonly type: 'Open' }
  /** No new operations are accepted; pending ones end first. */
  | { readonly type: 'Draining'; readonly waiters: readonly Waiter[] }
  | Finalizing
  | { readonly type: 'Over' };

/** A caller that asked to commit or to roll back, and how long it waits. */
export interface Waiter {
  readonly caller: Caller;
  readonly wish: 'commit' | 'rollback';
  readonly until: MonotonicMs;
}

/** The commit is in progress. Its input does not change. */
export interface Finalizing extends Commit {
  readonly type: 'Finalizing';
  readonly waiters: readonly Waiter[];
  /** A written key of the partition that stores the commit decision; absent if nothing is written. */
  readonly anchorKey?: string;
}

export interface Registered {
  readonly digest: string;
  /** Callers that wait for the operation; undefined once it is executed. */
  readonly callers: readonly Caller[] | undefined;
  /** The answer to an executed write. Reads are repeated instead. */
  readonly answer?: SessionAnswer;
}

/** A key as the transaction sees it. */
export interface KeyView {
  readonly key: string;
  readonly participant: Participant;
  /** The committed state when the transaction first used the key. */
  readonly base: KeyBase;
  /** An answer to the client depended on the committed state, so it must be validated. */
  readonly observed: boolean;
  /** Set if `base` came with the grant of a lock: a number that identifies that answer. */
  readonly shown?: number;
  /** The committed value, if it came with the grant of the lock. */
  readonly committed?: Value;
  /**
   * A later lock has shown that the committed state has changed: the next operation on the key aborts the
   * transaction.
   */
  readonly moved?: true;
  readonly staged?: StagedWrite;
  readonly stagedExpires?: Timestamp;
}

export interface KeyBase {
  readonly exists: boolean;
  /** -1 for a key that was never written. */
  readonly revision: number;
  readonly lastModified: Timestamp;
  readonly expires?: Timestamp;
  /**
   * For a key without an entry, in a partition that has removed keys: the time of the read, and the revision above which a first
   * write of the key would begin.
   */
  readonly unwritten?: { readonly at: Timestamp; readonly floor: number };
  /** For a key from before a restore: the revision above which its next write begins. */
  readonly revisionFloor?: number;
}

export interface RangeSeen {
  /** The range was read with `statement`: at a past time that the client chose (`statement-snapshot.ts`). */
  readonly statement?: true;
  readonly participant: Participant;
  readonly observation: RangeObservation;
}

export interface HeldLock {
  readonly need: LockNeed;
  readonly participant: Participant;
  /** When the lock ends; absent for the whole session. */
  readonly until?: MonotonicMs;
  /** From the answer that first granted the lock; see `TransactionOutcome`. */
  readonly lockTerm?: Term;
  readonly grant?: number;
}

export type Asked =
  | {
      readonly type: 'ForOperation';
      readonly operationId: string;
      readonly operation: SessionOperation;
      readonly step: 'Lock' | 'Read' | 'Past' | 'Unlock';
      /** If the cluster has a partition map: the locks that this request asks for, and those that remain to be requested. */
      readonly locks?: LockParts;
      /** For a scan of a key space that is divided into ranges: the part of the scan that this request covers. */
      readonly part?: ScanOperation;
      /** The request, if the leader may keep it. */
      readonly waiting?: AcquireTransactionLocks;
    }
  /** Asks for whom an operation waits by now. */
  | { readonly type: 'Blocker'; readonly operationId: string }
  | { readonly type: 'ForFinalizing'; readonly step: FinalizingStep; readonly job: number }
  | { readonly type: 'Renewal' };

export type SessionAsk = KeyValueRead | TransactionOperation;

export type SessionCall = OperateInTransaction | CommitTransaction | RollbackTransaction;

/** The answer to a request to a partition. */
export type Told =
  | {
      readonly type: 'Told';
      readonly outcome: Outcome | TransactionOutcome;
      readonly reason?: string;
      /** See `isRefusedByPartition`. */
      readonly isByPartition?: true;
    }
  /** There was no answer: a write may have taken effect, or may still do so. */
  | { readonly type: 'Lost'; readonly reason: string };

export type SessionInput =
  | {
      readonly type: 'Called';
      readonly caller: Caller;
      readonly call: SessionCall;
      /** When the caller must be answered, even if the result is not known yet. */
      readonly until: MonotonicMs;
    }
  | { readonly type: 'Answered'; readonly ask: number; readonly told: Told }
  /** The result of its one-round commit. */
  | { readonly type: 'Voted'; readonly verdict: Verdict }
  | { readonly type: 'TimeCame' }
  /** The search for a deadlock has reached the session. */
  | { readonly type: 'Probed' }
  /** Aborts the transaction: it is the victim of a deadlock, or its script has ended. */
  | { readonly type: 'Condemned'; readonly reason: string };

export type SessionEffect =
  | {
      readonly type: 'Ask';
      readonly ask: number;
      readonly operation: SessionAsk;
      /**
       * A name from which the request id is made, so that all repetitions of this request are executed once. If absent, each one
       * is executed.
       */
      readonly once?: string;
    }
  | { readonly type: 'Reply'; readonly caller: Caller; readonly answer: SessionAnswer }
  /** The transaction waits for a lock of the transaction `on`. This effect comes before the reply that reports the conflict. */
  | { readonly type: 'Waits'; readonly on: TransactionId }
  /** The result of the transaction, which the node keeps for repeated requests. */
  | { readonly type: 'Ended'; readonly verdict: Verdict; readonly anchorKey?: string }
  | Extract<CommitEffect, { readonly type: 'Ready' | 'Settled' | 'Gone' }>;

export interface SessionContext {
  readonly now: Clocks;
  /** The number of hashed partitions. */
  readonly partitions: number;
  /** The map from key ranges to partitions; absent while the cluster has none. */
  readonly map?: PartitionMap | undefined;
  /** Commits of this node have just met conflicts, so none takes one round (`CommitInput.oneRound`). */
  readonly isContended?: boolean;
  /** The most keys that a session may write, and locks that it may hold; 0 or absent for no limit. */
  readonly maxMutations?: number;
  /** The longest wait of one request for a lock; 0 or absent if leaders keep no requests. */
  readonly longestWaitMs?: number;
  /** Absent for the defaults. */
  readonly limits?: SessionLimits;
  /** A partition's applied index, as far as this node knows. */
  readonly appliedOf?: (group: GroupId) => LogIndex;
}

export interface SessionStep {
  readonly state: SessionState;
  readonly effects: readonly SessionEffect[];
}

/** An operation on keys that changes one of them. */
export type SessionWrite = Exclude<KeyValueOperation, KeyValueRead>;
