/** Sessions, and transactions that are retried after a conflict. */

import { randomUUID } from 'node:crypto';

import {
  SessionCode,
  type ConflictPolicy,
  type TransactionPriority,
} from '../../../core/transactions/calls.js';
import type { CallOptions } from '../../service/client/call-options.js';
import { afterPossibleEffect, isWavetankError, WavetankError } from '../../service/client/error.js';
import type { BeginRequest, ClientPort } from './port.js';
import { unexpectedAnswer } from './request.js';
import { persist } from './retry-policy.js';
import { sleepUnlessAborted } from '../../service/client/sleep.js';
import { createSession, type Session } from './session.js';
import { timestampOf, type Moment } from './values.js';

/** The options of `client.begin`. `timeoutMs` and `signal` count for each operation of the session. */
export interface BeginOptions extends CallOptions {
  /** Default `pessimistic`: keys are locked before they are read or written. */
  readonly locking?: 'pessimistic' | 'optimistic';
  /** How long the session may take, in milliseconds, from when it is admitted. Default 5,000; at most 300,000. */
  readonly lifetimeMs?: number;
  /** How long to wait for another transaction's lock. Default 3,000, and never longer than the session. */
  readonly lockWaitMs?: number;
  /** How long `begin` waits if the node already has too many transactions in progress, in milliseconds. Default 5,000; at most 30,000. */
  readonly admissionWaitMs?: number;
  /** Reads everything as of this moment. The session is then read-only. */
  readonly at?: Moment;
  /** Refuse writes to ephemeral keys, which a leader may lose. Default false. */
  readonly durable?: boolean;
  /** Accepted as in Kahuna, but without effect: a commit is always answered once its decision is durable. Default false. */
  readonly asyncRelease?: boolean;
  /** Default `normal`. */
  readonly priority?: TransactionPriority;
  /**
   * With `yield`, another writer may take over a key that this session has locked or written, and this session is then aborted.
   * Default `normal`.
   */
  readonly conflictPolicy?: ConflictPolicy;
  /** A label for the watch events of its writes, of at most 64 characters. Nodes keep it only with `transactionOriginTags`. */
  readonly origin?: string;
}

/** The options of `client.transaction`. */
export interface TransactionOptions extends BeginOptions {
  /** The maximum number of attempts. Default 10. */
  readonly attempts?: number;
}

/**
 * Transactions over any keys, in any partitions.
 *
 * @example
 * ```ts
 * await client.keys.set('accounts/ada', '100');
 * await client.keys.set('accounts/bob', '0');
 *
 * const left = await client.transaction(async (tx) => {
 *   const ada = Number(await tx.getText('accounts/ada'));
 *   const bob = Number(await tx.getText('accounts/bob'));
 *   await tx.set('accounts/ada', `${ada - 30}`);
 *   await tx.set('accounts/bob', `${bob + 30}`);
 *   return ada - 30;
 * });
 * console.log(left, await client.keys.getText('accounts/bob')); //=> 70 30
 *
 * {
 *   await using session = await client.begin({ locking: 'optimistic' });
 *   await session.set('accounts/ada', '0');
 * } // rolled back here, since it was not committed
 * console.log(await client.keys.getText('accounts/ada')); //=> 70
 * ```
 */
export interface Transactions {
  /** Begins a session, which is rolled back when it is disposed of without a commit. @throws WavetankError */
  begin(options?: BeginOptions): Promise<Session>;
  /**
   * Runs the callback in a session and commits it, unless the callback has committed or rolled back. After a conflict the callback runs
   * again in a new session, so it must have no other side effects.
   *
   * @returns the result of the attempt that committed.
   * @throws WavetankError with `aborted` when no attempt committed; and whatever else the work throws.
   */
  transaction<T>(work: (session: Session) => Promise<T>, options?: TransactionOptions): Promise<T>;
}

const LIFETIME_MS = 5_000;
const LOCK_WAIT_MS = 3_000;
const ATTEMPTS = 10;
/** The median pause after the first attempt. It doubles with each attempt, up to a maximum. */
const MEDIAN_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 500;

export interface TransactionsContext {
  readonly port: ClientPort;
  readonly timeoutMs: number;
  /** Called with errors on disposal, which no caller awaits. */
  readonly onBackgroundError: (error: unknown) => void;
}

