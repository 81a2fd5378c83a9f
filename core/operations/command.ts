/** The operations of a partition, their answers, and the commands in its log. */

import type { Timestamp } from '../clock/hybrid-clock.js';
import type { GroupId, LogIndex } from '../machine/units.js';
import type { AskEntityOperation } from './entity-command.js';
import type { GetFloorOperation, HoldOutcome, HoldWrite, SetFloorOperation } from './hold-command.js';
import type { GetLockOperation, LockOutcome, LockWrite } from './lock-command.js';
import type { GetSequenceOperation, SequenceOutcome, SequenceWrite } from './sequence-command.js';
import type {
  KeyValueOutcome,
  KeyValueWrite,
  PageOutcome,
  KeyRead,
  ScanOperation,
} from './key-value-command.js';
import type {
  TransactionLockOperation,
  TransactionOutcome,
  TransactionRead,
  TransactionWrite,
} from './transaction-command.js';
import type { Mark } from './mark.js';
import type { RangeOutcome, RangeRead, RangeWrite } from './range-command.js';
import type { RequestId } from './request-id.js';

export * from './key-value-command.js';
export * from './request-id.js';

/** An operation of the store: that of a client, or of the coordinator of a transaction. */
export type Operation = WriteOperation | ReadOperation | TransactionLockOperation | AskEntityOperation;
/** An operation that may change the store. */
export type WriteOperation =
  KeyValueWrite | LockWrite | SequenceWrite | TransactionWrite | HoldWrite | SetFloorOperation | RangeWrite;
/** An operation that changes nothing. */
export type ReadOperation =
  | KeyRead
  | ScanOperation
  | GetLockOperation
  | GetSequenceOperation
  | TransactionRead
  | GetFloorOperation
  | RangeRead;

/** A request of a node to a partition: one operation, or a batch. */
export type Work = Operation | Batch;

/** Independent writes of one partition (`joined-writes.ts`). */
export interface Batch {
  readonly type: 'Batch';
  readonly group: GroupId;
  readonly operations: readonly Named[];
}

/** An operation in a batch or in a log entry. */
export interface Named {
  /** In a batch, a write has a request id of its own only if a retry must find its outcome. */
  readonly requestId?: RequestId;
  /** In a batch, the mark of a client's write. It takes the place of the entry's `basis`. */
  readonly basis?: LogIndex;
  /** Absent if the leader has postponed the write. It is then answered `mustRetry`. */
  readonly operation?: Operation;
  /** Only with `ReserveSequence`: the values of the sequence that the leader has planned to take. */
  readonly take?: SequenceTake | undefined;
  /**
   * Only with the `Set` of an entity's record: the entity's workflow steps, outbox items and stored replies to write, if the
   * `Set` succeeds.
   */
  readonly rows?: readonly RowWrite[] | undefined;
}

/** A client's request to a node. */
export interface ClientCall {
  /** Absent if the client gave none: a retry after a lost answer is then a new operation. */
  readonly requestId?: RequestId;
  /**
   * Only with `requestId`: a position in the log from before the first attempt. The write is executed only while its partition has
   * all retry records since then. Without a mark, a retry counts as new once its record is gone.
   */
  readonly mark?: Mark;
  /**
   * True for a request from the process that hosts the node, which may use reserved keys such as those of history holds. No wire
   * format can set it.
   */
  readonly isInternal?: true;
  readonly operation: Operation;
}

/** The outcome of an operation, as the replicated state machine returns it. */
export type Outcome =
  | KeyValueOutcome
  | PageOutcome
  | LockOutcome
  | SequenceOutcome
  | TransactionOutcome
  | HoldOutcome
  | RangeOutcome;

/** The answer to a client. */
export type ClientAnswer = Outcome & Told;

/** The fields that a node adds to the outcome of an operation. */
export interface Told {
  /** The reason for `invalidInput`, `mustRetry` or `errored`, as text for people. */
  readonly reason?: string;
  /** The log position whose state the answer reflects; absent when nothing was executed. */
  readonly servedAt?: { readonly group: GroupId; readonly index: LogIndex };
  /** Only with `mustRetry` for a write: this attempt has had no effect, and will have none. */
  readonly isUnexecuted?: true;
  /** Only with `mustRetry` for a write with a mark: no attempt with that mark will be executed any more. */
  readonly isTooOld?: true;
  /** Only with `mustRetry` for a write with a mark that may take effect: this attempt has had none up to that position. */
  readonly sentAfter?: Mark;
}

