/** The only error type of the client. It names the operation and the cause, and says whether the operation may have taken effect. */

import type { CommitRefusal } from '../../../core/machine/commit-refusal.js';
import { UNKNOWN_OUTCOME } from '../../../core/machine/refusals.js';

/** Why an operation failed. */
export type WavetankErrorCode =
  /** The request is invalid. */
  | 'invalidInput'
  /** The token or certificate is missing, unknown, expired or revoked. */
  | 'unauthenticated'
  /** None of the user's roles allows the operation. */
  | 'permissionDenied'
  /** No node could be reached, or none could answer in time. */
  | 'unavailable'
  /** The nodes answered "try again" until the timeout, or they are overloaded. */
  | 'mustRetry'
  /** The node could not execute the operation; `reason` says why. */
  | 'errored'
  /** The cluster aborted the transaction. Nothing was committed, so it can be retried. Also used for a cancelled run of a workflow. */
  | 'aborted'
  /** From `locks.acquireOrThrow`: another owner holds the lock. From a transaction: another transaction does. */
  | 'alreadyLocked'
  /** Only from transactions and scripts: too many are in progress, so this one was not started. */
  | 'admissionRefused'
  /** Only from transactions, watches, mirrors and holds: too many keys, locks, watches or holds. A retry does not help; a transaction stays open. */
  | 'limitReached'
  /** The caller's `AbortSignal` was aborted. */
  | 'cancelled'
  /** The client or the mirror was closed. */
  | 'closed'
  /** Only from `extend` of a lock: nobody holds the lock. */
  | 'lockDoesNotExist'
  /** Only from `extend` of a lock: another owner holds the lock. */
  | 'invalidOwner'
  /** Only from `create` of a sequence that exists, and from `start` of a workflow run that was already started with another input. */
  | 'alreadyExists'
  /** Only from sequences and workflow runs: no sequence or run has this name. */
  | 'notFound'
  /** Only from sequences: fewer values are left than were asked for. */
  | 'maxValueExceeded'
  /**
   * Only from entities: the handler threw, did not return, or returned a value that cannot be stored. The state has not changed.
   * Also used when a workflow run has failed.
   */
  | 'handlerFailed'
  /** Only from watches with `resume: false`: the watch has fallen behind or lost its node, so later changes may be missing. */
  | 'lagged'
  /** Only from watches: the missed changes are no longer kept. */
  | 'historyUnavailable'
  /** A node gave an answer that this client does not understand. */
  | 'unexpected';

/** The constructor argument of `WavetankError`. */
export interface WavetankErrorDetails {
  readonly operation: string;
  readonly code: WavetankErrorCode;
  readonly reason: string;
  readonly isOutcomeUnknown?: boolean;
  readonly attempts?: number;
  readonly endpoint?: string;
  readonly cause?: unknown;
  readonly refusal?: CommitRefusal | undefined;
  readonly retryAfterMs?: number | undefined;
}

/**
 * The error of every failed client operation. `code` says why it failed.
 *
 * @example
 * ```ts
 * try {
 *   await client.locks.extend('jobs/nightly', 'somebody', 5_000);
 * } catch (error) {
 *   if (!isWavetankError(error)) throw error;
 *   console.log(error.code, error.operation, error.isOutcomeUnknown);
 *   //=> lockDoesNotExist ExtendLock jobs/nightly false
 * }
 * ```
 */
export class WavetankError extends Error {
  override readonly name = 'WavetankError';
  readonly code: WavetankErrorCode;
  /** The operation and its subject, such as `Set users/17`. */
  readonly operation: string;
  /** The reason that the node or the network gave. */
  readonly reason: string;
  /** True for a write that may have taken effect, or may still do so. False only if no attempt had an effect. */
  readonly isOutcomeUnknown: boolean;
  /** The number of attempts. */
  readonly attempts: number;
  /** The node that answered last; absent if none did. */
  readonly endpoint?: string;
  /** Only from a commit: why it was refused, such as `conflict` or `lostLock`. */
  readonly refusal?: CommitRefusal;
  /** Only if the call was refused under overload, and had no effect: the least time to wait before it is repeated. */
  declare readonly retryAfterMs?: number;

  constructor(details: WavetankErrorDetails) {
    const { operation, code, reason, isOutcomeUnknown = false } = details;
    const doubt = isOutcomeUnknown && !reason.endsWith(UNKNOWN_OUTCOME) ? UNKNOWN_OUTCOME : '';
    super(`${operation}: ${reason}${doubt}`, details.cause === undefined ? {} : { cause: details.cause });
    this.code = code;
    this.operation = operation;
    this.reason = reason;
    this.isOutcomeUnknown = isOutcomeUnknown;
    this.attempts = details.attempts ?? 0;
    if (details.endpoint !== undefined) this.endpoint = details.endpoint;
    if (details.refusal !== undefined) this.refusal = details.refusal;
    const isRefused = !isOutcomeUnknown && (code === 'mustRetry' || code === 'unavailable');
    if (isRefused && details.retryAfterMs !== undefined) this.retryAfterMs = details.retryAfterMs;
  }

  /**
   * Makes `instanceof` true also for an error from another copy of this class. Two copies are loaded when a test gives an
   * embedded node to code that uses `wavetank-client`.
   */
  static override [Symbol.hasInstance](value: unknown): boolean {
    if (super[Symbol.hasInstance](value)) return true;
    return this === WavetankError && value instanceof Error && value.name === 'WavetankError';
  }
}

/** Tells whether an error is a `WavetankError`. */
export function isWavetankError(error: unknown): error is WavetankError {
  return error instanceof WavetankError;
}

/** Marks the error of one step as having an unknown outcome, because an earlier step of the operation may have taken effect. */
export function afterPossibleEffect(error: unknown): unknown {
  if (!isWavetankError(error) || error.isOutcomeUnknown) return error;
  const { operation, code, reason, attempts, endpoint, cause, refusal } = error;
  const details = { operation, code, reason, attempts, cause, refusal, isOutcomeUnknown: true };
  return new WavetankError(endpoint === undefined ? details : { ...details, endpoint });
}
