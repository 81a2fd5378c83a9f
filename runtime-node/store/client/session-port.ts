/**
 * The transport of a session. It sends each request through the client's transport as part of the transaction, first to the node
 * that began the session.
 *
 * If a request meets another transaction's lock, a request for that lock waits at the leader until the session's turn has come. The
 * first request is then sent again, under the same operation id. So a write is never under way while it waits. An answer that ends the transaction is thrown as an error.
 */

import {
  SessionCode,
  type LockInTransaction,
  type TransactionHandle,
} from '../../../core/transactions/calls.js';
import { changesSomething, describeAsk } from './request.js';
import { WavetankError, type WavetankErrorCode } from '../../service/client/error.js';
import { sleepUnlessAborted } from '../../service/client/sleep.js';
import type {
  AnswerTo,
  ClientRequest,
  AskInSession,
  Attempt,
  AttemptLimits,
  ClientPort,
  InSessionOutcome,
  InSessionRequest,
  Prepared,
} from './port.js';
import { KeyValueCode, type KeyValueWrite } from '../../../core/operations/key-value-command.js';
import { MAX_WAIT_MS } from '../../../core/operations/transaction-command.js';
import { spaceOf } from './key-options.js';

export type CarriedRead = Extract<Attempt<InSessionRequest>, { readonly type: 'Answered' }>;

export interface SessionPortOptions {
  readonly handle: TransactionHandle;
  /** The endpoint that began the session. */
  readonly near: string;
  /** How long to wait for another transaction's lock. */
  readonly lockWaitMs: number;
  /** Takes the lock that the request needs first, if any. Resolves with the answer to the request if that came with the lock. */
  readonly lockFor: (
    ask: AskInSession,
    limits: AttemptLimits,
  ) => Promise<CarriedRead | undefined> | undefined;
  /** The reason why the session accepts no more operations; undefined while it is open. */
  readonly over: () => string | undefined;
  /** Called when a node reports that the session is aborted. */
  readonly onAborted: () => void;
}

/** The least time of a wait. It grows while nodes answer at once: they have no room for a waiter. */
const FIRST_PAUSE_MS = 1;
const LONGEST_PAUSE_MS = 50;

const FAILURES: Readonly<Record<number, readonly [WavetankErrorCode, string]>> = {
  [SessionCode.aborted]: ['aborted', 'the transaction was aborted'],
  [SessionCode.alreadyLocked]: ['alreadyLocked', 'another transaction holds it'],
  [SessionCode.mutationLimitReached]: [
    'limitReached',
    'the transaction has too many keys (maxTransactionMutations)',
  ],
  [SessionCode.errored]: ['errored', 'the node could not do it'],
};

/** The code of the outcome. For a batch, it is the most severe code of its rows. */
function codeIn({ code, answer }: InSessionOutcome): number {
  if (!('rows' in answer)) return code;
  const codes = answer.rows.map((row): number => row.code);
  return INFORMATIVE_CODES.find((candidate) => codes.includes(candidate)) ?? code;
}

const INFORMATIVE_CODES = [
  SessionCode.aborted,
  SessionCode.mutationLimitReached,
  SessionCode.alreadyLocked,
  SessionCode.mustRetry,
];

/** The lock for which a request was refused. */
function refusedLock(ask: AskInSession, { answer }: InSessionOutcome): LockInTransaction {
  if (ask.type === 'LockInTransaction')
    return { type: ask.type, need: ask.need, leaseMs: ask.leaseMs, ...spaceOf(ask) };
  const rows: readonly { readonly code: number }[] = 'rows' in answer ? answer.rows : [];
  const write =
    ask.type === 'DeleteMany'
      ? ask.items[rows.findIndex(({ code }) => code === SessionCode.alreadyLocked)]
      : ask;
  const { key, ...options } = write as KeyValueWrite;
  return { type: 'LockInTransaction', need: { type: 'KeyLock', key }, leaseMs: 0, ...spaceOf(options) };
}

export interface SessionPort extends ClientPort {
  /**
   * Describes a write that has failed, but that the node may have added to the transaction, wholly or in part. Undefined if there
   * is none.
   */
  writeInDoubt(): string | undefined;
}

