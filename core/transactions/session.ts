/**
 * A session: a pure state machine between a client's calls and the partitions that have the keys.
 *
 * Its effects are requests, replies, and the time of its next turn; the node carries them out. A session may be lost at any time:
 * then the transaction is aborted, unless a partition has recorded its commit.
 */

import { emptyOrderedMap } from '../collections/ordered-map.js';
import { emptyRadixArray, radixDelete, radixGet } from '../collections/radix-array.js';
import { unreachable } from '../machine/assert.js';
import { monotonicMs, type MonotonicMs } from '../machine/units.js';
import type { TransactionId } from '../operations/transaction-command.js';
import type { Timestamp } from '../clock/hybrid-clock.js';
import type { SessionOptions } from './calls.js';
import { conclude, jobAnswered, nextRetryOf, retryJobs } from './commit.js';
import { abandon, finalize, stepCommit } from './finalize.js';
import { answerOf, answerLateCallers } from './verdict.js';
import { askForBlockers, blockerTold, renewLocks } from './locks.js';
import { operate, operationAnswered } from './operate.js';
import type { Verdict } from './commit-state.js';
import type { SessionContext, SessionInput, SessionState, SessionStep } from './session-state.js';
import { openSessionTurn, reply, type SessionTurn } from './session-turn.js';

export interface NewSession {
  readonly id: TransactionId;
  readonly stamp: Timestamp;
  /** The options after `effectiveOptions` has applied defaults and limits. */
  readonly options: SessionOptions;
  readonly now: MonotonicMs;
}

/** A session is removed this long after its timeout, in milliseconds, because its client may be late. */
export const REAP_GRACE_MS = 15_000;

/** A new session. Its timeout starts now. */
export function newSession({ id, stamp, options, now }: NewSession): SessionState {
  const endsAt = monotonicMs(now + options.timeoutMs + REAP_GRACE_MS);
  return {
    id,
    stamp,
    options,
    endsAt,
    phase: { type: 'Open' },
    operations: emptyOrderedMap(),
    pending: 0,
    keys: emptyOrderedMap(),
    ranges: emptyOrderedMap(),
    stagedBytes: 0,
    locks: emptyOrderedMap(),
    lockedAt: emptyOrderedMap(),
    asks: emptyRadixArray(),
    nextAsk: 0,
    wakeAt: endsAt,
  };
}

export function stepSession(state: SessionState, input: SessionInput, context: SessionContext): SessionStep {
  const turn = openSessionTurn(state, context);
  handle(turn, input);
  // A session that is ending does not wait for locks.
  if (turn.session.phase.type !== 'Open' && turn.session.waits !== undefined) delete turn.session.waits;
  turn.session.wakeAt = wakeAtOf(turn);
  return { state: turn.session, effects: turn.effects };
}

function handle(turn: SessionTurn, input: SessionInput): void {
  const { session } = turn;
  if (session.phase.type === 'Over') return;
  switch (input.type) {
    case 'Called': {
      const verdict = expire(turn);
      return verdict === undefined ? called(turn, input) : calledTooLate(turn, input, verdict);
    }
    case 'Answered': {
      const asked = radixGet(session.asks, input.ask);
      if (asked === undefined) return;
      session.asks = radixDelete(session.asks, input.ask);
      const { told } = input;
      if (asked.type === 'ForOperation') operationAnswered(turn, asked, told);
      if (asked.type === 'Blocker') blockerTold(turn, asked.operationId, told);
      if (asked.type !== 'ForFinalizing') return;
      const outcome = told.type === 'Told' ? told.outcome : undefined;
      const isByPartition = told.type === 'Told' && told.isByPartition;
      return stepCommit(turn, (commit) => jobAnswered(commit, asked, outcome, told.reason, isByPartition));
    }
    case 'Voted':
      return stepCommit(turn, (commit) => conclude(commit, input.verdict));
    case 'TimeCame':
      return timeCame(turn);
    case 'Probed':
      return askForBlockers(turn);
    case 'Condemned':
      return abandon(turn, { type: 'Aborted', refusal: 'conflict', reason: input.reason });
    default:
      return unreachable(input);
  }
}

function called(turn: SessionTurn, { caller, call, until }: Extract<SessionInput, { type: 'Called' }>): void {
  switch (call.type) {
    case 'OperateInTransaction':
      return operate(turn, caller, call);
    case 'CommitTransaction':
      return finalize(turn, { caller, wish: 'commit', until });
    case 'RollbackTransaction':
      return finalize(turn, { caller, wish: 'rollback', until });
    default:
      return unreachable(call);
  }
}

function calledTooLate(
  turn: SessionTurn,
  { caller, call }: Extract<SessionInput, { type: 'Called' }>,
  verdict: Verdict,
): void {
  const wish = call.type === 'RollbackTransaction' ? 'rollback' : 'commit';
  reply(turn, caller, answerOf(verdict, wish, undefined));
}

/** Aborts a session after its timeout, unless its commit has started. Returns the verdict if it was aborted now. */
function expire(turn: SessionTurn): Verdict | undefined {
  const { session, context } = turn;
  const { phase, endsAt, options } = session;
  if (context.now.monotonic < endsAt || (phase.type !== 'Open' && phase.type !== 'Draining'))
    return undefined;
  const reason = `the transaction ran into its timeout of ${options.timeoutMs} ms`;
  const verdict: Verdict = { type: 'Aborted', refusal: 'presumedAbort', reason };
  abandon(turn, verdict);
  return verdict;
}

function timeCame(turn: SessionTurn): void {
  const { session, context } = turn;
  if (expire(turn) !== undefined) return;
  answerLateCallers(turn);
  if (session.renewAt !== undefined && session.renewAt <= context.now.monotonic) renewLocks(turn);
  stepCommit(turn, retryJobs);
}

function wakeAtOf({ session }: SessionTurn): MonotonicMs | undefined {
  const { phase, endsAt, renewAt } = session;
  if (phase.type === 'Over') return undefined;
  let wakeAt: number = phase.type === 'Finalizing' ? Number.POSITIVE_INFINITY : endsAt;
  if (renewAt !== undefined) wakeAt = Math.min(wakeAt, renewAt);
  if (phase.type !== 'Open') for (const { until } of phase.waiters) wakeAt = Math.min(wakeAt, until);
  if (phase.type === 'Finalizing') wakeAt = Math.min(wakeAt, nextRetryOf(phase));
  return wakeAt === Number.POSITIVE_INFINITY ? undefined : monotonicMs(wakeAt);
}
