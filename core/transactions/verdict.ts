/** The result of a transaction: how its callers are answered, and how the session ends afterwards. */

import { SessionCode, type SessionAnswer } from './calls.js';
import { releaseAll } from './locks.js';
import type { Finalizing, Phase, Waiter } from './session-state.js';
import { nameOfParticipant, reply, type SessionTurn } from './session-turn.js';
import type { Verdict } from './commit-state.js';

/** The result is known: answers all callers. Requests to participants may still follow. */
export function announce(turn: SessionTurn, phase: Finalizing, verdict: Verdict): void {
  const { anchorKey } = phase;
  for (const { caller, wish } of phase.waiters) reply(turn, caller, answerOf(verdict, wish, anchorKey));
  turn.effects.push({ type: 'Ended', verdict, ...(anchorKey !== undefined && { anchorKey }) });
  turn.session.phase = { ...phase, waiters: [], verdict };
  if (verdict.type === 'Committed') releaseAll(turn, withoutLocks(turn.session.phase));
}

/** Answers callers that have waited long enough: the result is not known yet. */
export function answerLateCallers(turn: SessionTurn): void {
  const { session, context } = turn;
  const { phase } = session;
  if (phase.type !== 'Draining' && phase.type !== 'Finalizing') return;
  const staying = phase.waiters.filter(({ until }) => until > context.now.monotonic);
  if (staying.length === phase.waiters.length) return;
  const anchorKey = phase.type === 'Finalizing' ? phase.anchorKey : undefined;
  for (const { caller, until } of phase.waiters) {
    if (until > context.now.monotonic) continue;
    reply(turn, caller, {
      family: 'session',
      code: SessionCode.mustRetry,
      refusal: 'unresolved',
      ...(anchorKey !== undefined && { anchorKey }),
      reason: 'the transaction is not decided yet: ask again',
    });
  }
  session.phase = { ...phase, waiters: staying } satisfies Phase;
}

/** Ends the session and releases its locks. */
export function endSession(turn: SessionTurn): void {
  const { phase } = turn.session;
  turn.session.phase = { type: 'Over' };
  releaseAll(turn, withoutLocks(phase));
  turn.effects.push({ type: 'Gone' });
}

/** The answer to a caller. A rollback that came too late is answered with the result; it is not a failure. */
export function answerOf(
  verdict: Verdict,
  wish: Waiter['wish'],
  anchorKey: string | undefined,
): SessionAnswer {
  const anchor = anchorKey === undefined ? {} : { anchorKey };
  switch (verdict.type) {
    case 'Committed':
      if (verdict.revision !== undefined)
        return { family: 'session', code: SessionCode.committed, revision: verdict.revision };
      return {
        family: 'session',
        code: SessionCode.committed,
        ...anchor,
        ...(verdict.at !== undefined && { commitTimestamp: verdict.at }),
      };
    case 'Aborted':
      return wish === 'rollback'
        ? { family: 'session', code: SessionCode.rolledBack }
        : {
            family: 'session',
            code: SessionCode.aborted,
            refusal: verdict.refusal,
            reason: verdict.reason,
            ...anchor,
          };
    case 'RolledBack':
      return wish === 'rollback'
        ? { family: 'session', code: SessionCode.rolledBack }
        : {
            family: 'session',
            code: SessionCode.aborted,
            refusal: 'explicitRollback',
            reason: 'the transaction was rolled back',
            ...anchor,
          };
    case 'Unknown':
      return {
        family: 'session',
        code: SessionCode.errored,
        refusal: 'faulted',
        reason: verdict.reason,
        ...anchor,
      };
  }
}

/** Participants that release the transaction's locks themselves, when they apply its commit or its preparation. */
function withoutLocks(phase: Phase): ReadonlySet<string> {
  const names = new Set<string>();
  if (phase.type !== 'Finalizing' || phase.verdict?.type !== 'Committed') return names;
  for (const { participant, writes } of phase.parts) {
    if (writes.length > 0) names.add(nameOfParticipant(participant));
  }
  return names;
}
