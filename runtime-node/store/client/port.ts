/**
 * The transport of a client: HTTP to the nodes of a cluster, or direct calls of an embedded node. The code above this interface
 * is shared by both (retries, deadlines, errors, the typed methods). An implementation only makes single attempts.
 *
 * Requests and answers are the core's own operations and outcomes, plus the operations on several keys.
 */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import type { KeyBound } from '../../../core/keys/key-span.js';
import type {
  DeleteOperation,
  ExistsOperation,
  ExtendOperation,
  GetOperation,
  KeyValueOutcome,
  Operation,
  PageItem,
  ScanOperation,
  SetOperation,
  SpecialReadMode,
} from '../../../core/operations/command.js';
import type { CommitRefusal } from '../../../core/machine/commit-refusal.js';
import type { HoldOperation, HoldOutcome, SetFloorOperation } from '../../../core/operations/hold-command.js';
import type { LockOperation, LockOutcome } from '../../../core/operations/lock-command.js';
import type { RangeOperation } from '../../../core/operations/range-command.js';
import type { SequenceOperation, SequenceOutcome } from '../../../core/operations/sequence-command.js';
import type {
  PrefixLock,
  RangeLock,
  TransactionOperation,
} from '../../../core/operations/transaction-command.js';
import type { Entry } from '../../../core/script/effects.js';
import type {
  LockInTransaction,
  RunScript,
  SessionOptions,
  TransactionHandle,
  UnlockInTransaction,
} from '../../../core/transactions/calls.js';
import type { AdminPort } from './admin-port.js';
import type { WatchPort } from './watch-port.js';

/** Any request of a client. */
export type ClientRequest =
  PointRequest | BatchRequest | RowsRequest | RangeReadRequest | MirrorPageRequest | SessionRequest;

/** A request about one key, lock or sequence, or about holds. */
export type PointRequest = Exclude<
  Operation,
  RangeOperation | ScanOperation | SetFloorOperation | TransactionOperation
>;

/** One operation on several keys. The items are independent: they run in any order, and not atomically. */
export type BatchRequest =
  | { readonly type: 'SetMany'; readonly items: readonly SetOperation[] }
  | { readonly type: 'DeleteMany'; readonly items: readonly DeleteOperation[] }
  | { readonly type: 'GetMany'; readonly items: readonly GetOperation[]; readonly at?: Timestamp }
  | { readonly type: 'ExistsMany'; readonly items: readonly ExistsOperation[]; readonly at?: Timestamp };

/** All keys that begin with a prefix: those of one bucket, or those of the whole cluster. */
export interface RowsRequest {
  readonly type: 'Bucket' | 'ScanAll';
  readonly prefix: string;
  readonly at?: Timestamp;
  readonly ephemeral?: true;
  readonly mode?: SpecialReadMode;
  readonly statement?: true;
}

/** One page of the keys between two bounds. */
export interface RangeReadRequest {
  readonly type: 'Range';
  readonly prefix: string;
  readonly from?: KeyBound;
  readonly to?: KeyBound;
  readonly limit: number;
  readonly at?: Timestamp;
  readonly ephemeral?: true;
  readonly mode?: SpecialReadMode;
  readonly statement?: true;
  /** The cursor that the previous page returned. */
  readonly cursor?: string;
}

/** One page of the keys with a prefix that one partition has now. */
export interface MirrorPageRequest {
  readonly type: 'MirrorPage';
  readonly prefix: string;
  readonly partition: number;
  /** The cursor that the previous page returned. */
  readonly after?: string;
}

/** A request about a session, or a script. */
export type SessionRequest =
  BeginRequest | InSessionRequest | SessionLockRequest | EndRequest | RunScriptRequest;

export interface BeginRequest {
  readonly type: 'Begin';
  readonly coordinatorKey: string;
  readonly options: SessionOptions;
}

/** Wraps another request, to run it as part of a transaction. */
export interface InSessionRequest {
  readonly type: 'InSession';
  readonly handle: TransactionHandle;
  readonly ask: AskInSession;
}

export type AskInSession =
  SetOperation | DeleteOperation | ExtendOperation | GetOperation | ExistsOperation | ManyInSession;
type ManyInSession = DeleteManyRequest | BucketRequest | RangeReadRequest | SessionLockRequest;
type BucketRequest = RowsRequest & { readonly type: 'Bucket' };
type DeleteManyRequest = Extract<BatchRequest, { readonly type: 'DeleteMany' }>;

/** A request about a session's locks; valid only in a session. The lock on a single key is released when the session ends. */
export type SessionLockRequest =
  | (LockInTransaction & {
      /** Asks the node to get the key too, once it is locked. A node may ignore this. @internal */
      readonly readsValue?: true;
    })
  | (Omit<UnlockInTransaction, 'need'> & { readonly need: PrefixLock | RangeLock });

export interface EndRequest {
  readonly type: 'Commit' | 'Rollback';
  readonly handle: TransactionHandle;
  readonly anchorKey?: string;
}

export type RunScriptRequest = RunScript;

/** The outcome of a request about a session. `code` is a `SessionCode`. */
export interface SessionOutcome {
  readonly code: number;
  /** The id of the session that was begun. */
  readonly id?: Timestamp;
  /** The transaction that holds the requested lock. */
  readonly holder?: Timestamp;
  /** The anchor key that a node returns for an undecided commit. The client sends it with its next attempt to commit. */
  readonly anchorKey?: string;
  /** Set for a commit that wrote a persistent key. */
  readonly commitTimestamp?: Timestamp;
  /** Why a commit was refused. */
  readonly refusal?: CommitRefusal;
  /** The outcome of the get that a lock with `readsValue` has carried. @internal */
  readonly read?: InSessionOutcome & { readonly reason?: string };
}

