/**
 * The retry loop of the client. It retries a request through dead nodes, elections and overload, until a final answer, the
 * timeout or an abort. It tracks whether a write may have taken effect, so that an error reports exactly what is known.
 */

import { codeOfRefusal } from '../../adapter/support/refusal.js';
import { EARLY_TIMER_MS, isOver, NO_ROOM_RETRY_MS } from '../../service/client/attempts.js';
import type { CallOptions } from '../../service/client/call-options.js';
import { WavetankError, type WavetankErrorCode } from '../../service/client/error.js';
import type { Attempt, ClientPort, ClientRequest, OperationId, Settled } from './port.js';
import { changesSomething, describeAsk, isMustRetry } from './request.js';
import { describeTroubles } from '../../service/client/troubles.js';
import { FORGOTTEN_CALL } from '../../../core/operations/marked-call.js';
import { isUnknownOutcome, withoutOutcome } from '../../../core/operations/unknown-outcome.js';
import { signalOf, sleepUnlessAborted } from '../../service/client/sleep.js';

export interface RetryPolicy extends CallOptions {
  readonly timeoutMs: number;
  /** If true, each "try again" from a node restarts the timeout. The operation then ends only when no node answers, or by its signal. */
  readonly isPatient?: boolean;
  /** Whether a write whose answer was lost may be retried. Default true. */
  readonly mayRepeat?: boolean;
  /** A second execution does no harm. So the write is also repeated if its partition has forgotten the earlier attempts. */
  readonly isIdempotent?: boolean;
  /** The operation id to use, instead of a new one. */
  readonly operationId?: OperationId;
  /** The endpoint to ask first. */
  readonly near?: string;
  /** The longest wait for one node while others remain to be asked. For requests that become useless sooner than `timeoutMs`. */
  readonly attemptMs?: number;
  /** The pause between rounds starts at `firstPauseMs`, and doubles up to `longestPauseMs`. */
  readonly firstPauseMs?: number;
  readonly longestPauseMs?: number;
}

const FIRST_PAUSE_MS = 20;
const LONGEST_PAUSE_MS = 500;
/** The shortest time that an attempt waits for one node. A healthy node answers sooner than this, even when it is busy. */
const MIN_TIMEOUT_MS = 200;