/** A log entry as it is stored: what to do, who asked, and when. The node reads it as a `LogEntry` (`stored-forms.ts`). */
export interface Command {
  readonly requestId: RequestId;
  /**
   * The partition's applied index at the node that took the request, at that time: the request cannot have been
   * applied at or below it. This bounds the retry table (see `partition/retry-table.ts`).
   */
  readonly basis: LogIndex;
  readonly stampedAt: Timestamp;
  /**
   * A write; or a read that found an expired entry, whose expiry must be in the log before the read is answered; or a
   * read at a time later than the partition's last modification (`isAhead`).
   */
  readonly operation: Operation;
  /** The expiries by the clock of the proposing leader. They are applied before the operation. Absent for none. */
  readonly lapsed?: readonly Expiry[];
  /** Only with `ReserveSequence`: the values of the sequence that the leader has planned to take. */
  readonly take?: SequenceTake;
  /** Removes archived revisions. The leader attaches it to a placeholder read, and it is applied before that read. */
  readonly trim?: Trim;
  /** Reclaims deleted and expired entries. The leader attaches it to a placeholder read, and it is applied before that read. */
  readonly reclaim?: Reclaim;
  /** Advances the lease clock; absent in most commands. */
  readonly tick?: Tick;
  /**
   * Only in a cluster that began at the first cluster version: the command was proposed after the upgrade, so it is applied by
   * the current rules and not by those of release 0.1.0.
   */
  readonly isUpgraded?: true;
  /** If this command extends a key's time to live, the key records its previous expiry (`partition/earlier-expiries.ts`). */
  readonly keepsExpiry?: true;
  /** If this command extends a key's time to live, that advances the partition's time, and the key records it as `extendedAt`. */
  readonly stampsExtension?: true;
  /** A version that a write with `noRevision` replaces leaves a placeholder (`partition/mvcc/key-history.ts`). */
  readonly leavesPlaceholder?: true;
  /** `stampedAt` may be far behind, so the keys that get a time to live from this command are undated (`KeyEntry.isUndated`). */
  readonly isUndated?: true;
  /** The times to live of the transactions that this command prepares count from it. Otherwise they count from the settling. */
  readonly startsLeases?: true;
  /** From this command on, the partition archives versions in blocks of this size (`partition/mvcc/version-blocks.ts`). */
  readonly versionsPerBlock?: number;
  /** The keys that `lapsed` ends are changes for watches. Every replica then has the same changes, whenever it was upgraded. */
  readonly tellsExpiries?: true;
  /** The parameters that change from this command on (`partition/parameters.ts`). */
  readonly parameters?: ParameterChange;
}

/** Values that a leader writes into the log, so that all replicas and every replay use the same ones. @opaque */
export interface ParameterChange {
  /** The settings of these names. */
  readonly retryWindow?: number;
  readonly hotRevisions?: number;
  /** The longest lease that a request for a lock has ever had, persistent or ephemeral. It only rises. */
  readonly longestLeaseMs?: number;
  /** The tokens that leaders have reserved for ephemeral locks, beyond those of their terms (`actors/ephemeral-tokens.ts`). It only rises. */
  readonly reservedTokens?: number;
  /** The wall time at which a restored or recovered cluster first ran. It is the same in all partitions, and is set once. */
  readonly startedMs?: number;
}

/** A write of one row of an entity: a key next to its record, such as a workflow step or an outbox item (`keys/row-keys.ts`). */
export interface RowWrite {
  readonly key: string;
  /** Null deletes it. */
  readonly value: Uint8Array | null;
}

/** A leader's reading of the lease clock (`partition/lease-clock.ts`), when it proposed the command. @opaque */
export interface Tick {
  readonly nowMs: number;
  /** A log index that was committed at that reading; the clock stores both as a mark. 0 for none. */
  readonly committed: LogIndex;
  /** The clock drops its earlier marks, because no running lease needs them. */
  readonly forgets: boolean;
}

/** Which archived revisions to remove (`partition/mvcc/trim.ts`). @opaque */
export interface Trim {
  /** The history pages to examine, by `pageName`, from `from` up to but not including `to`. An empty string is an open end. */
  readonly from: string;
  readonly to: string;
  /** Removes pages that are followed by at least this number of newer revisions; 0 for none. */
  readonly keep: number;
  /** Also removes pages that were superseded before this time; zero for none. */
  readonly before: Timestamp;
  /** Only the pages of these keys, because others have another retention policy; absent for all. */
  readonly keys?: readonly string[];
}

/** Which deleted or expired keys and free locks lose their data or their entries (`partition/dead/reclaim.ts`). @opaque */
export interface Reclaim {
  /** The keys to examine. */
  readonly keys: readonly string[];
  readonly locks: readonly string[];
  /** A key that was deleted or expired before this wall time loses its value and its history; 0 for none. */
  readonly stripBeforeMs: number;
  /** A key or a lock that was deleted, released or expired before this wall time loses its entry; 0 for none. */
  readonly removeBeforeMs: number;
  /**
   * The prefix of the retention policy of these keys, followed by the prefixes of the policies nested in it. With them the
   * partition records removal times by prefix. If absent, a removal limits historical reads of all keys.
   */
  readonly policies?: readonly string[];
}

/**
 * The expiry of a key, a lock or a hold. It is valid only if `armedAt` is still the index of the entry that set the
 * time to live: an entry that was extended since has not expired. Replicas read no clock: an expiry is an event in
 * the log.
 * @opaque
 */
export interface Expiry {
  readonly space: 'key' | 'lock' | 'hold';
  readonly name: string;
  readonly armedAt: LogIndex;
  /**
   * For a key: how many milliseconds before the command's timestamp it expired. The key's history records that earlier time,
   * unless the partition already has a later change.
   */
  readonly agoMs?: number;
}

/** The values of a sequence that a `ReserveSequence` takes, as the leader planned them. @opaque */
export type SequenceTake = {
  /** The allocation of an idempotency key is kept in a row, and not among the newest 256 in the sequence's entry. */
  readonly keepsRow?: true;
} &
  /** A new block of `window` values; the caller gets the first ones. */
  (
    | { readonly type: 'Block'; readonly window: number }
    /** Values from the block that the leader has already reserved. They go through the log only to be recorded under an idempotency key. */
    | {
        readonly type: 'Part';
        readonly start: number;
        readonly revision: number;
        readonly incarnation: number;
        /**
         * When the record was created. A sequence that was deleted and created again may have the same revision and
         * incarnation.
         */
        readonly createdAt: Timestamp;
      }
  );
