/**
 * How long a client stays with one request: through nodes that are down, elections and overload, until there is a final
 * answer, its time is over, or the caller wants no more. It keeps count of whether a write may have happened, so that no
 * failure is told as more, or less, than is known.
 */

import { setTimeout as sleep } from 'node:timers/promises';

import { codeOfRefusal } from '../support/refusal.js';
import type { CallOptions } from './call-options.js';
import { WavetankError, type WavetankErrorCode } from './error.js';
import type { Attempt, ClientPort, ClientRequest, OperationId, Settled } from './port.js';
import { changesSomething, describeAsk, isMustRetry } from './request.js';
import { tellTroubles } from './troubles.js';
import { isUnknownOutcome } from '../../core/operations/unknown-outcome.js';

export interface RetryPolicy extends CallOptions {
  readonly timeoutMs: number;
  /** Each "try again" of a node starts the time anew: such an operation ends only when nobody answers, or by its signal. */
  readonly isPatient?: boolean;
  /** Whether a write whose answer was lost may be asked again. Default true. */
  readonly mayRepeat?: boolean;
  /** Instead of a new one. */
  readonly operationId?: OperationId;
  /** The endpoint to ask first. */
  readonly near?: string;
  /** No node is waited for longer than this while there are others to ask: for what loses its worth sooner than `timeoutMs`. */
  readonly attemptMs?: number;
  /** Pauses between rounds: doubled from the first to the longest. */
  readonly firstPauseMs?: number;
  readonly longestPauseMs?: number;
}

const FIRST_PAUSE_MS = 20;
const LONGEST_PAUSE_MS = 500;
/** A node that is well answers sooner than this, even when it is busy. */
const MIN_TIMEOUT_MS = 200;

/** The answer, whatever its code, but never "try again". @throws WavetankError */
export async function persist<A extends ClientRequest>(
  port: ClientPort,
  ask: A,
  policy: RetryPolicy,
): Promise<Settled<A>> {
  const { timeoutMs, signal, isPatient = false, mayRepeat = true } = policy;
  const operation = describeAsk(ask);
  const startedAt = performance.now();
  const isWrite = changesSomething(ask) && port.isTentative !== true;
  const prepared = port.prepare(ask, policy.near, policy.operationId);
  const troubles = new Map<string, string>();
  let deadline = startedAt + timeoutMs;
  let attempts = 0;
  let mayHaveHappened = false;
  let code: WavetankErrorCode = 'unavailable';
  let pauseMs = policy.firstPauseMs ?? FIRST_PAUSE_MS;
  // A pause is a small part of the time too.
  const longestPauseMs = Math.min(policy.longestPauseMs ?? LONGEST_PAUSE_MS, timeoutMs / 4);

  const isEnded = (): boolean => port.isClosed() || isAborted(signal);
  const failed = (why: WavetankErrorCode, reason: string, cause?: unknown): WavetankError =>
    new WavetankError({
      operation,
      code: why,
      reason,
      attempts,
      isOutcomeUnknown: isWrite && mayHaveHappened,
      cause,
    });
  const withTroubles = (why: string): string => {
    const details = tellTroubles(troubles);
    return details === '' ? why : `${why} (${details})`;
  };
  const nobody = (): string => (code === 'unavailable' && !mayHaveHappened ? 'no node can be reached: ' : '');
  const gaveUp = (why: string): WavetankError => failed(code, withTroubles(why));

  for (;;) {
    let hopeless = 0;
    for (let tried = 0; tried < port.breadth; tried += 1) {
      if (port.isClosed()) throw failed('closed', 'the client is closed');
      if (isAborted(signal))
        throw failed('cancelled', withTroubles('cancelled by the caller'), signal?.reason);
      const leftMs = deadline - performance.now();
      if (leftMs <= 0) throw gaveUp(`${nobody()}gave up after ${Math.round(timeoutMs)} ms`);
      attempts += 1;
      const got: Attempt<A> = await prepared.attempt({
        timeoutMs: leftMs,
        patienceMs: attemptTimeoutOf(leftMs, tried, port.breadth, policy.attemptMs),
        mayRepeat,
        ...signalOf(signal),
      });
      const { endpoint } = got;
      if (got.type === 'Refused') {
        const refusal = codeOfRefusal(got.reason);
        // Another node may have executed an earlier attempt: access, limits and releases can differ.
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
      if (got.type === 'Failed') {
        // An attempt that the deadline cut short says less of a node than what it answered before.
        if (deadline - EARLY_TIMER_MS > performance.now() || !troubles.has(endpoint))
          troubles.set(endpoint, got.reason);
        mayHaveHappened ||= got.sent;
        hopeless += got.isHopeless === true ? 1 : 0;
        if (got.sent && !mayRepeat && isWrite && !isEnded()) throw gaveUp('its answer was lost');
        continue;
      }
      if (!isMustRetry(ask, got.answer)) {
        return {
          answer: got.answer,
          endpoint,
          attempts,
          wasUncertain: isWrite && mayHaveHappened,
          startedAt,
        };
      }
      code = 'mustRetry';
      troubles.set(endpoint, got.answer.reason ?? 'it asks to try again');
      mayHaveHappened ||= mayRepeat || isUnknownOutcome(got.answer);
      if (mayHaveHappened && !mayRepeat && isWrite) throw gaveUp('it is not safe to repeat');
      if (isPatient) deadline = performance.now() + timeoutMs;
    }
    if (hopeless === port.breadth) throw gaveUp('no node can be reached');
    await pause(Math.min(pauseMs, deadline - performance.now()), signal);
    pauseMs = Math.min(pauseMs * 2, longestPauseMs);
  }
}

/**
 * How long one node is waited for: an equal share of what is left for it, for each of the others in this round, and for one more
 * try. So a silent node costs a part of the time, however short that is. A node that is alone has all of it.
 */
function attemptTimeoutOf(leftMs: number, tried: number, breadth: number, attemptMs = Infinity): number {
  if (breadth === 1) return leftMs;
  return Math.max(MIN_TIMEOUT_MS, Math.min(attemptMs, leftMs / (breadth - tried + 1)));
}

function isAborted(signal: AbortSignal | undefined): boolean {
  return signal?.aborted === true;
}

/** Waits, a quarter more or less, so that clients which were turned away together do not come back together. */
async function pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
  await sleepUnlessAborted(ms * (0.75 + Math.random() / 2), signal);
}

/** Ends early, and without an error, when the signal says so. */
export async function sleepUnlessAborted(ms: number, signal: AbortSignal | undefined): Promise<void> {
  if (ms <= 0 || signal?.aborted === true) return;
  await sleep(ms, undefined, signalOf(signal)).catch(() => undefined);
}

export function signalOf(signal: AbortSignal | undefined): { readonly signal?: AbortSignal } {
  return signal === undefined ? {} : { signal };
}

/** Timers count whole milliseconds, so one may fire a little before its deadline. */
const EARLY_TIMER_MS = 5;