/** Retries until there is a final answer, which can have any code except "try again". @throws WavetankError */
export async function persist<A extends ClientRequest>(
  port: ClientPort,
  ask: A,
  policy: RetryPolicy,
): Promise<Settled<A>> {
  const { timeoutMs, signal, isPatient = false, mayRepeat = true } = policy;
  const operation = describeAsk(ask);
  let startedAt = performance.now();
  const isWrite = changesSomething(ask) && port.isTentative !== true;
  let prepared = port.prepare(ask, policy.near, policy.operationId);
  const troubles = new Map<string, string>();
  let deadline = startedAt + timeoutMs;
  let attempts = 0;
  let mayHaveHappened = false;
  let wasForgotten = false;
  let code: WavetankErrorCode = 'unavailable';
  /** Set while the last word of the nodes is that they are overloaded. */
  let retryAfterMs: number | undefined;
  let pauseMs = policy.firstPauseMs ?? FIRST_PAUSE_MS;
  // No pause may take more than a quarter of the timeout.
  const longestPauseMs = Math.min(policy.longestPauseMs ?? LONGEST_PAUSE_MS, timeoutMs / 4);

  const isEnded = (): boolean => port.isClosed() || isAborted(signal);
  /** An attempt that was passed over counts as sent. Its end may show that it was not. */
  const isInDoubt = (): boolean => (mayHaveHappened &&= (prepared.giveUp?.() ?? true) || wasForgotten);
  const failed = (why: WavetankErrorCode, reason: string, cause?: unknown): WavetankError =>
    new WavetankError({
      operation,
      code: why,
      reason,
      attempts,
      isOutcomeUnknown: isInDoubt() && isWrite,
      cause,
      retryAfterMs,
    });
  const withTroubles = (why: string): string => {
    // A node speaks only of one attempt. Its "nothing was executed" is not true of a call whose other attempts are in doubt.
    const causes = [...troubles].map(([endpoint, trouble]) => [endpoint, withoutOutcome(trouble)] as const);
    const details = describeTroubles(isWrite && isInDoubt() ? new Map(causes) : troubles);
    return details === '' ? why : `${why} (${details})`;
  };
  const nobody = (): string => (code === 'unavailable' && !isInDoubt() ? 'no node can be reached: ' : '');
  const gaveUp = (why: string): WavetankError => failed(code, withTroubles(why));

  for (;;) {
    let hopeless = 0;
    for (let tried = 0; tried < port.breadth; tried += 1) {
      if (port.isClosed()) throw failed('closed', 'the client is closed');
      if (isAborted(signal))
        throw failed('cancelled', withTroubles('cancelled by the caller'), signal?.reason);
      const leftMs = deadline - performance.now();
      if (isOver(leftMs, attempts) && prepared.hasAnswer?.() !== true)
        throw gaveUp(`${nobody()}gave up after ${Math.round(timeoutMs)} ms`);
      attempts += 1;
      if (!mayHaveHappened) startedAt = performance.now();
      const got: Attempt<A> = await prepared.attempt({
        timeoutMs: leftMs,
        patienceMs: attemptTimeoutOf(leftMs, tried, port.breadth, policy.attemptMs),
        mayRepeat,
        isPatient,
        ...signalOf(signal),
      });
      const { endpoint } = got;
      if (got.type === 'Refused') {
        const refusal = codeOfRefusal(got.reason);
        // Another node may have executed an earlier attempt, because nodes can differ in their access rules, limits and releases.
        const isOutcomeUnknown = isWrite && mayHaveHappened;
        throw new WavetankError({
          operation,
          code: refusal,
          reason: got.reason,
          attempts,
          endpoint,
          isOutcomeUnknown,
        });
      }
      if (got.type === 'Failed' && got.hasNoRoom === true) {
        [code, retryAfterMs] = ['mustRetry', retryAfterMs ?? NO_ROOM_RETRY_MS];
        // The node's own refusal names its limit.
        if (!troubles.has(endpoint)) troubles.set(endpoint, got.reason);
        if (!isPatient) throw gaveUp('gave up early');
        deadline = performance.now() + timeoutMs;
        break;
      }
      if (got.type === 'Failed') {
        // If the deadline has cut this attempt short, the node's earlier problem is more informative, so it is kept.
        if (deadline - EARLY_TIMER_MS > performance.now() || !troubles.has(endpoint))
          troubles.set(endpoint, got.reason);
        mayHaveHappened ||= got.sent;
        hopeless += got.isHopeless === true ? 1 : 0;
        if (got.sent && !mayRepeat && isWrite && !isEnded()) throw gaveUp('its answer was lost');
        continue;
      }
      ({ retryAfterMs } = got);
      if (retryAfterMs === undefined && !isMustRetry(ask, got.answer)) {
        return {
          answer: got.answer,
          endpoint,
          attempts,
          wasUncertain: isWrite && mayHaveHappened,
          startedAt,
        };
      }
      if (got.isForgotten === true) {
        mayHaveHappened = true;
        if (policy.isIdempotent !== true) throw failed('unavailable', withTroubles(FORGOTTEN_CALL));
        prepared.giveUp?.();
        prepared = port.prepare(ask, policy.near, policy.operationId);
        wasForgotten = true;
      }
      code = 'mustRetry';
      troubles.set(endpoint, got.answer.reason ?? 'it asks to try again');
      mayHaveHappened ||=
        got.isUnexecuted !== true &&
        retryAfterMs === undefined &&
        (mayRepeat || isUnknownOutcome(got.answer));
      if (mayHaveHappened && !mayRepeat && isWrite) throw gaveUp('it is not safe to repeat');
      if (isPatient) deadline = performance.now() + timeoutMs;
      // Another node would only pass the request on to the same leader.
      if (retryAfterMs !== undefined) break;
    }
    if (hopeless === port.breadth) throw gaveUp('no node can be reached');
    const wantedMs = Math.max(pauseMs, Math.min(retryAfterMs ?? 0, longestPauseMs));
    await pause(Math.min(wantedMs, deadline - performance.now()), signal);
    pauseMs = Math.min(pauseMs * 2, longestPauseMs);
  }
}

/**
 * How long to wait for one node. The remaining time is shared equally between this node, the others in this round, and one more
 * attempt. So a silent node uses up only a part of the timeout, however short that is. A single node gets all of it.
 */
function attemptTimeoutOf(leftMs: number, tried: number, breadth: number, attemptMs = Infinity): number {
  if (breadth === 1) return leftMs;
  return Math.max(MIN_TIMEOUT_MS, Math.min(attemptMs, leftMs / (breadth - tried + 1)));
}

function isAborted(signal: AbortSignal | undefined): boolean {
  return signal?.aborted === true;
}

/** Waits, with a jitter of ±25 %, so that clients which were refused together do not retry together. */
async function pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
  await sleepUnlessAborted(ms * (0.75 + Math.random() / 2), signal);
}
