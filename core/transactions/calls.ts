/**
 * The requests of clients about transactions and scripts, and their answers.
 *
 * The node that started a session stores it, and the session's timestamp identifies that node; any other node forwards the calls.
 * Every call may be repeated: operations have ids, and a session has one commit and one rollback.
 */

import type { Timestamp } from '../clock/hybrid-clock.js';
import type { CommitRefusal } from '../machine/commit-refusal.js';
import type { KeyValueOperation, KeyValueOutcome, PageOutcome } from '../operations/key-value-command.js';
import type { LockNeed } from '../operations/transaction-command.js';
import type { Entry, ScriptCode } from '../script/effects.js';
import type { Parameter } from '../script/step.js';

/** All requests of clients except plain operations and administrative commands. @opaque */
export interface TransactionRequest {
  readonly transaction: TransactionCall;
}

export type TransactionCall =
  StartTransaction | OperateInTransaction | CommitTransaction | RollbackTransaction | RunScript;

/** The codes of the answers are Kahuna's numbers. */
export const SessionCode = {
  /** The session was started. */
  set: 0,
  /** The operation was executed; its own outcome says with which result. */
  operated: 3,
  locked: 5,
  unlocked: 6,
  committed: 8,
  rolledBack: 9,
  errored: 99,
  invalidInput: 100,
  mustRetry: 101,
  aborted: 102,
  alreadyLocked: 104,
  /** A prefix lock was requested on a key space that is divided into ranges; a range lock is needed there. */
  prefixLockUnsupported: 105,
  admissionRefused: 108,
  /** The operation would write or lock too many keys. It wrote nothing, and the session stays open. */
  mutationLimitReached: 113,
} as const;
export type SessionCode = (typeof SessionCode)[keyof typeof SessionCode];

/** The priorities of transactions, lowest first; the position in this list is Kahuna's number. */
export const TRANSACTION_PRIORITIES = ['background', 'low', 'normal', 'high', 'critical'] as const;
/** The priority of a transaction. */
export type TransactionPriority = (typeof TRANSACTION_PRIORITIES)[number];

/** With `yield`, other writers take over the keys that the transaction has locked or written, and it is aborted. */
export type ConflictPolicy = 'normal' | 'yield';

export interface StartTransaction {
  readonly type: 'StartTransaction';
  /** A text that the client chooses, and repeats in the handle of every call. Not empty. */
  readonly coordinatorKey: string;
  readonly options: SessionOptions;
}

export interface SessionOptions {
  readonly locking: 'pessimistic' | 'optimistic';
  /** The timeout in milliseconds, counted from the admission; 0 or less for 5,000; at most 300,000. */
  readonly timeoutMs: number;
  /** The longest wait for admission in milliseconds; 0 or less for 5,000; at most 30,000. */
  readonly admissionWaitMs: number;
  /**
   * Everything that was read is validated at commit, so both values mostly mean the same. There are two exceptions. A session
   * with `readTimestamp` needs no validation, and refuses `trackAndValidate`. A pessimistic session validates its reads with
   * `statement` only under `trackAndValidate`.
   */
  readonly readValidation: 'none' | 'trackAndValidate';
  /** With `durable`, a write of an ephemeral (memory-only) key aborts the transaction. */
  readonly decisionDurability: 'bestEffort' | 'durable';
  /** Makes the transaction a read-only snapshot at this time. If absent, it reads the present state. */
  readonly readTimestamp?: Timestamp;
  /**
   * Accepted for compatibility with Kahuna, but has no effect. A commit is always answered as soon as its decision is durable,
   * without waiting until every partition has applied it.
   */
  readonly asyncRelease: boolean;
  /**
   * For scripts that only set keys, without conditions. The commit returns the revision of the last write. `blind`: keys are
   * neither locked nor read, and any conflict aborts the commit at once.
   */
  readonly onlySets?: 'blind' | 'locked';
  readonly priority: TransactionPriority;
  /** Absent for `normal`. */
  readonly conflictPolicy?: ConflictPolicy;
  /** A label for the watch events of its writes, of at most 64 characters. Ignored without `transactionOriginTags`. */
  readonly origin?: string;
}

