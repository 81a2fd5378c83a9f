/**
 * The effects that a script requests, and their answers. Both are plain data.
 *
 * The operations have the field names of the key/value store's operations (`../operations/command.ts`), so that a host can pass
 * most of them on unchanged. They differ where the language does: a revision of -1 is "the newest that is committed", an instant
 * is a number of milliseconds, an expiry of 0 is "never", and there is no null value: null is stored as zero bytes.
 */

import type { Timestamp } from '../clock/hybrid-clock.js';
import { KeyValueCode } from '../operations/key-value-command.js';

/** The result codes of operations and of whole scripts: those of the store, plus `aborted` and `admissionRefused`. */
export const ScriptCode = { ...KeyValueCode, aborted: 102, admissionRefused: 108 } as const;
export type ScriptCode = (typeof ScriptCode)[keyof typeof ScriptCode];

/** An effect that must complete before a script continues. */
export type Effect = BeginEffect | OperateEffect | SleepEffect | CommitEffect | RollbackEffect;

/** Admits and starts the transaction and takes its locks; answered by `Begun` or `Stopped`. */
export interface BeginEffect {
  readonly type: 'Begin';
  readonly options: TransactionOptions;
  /** To be taken before the first statement, all or none; empty unless locking is pessimistic. In the order of the script. */
  readonly locks: readonly LockNeed[];
}

/** One operation of the store, in the transaction where there is one; answered by `Answered` or `Stopped`. */
export interface OperateEffect {
  readonly type: 'Operate';
  readonly operation: StoreOperation;
}

/** Answered by `Done` when the given time has passed. */
export interface SleepEffect {
  readonly type: 'Sleep';
  readonly ms: number;
}

/** Answered by `Done` when all is durable and visible, or by `Stopped`. */
export interface CommitEffect {
  readonly type: 'Commit';
}

/** Discards all writes and frees the locks; answered by `Done`. */
export interface RollbackEffect {
  readonly type: 'Rollback';
}

/** The options with which a script begins its transaction. */
export interface TransactionOptions {
  readonly locking: 'pessimistic' | 'optimistic';
  readonly asyncRelease: boolean;
  /** The timeout from admission on: 1 … 300,000. The evaluation enforces it; the transaction may use it for its leases. */
  readonly timeoutMs: number;
  /** How long to wait to be admitted, 0 … 30,000; absent for the node's default. */
  readonly admissionWaitMs?: number;
  /** Reads show this instant, in milliseconds since 1970; absent for now. */
  readonly snapshotMs?: number;
  /** Absent for `none`. Reads are validated at commit with either value. */
  readonly readValidation?: 'none' | 'trackAndValidate';
  /** `durable` aborts at an ephemeral write; absent for `bestEffort`. */
  readonly decisionDurability?: 'bestEffort' | 'durable';
  /** If absent, the priority of the request applies. */
  readonly priority?: Priority;
}

export const PRIORITIES = ['background', 'low', 'normal', 'high', 'critical'] as const;
/** The priority of a script's transaction. */
export type Priority = (typeof PRIORITIES)[number];

/** An exclusive lock on a key, or on all keys of a bucket, in one of the two key spaces. */
export type LockNeed =
  | { readonly type: 'Key'; readonly key: string; readonly ephemeral?: true }
  | { readonly type: 'Bucket'; readonly bucket: string; readonly ephemeral?: true };

/** An operation of a script on the store. */
export type StoreOperation = ScriptSet | ScriptDelete | ScriptExtend | ScriptPointRead | ScriptPageRead;

/** A script writes a key. */
export interface ScriptSet {
  readonly type: 'Set';
  readonly key: string;
  readonly value: Uint8Array;
  /** A sum of `SetFlag` bits. All conditions must hold. */
  readonly flags: number;
  /** Only with `SetFlag.ifEqualToValue`. An absent key, and a value of null, compare as zero bytes. */
  readonly compareValue?: Uint8Array;
  /** Only with `SetFlag.ifEqualToRevision`. -1 matches a key that was never written; a lower number matches no key. */
  readonly compareRevision?: number;
  /** Absent for never, whatever the key had before. */
  readonly expiresMs?: number;
  readonly ephemeral?: true;
}

/** A script deletes a key. */
export interface ScriptDelete {
  readonly type: 'Delete';
  readonly key: string;
  readonly ephemeral?: true;
}

/** A script gives a key a new time to live. */
export interface ScriptExtend {
  readonly type: 'Extend';
  readonly key: string;
  /** Counts from now; absent for never. */
  readonly expiresMs?: number;
  readonly ephemeral?: true;
}

/** A script reads one key. */
export interface ScriptPointRead {
  readonly type: 'Get' | 'Exists';
  readonly key: string;
  /** Exactly this revision, without its expiry; -1 for the newest that is committed. Own writes are not seen. */
  readonly revision?: number;
  /** As it was at the end of this millisecond since 1970; own writes are not seen. Not together with `revision`. */
  readonly asOfMs?: number;
  readonly ephemeral?: true;
}

/**
 * Reads the live keys of a bucket, in the order of their code units: all `b/…` without a further slash. With `Scan`, reads all
 * live keys of the cluster with the prefix, in any order; in a transaction that includes its own writes.
 */
export interface ScriptPageRead {
  readonly type: 'Bucket' | 'Scan';
  readonly prefix: string;
  /** With more keys, the script fails. */
  readonly limit: number;
  readonly asOfMs?: number;
  readonly ephemeral?: true;
}

/** The answer to one effect. */
export type Answer =
  | { readonly type: 'Begun' }
  /** `revision` is that of the script's last write, if it becomes known only with the commit. */
  | { readonly type: 'Done'; readonly revision?: number | undefined }
  | {
      readonly type: 'Answered';
      readonly code: ScriptCode;
      readonly entries: readonly Entry[];
      readonly reason?: string;
    }
  /**
   * The effect failed, and the transaction is over. The code is `aborted` (for conflicts, locks that others hold, and writes in a
   * snapshot), `admissionRefused`, `mustRetry` or `errored`. Nothing was written, except perhaps after `errored` for a Commit.
   * An operation that no repetition can complete has `invalidInput`, which ends the script as `errored`.
   */
  | { readonly type: 'Stopped'; readonly code: ScriptCode; readonly reason: string };

/** One key as an answer shows it. */
export interface Entry {
  readonly key?: string;
  /** Absent if the operation returns no value, or the key does not exist. */
  readonly value?: Uint8Array;
  /** -1 for a key that was never written. */
  readonly revision: number;
  readonly expires?: Timestamp;
  readonly lastModified?: Timestamp;
}