/** Whether the node may have added all or part of a write to the transaction, although the attempt failed. */
function leavesDoubt(got: Attempt<InSessionRequest>): boolean {
  if (got.type !== 'Answered') return got.type === 'Failed' && got.sent;
  const { answer } = got.answer;
  if (got.answer.code === SessionCode.mustRetry) return got.retryAfterMs === undefined;
  if (!('rows' in answer)) return false;
  return answer.rows.some(({ code }) => code === KeyValueCode.deleted || code === KeyValueCode.mustRetry);
}

export function createSessionPort(port: ClientPort, options: SessionPortOptions): SessionPort {
  const { handle, near, lockWaitMs, lockFor, over, onAborted } = options;
  const inDoubt = new Set<ClientRequest>();

  function prepare<A extends ClientRequest>(ask: A): Prepared<A> {
    const inner = ask as AskInSession;
    /** A get that its lock has carried is never sent. */
    let prepared: Prepared<InSessionRequest> | undefined;
    let waitUntil: number | undefined;
    let pauseMs = FIRST_PAUSE_MS;

    /** The answer does not matter: the request that follows learns what has happened. */
    async function awaitTurn(lock: LockInTransaction, until: number, limits: AttemptLimits): Promise<void> {
      const since = performance.now();
      // The request that follows needs some of the call's time.
      const waitMs = Math.floor(Math.min(MAX_WAIT_MS, until - since + 1, limits.timeoutMs / 2));
      const waiting = port.prepare({ type: 'InSession', handle, ask: { ...lock, waitMs } }, near);
      await waiting.attempt(limits);
      waiting.giveUp?.();
      const leftMs = Math.min(since + pauseMs, until) - performance.now();
      if (leftMs <= 0) return;
      pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS);
      if (leftMs >= FIRST_PAUSE_MS) await sleepUnlessAborted(leftMs, limits.signal);
    }

    function send(limits: AttemptLimits): Promise<Attempt<InSessionRequest>> {
      prepared ??= port.prepare({ type: 'InSession', handle, ask: inner }, near);
      return prepared.attempt(limits);
    }

    function failure(code: WavetankErrorCode, reason: string, endpoint?: string): WavetankError {
      const from = endpoint === undefined ? {} : { endpoint };
      return new WavetankError({ operation: describeAsk(ask), code, reason, ...from });
    }

    async function attempt(limits: AttemptLimits): Promise<Attempt<A>> {
      const reason = over();
      if (reason !== undefined) throw failure('aborted', reason);
      const deadline = performance.now() + limits.timeoutMs;
      let carried = await lockFor(inner, limits);
      waitUntil ??= performance.now() + lockWaitMs;
      for (;;) {
        if (limits.signal?.aborted === true)
          return { type: 'Failed', reason: 'cancelled by the caller', endpoint: near, sent: false };
        const timeoutMs = Math.max(0, deadline - performance.now());
        const got = carried ?? (await send({ ...limits, timeoutMs }));
        carried = undefined;
        if (changesSomething(ask) && leavesDoubt(got)) inDoubt.add(ask);
        if (got.type !== 'Answered') return got;
        const { answer, reason: why } = got.answer;
        const code = codeIn(got.answer);
        if (code === SessionCode.alreadyLocked && performance.now() < Math.min(waitUntil, deadline)) {
          const left = { ...limits, timeoutMs: deadline - performance.now() };
          await awaitTurn(refusedLock(inner, got.answer), Math.min(waitUntil, deadline), left);
          continue;
        }
        if (code === SessionCode.aborted) onAborted();
        const failed = FAILURES[code];
        if (failed !== undefined) throw failure(failed[0], why ?? failed[1], got.endpoint);
        if (code !== SessionCode.mustRetry) inDoubt.delete(ask);
        const told = { ...answer, code, ...(why === undefined ? {} : { reason: why }) };
        // The cast is safe, because the inner answer has the type that belongs to the inner request.
        return { ...got, answer: told as unknown as AnswerTo<A> };
      }
    }
    return { attempt, hasAnswer: () => prepared?.hasAnswer?.() === true };
  }

  return {
    breadth: port.breadth,
    isTentative: true,
    prepare,
    writeInDoubt: () => [...inDoubt].map(describeAsk)[0],
    isClosed: () => port.isClosed(),
    close: () => Promise.resolve(),
  };
}