/** Identifies a session for its client. */
export interface TransactionHandle {
  readonly id: Timestamp;
  readonly coordinatorKey: string;
}

export interface OperateInTransaction {
  readonly type: 'OperateInTransaction';
  readonly handle: TransactionHandle;
  /** Identifies the operation. A retry uses the same id, and the operation is executed once per id. */
  readonly operationId: string;
  readonly operation: SessionOperation;
  /** Only for scripts: the operation is never repeated under this id. */
  readonly unrepeated?: true;
}

export type SessionOperation = KeyValueOperation | LockInTransaction | UnlockInTransaction;

/** Takes a lock, exclusive or shared as `need` says, until the end of the session or for `leaseMs`. */
export interface LockInTransaction {
  readonly type: 'LockInTransaction';
  readonly need: LockNeed;
  /** If the lock is taken, it is refused only when its turn has come, or after this time: 0 … `MAX_WAIT_MS`. Then ask again. */
  readonly waitMs?: number;
  /** Only for scripts: more locks of the same partition. Takes all of them or none. */
  readonly also?: readonly LockNeed[];
  /** Milliseconds; 0 for the whole session. */
  readonly leaseMs: number;
  /** Only for scripts: the request takes no place in the lock's queue if the lock is held. See `AcquireTransactionLocks.once`. */
  readonly once?: true;
  readonly ephemeral?: true;
}

export interface UnlockInTransaction {
  readonly type: 'UnlockInTransaction';
  readonly need: LockNeed;
  readonly ephemeral?: true;
}

export interface CommitTransaction {
  readonly type: 'CommitTransaction';
  readonly handle: TransactionHandle;
  /**
   * The `anchorKey` of an earlier answer. It identifies the partition that stores the commit decision, in case the session no
   * longer exists.
   */
  readonly anchorKey?: string;
}

export interface RollbackTransaction {
  readonly type: 'RollbackTransaction';
  readonly handle: TransactionHandle;
  readonly anchorKey?: string;
}

/**
 * Runs a script on the node that receives it. A run has no id, so a repetition after a lost answer may take effect
 * twice.
 */
export interface RunScript {
  readonly type: 'RunScript';
  /** The text of the script in UTF-8. */
  readonly script: Uint8Array;
  /** A hash of the script's text, for the cache of compiled scripts. It is always checked against the text. */
  readonly hash?: string;
  /** Names include their leading `@`. */
  readonly parameters: readonly Parameter[];
  readonly priority: TransactionPriority;
}

/** @opaque */
export type TransactionAnswer = SessionAnswer | RunAnswer;

export interface SessionAnswer {
  readonly family: 'session';
  readonly code: SessionCode;
  /** The id of the session that was started. */
  readonly id?: Timestamp;
  /** The transaction that holds the requested lock. */
  readonly holder?: Timestamp;
  /** After a commit: a key of the partition that stores the decision. The client sends it along if it repeats the commit. */
  readonly anchorKey?: string;
  /** After a commit that wrote a persistent key: the time of all its writes. */
  readonly commitTimestamp?: Timestamp;
  /** Why a commit was refused. */
  readonly refusal?: CommitRefusal;
  /** After the commit of a script that only sets keys: the revision of the key that it wrote last. */
  readonly revision?: number;
  /** The outcome of an operation on keys, if the code is `operated`. */
  readonly outcome?: KeyValueOutcome | PageOutcome;
  /** The reason, if the code is 99 or more. */
  readonly reason?: string;
}

/** The answer to a script. */
export interface RunAnswer {
  readonly family: 'script';
  readonly code: ScriptCode;
  readonly entries: readonly Entry[];
  readonly reason?: string;
}