/** The outcome of a request in a session: the same as outside a session, or one of the codes that only sessions have. */
export interface InSessionOutcome extends SessionOutcome {
  readonly answer: AnswerTo<AskInSession>;
}

/** The outcome of a script. `code` is a `ScriptCode`. */
export interface ScriptOutcome {
  readonly code: number;
  readonly entries: readonly Entry[];
}

export interface BatchOutcome {
  readonly code: number;
  /** In the order of the items; an item that got no answer of its own is `errored`. */
  readonly rows: readonly KeyValueOutcome[];
}

export interface RowsOutcome {
  readonly code: number;
  readonly items: readonly PageItem[];
}

export interface RangeOutcome extends RowsOutcome {
  readonly hasMore: boolean;
  /** The cursor for the next page; null after the last page. */
  readonly cursor: string | null;
}

export interface MirrorPageOutcome extends RangeOutcome {
  /** The partition's time. The page shows no change after it. */
  readonly at: Timestamp;
}

/** The answer to a request. A refusal also has a human-readable reason. */
export type AnswerTo<A extends ClientRequest> = OutcomeOf<A> & { readonly reason?: string };

type OutcomeOf<A extends ClientRequest> = A extends InSessionRequest
  ? InSessionOutcome
  : A extends RunScriptRequest
    ? ScriptOutcome
    : A extends SessionRequest
      ? SessionOutcome
      : OutcomeOutside<A>;

type OutcomeOutside<A extends ClientRequest> = A extends LockOperation
  ? LockOutcome
  : A extends SequenceOperation
    ? SequenceOutcome
    : A extends HoldOperation
      ? HoldOutcome
      : A extends BatchRequest
        ? BatchOutcome
        : A extends RangeReadRequest
          ? RangeOutcome
          : A extends RowsRequest
            ? RowsOutcome
            : A extends MirrorPageRequest
              ? MirrorPageOutcome
              : KeyValueOutcome;

export interface ClientPort {
  /** The number of nodes. This many attempts make a round, and the client pauses between rounds. */
  readonly breadth: number;
  /** Requests through this port take effect only when a session is committed. */
  readonly isTentative?: true;
  /**
   * Prepares a request that can be retried, always under the same operation id.
   *
   * @param near the endpoint to ask first.
   */
  prepare<A extends ClientRequest>(ask: A, near?: string, id?: OperationId): Prepared<A>;
  /** The transport for watches. The port of a session has none. */
  readonly watches?: WatchPort;
  readonly admin?: AdminPort;
  isClosed(): boolean;
  close(): Promise<void>;
}

/** The id by which a partition recognizes the retries of a write, so that it takes effect once. */
export interface OperationId {
  readonly high: number;
  readonly low: number;
}

export interface Prepared<A extends ClientRequest> {
  /** Makes one attempt. The first goes to the node that answered last, and later ones to the other nodes in turn. */
  attempt(limits: AttemptLimits): Promise<Attempt<A>>;
  /** Whether an earlier attempt has got a final answer meanwhile. The next `attempt` returns it. @internal */
  hasAnswer?(): boolean;
  /** Ends the attempts that are still open, and tells whether any attempt may have been executed. @internal */
  giveUp?(): boolean;
}

export interface AttemptLimits {
  /** The longest time for an attempt. One that can be retried on another node ends sooner if the node is silent. */
  readonly timeoutMs: number;
  /** How long to wait for a silent node, if the request can be retried on another one. */
  readonly patienceMs: number;
  readonly mayRepeat: boolean;
  /** The caller prefers a long wait to an early refusal. @internal */
  readonly isPatient?: boolean;
  readonly signal?: AbortSignal;
}

export type Attempt<A extends ClientRequest> =
  /** The node has answered. The answer's code says whether the request was executed, was refused, or must be retried. */
  | {
      readonly type: 'Answered';
      readonly answer: AnswerTo<A>;
      readonly endpoint: string;
      /** The node is overloaded, and has executed nothing. @internal */
      readonly retryAfterMs?: number;
      /** The node asks for a retry, and this attempt has had no effect. @internal */
      readonly isUnexecuted?: boolean | undefined;
      /** An attempt may have taken effect, and no further one will find out (`core/operations/marked-call.ts`). @internal */
      readonly isForgotten?: boolean;
    }
  /** No answer arrived. With `sent`, the request may still have been executed. */
  | {
      readonly type: 'Failed';
      readonly reason: string;
      readonly endpoint: string;
      readonly sent: boolean;
      /** The next attempt would fail in the same way. */
      readonly isHopeless?: boolean;
      /** The client has refused the call itself, because the node could not serve it in time. @internal */
      readonly hasNoRoom?: boolean;
    }
  /** The node did not understand the request, so a retry would not help. */
  | { readonly type: 'Refused'; readonly reason: string; readonly endpoint: string };

/** A final answer, after as many attempts as it took. */
export interface Settled<A extends ClientRequest> {
  readonly answer: AnswerTo<A>;
  readonly endpoint: string;
  readonly attempts: number;
  /** An earlier attempt may have been executed too, and this answer may reflect its effect. */
  readonly wasUncertain: boolean;
  /** When the first attempt began that may have had an effect, by the monotonic clock. */
  readonly startedAt: number;
}