export function createTransactions({
  port,
  timeoutMs,
  onBackgroundError,
}: TransactionsContext): Transactions {
  async function begin(options: BeginOptions = {}): Promise<Session> {
    const { signal, lifetimeMs = LIFETIME_MS, at } = options;
    const ask = beginAsk(options);
    const common = {
      timeoutMs: options.timeoutMs ?? timeoutMs,
      ...(signal === undefined ? {} : { signal }),
    };
    const settled = await persist(port, ask, common);
    const { code, id, reason } = settled.answer;
    if (code === SessionCode.admissionRefused)
      throw new WavetankError({
        operation: 'Begin of a transaction',
        code: 'admissionRefused',
        reason: reason ?? 'too many are under way',
        attempts: settled.attempts,
        endpoint: settled.endpoint,
      });
    if (code !== SessionCode.set || id === undefined) throw unexpectedAnswer(ask, settled);
    return createSession({
      port,
      handle: { id, coordinatorKey: ask.coordinatorKey },
      near: settled.endpoint,
      ...common,
      lockWaitMs: Math.min(options.lockWaitMs ?? LOCK_WAIT_MS, lifetimeMs > 0 ? lifetimeMs : LIFETIME_MS),
      locksReads: options.locking !== 'optimistic' && at === undefined,
      yields: options.conflictPolicy === 'yield',
      onBackgroundError,
    });
  }

  async function transaction<T>(
    work: (session: Session) => Promise<T>,
    options: TransactionOptions = {},
  ): Promise<T> {
    const { attempts = ATTEMPTS, signal } = options;
    for (let attempt = 1; ; attempt += 1) {
      await using session = await begin(options);
      try {
        const result = await doWork(work, session);
        if (session.state === 'open') await session.commit();
        return result;
      } catch (error) {
        if (!isWorthAnother(error)) throw error;
        if (attempt >= attempts) throw gaveUp(attempt, error);
      }
      if (session.state === 'open') await session.rollback().catch(onBackgroundError);
      await sleepUnlessAborted(pauseAfter(attempt), signal);
    }
  }

  return { begin, transaction };
}

/**
 * Runs the callback. If it throws after it has committed the session itself, the error gets an unknown outcome, so that the
 * callback is not run again.
 */
async function doWork<T>(work: (session: Session) => Promise<T>, session: Session): Promise<T> {
  try {
    return await work(session);
  } catch (error) {
    throw session.state === 'committed' || session.state === 'unknown' ? afterPossibleEffect(error) : error;
  }
}

function beginAsk(options: BeginOptions): BeginRequest {
  const { locking = 'pessimistic', lifetimeMs = LIFETIME_MS, admissionWaitMs = 0, at } = options;
  const { durable = false, asyncRelease = false, priority = 'normal', conflictPolicy, origin } = options;
  return {
    type: 'Begin',
    coordinatorKey: randomUUID(),
    options: {
      locking,
      timeoutMs: lifetimeMs,
      admissionWaitMs,
      readValidation: 'none',
      decisionDurability: durable ? 'durable' : 'bestEffort',
      ...(at === undefined ? {} : { readTimestamp: timestampOf(at) }),
      asyncRelease,
      priority,
      ...(conflictPolicy === undefined ? {} : { conflictPolicy }),
      ...(origin === undefined ? {} : { origin }),
    },
  };
}

const AGAIN: readonly string[] = ['aborted', 'mustRetry', 'alreadyLocked'];

/** Whether the transaction had no effect, and a retry may succeed. */
function isWorthAnother(error: unknown): error is WavetankError {
  return isWavetankError(error) && AGAIN.includes(error.code) && !error.isOutcomeUnknown;
}

function gaveUp(attempts: number, cause: WavetankError): WavetankError {
  const reason = `gave up after ${attempts} attempts: ${cause.operation}: ${cause.reason}`;
  return new WavetankError({
    operation: 'Transaction',
    code: 'aborted',
    reason,
    attempts,
    cause,
    refusal: cause.refusal,
  });
}

/** The pause has a jitter of ±50 %, so that conflicting transactions do not collide again. */
function pauseAfter(attempt: number): number {
  return Math.min(LONGEST_PAUSE_MS, MEDIAN_PAUSE_MS * 2 ** (attempt - 1) * (0.5 + Math.random()));
}
