/** Sends one request to the nodes of a user's machine in turn, until an answer is final. */

import { codeOfRefusal } from '../../adapter/support/refusal.js';
import { Attempts, isOver, NO_ROOM_RETRY_MS, Pacing, type Verdict } from '../client/attempts.js';
import type { Exchange } from '../client/http.js';
import { WavetankError, type WavetankErrorCode } from '../client/error.js';
import type { MachineNodes } from './machine-nodes.js';
import { messageIn, parseObject, retryAfterIn } from '../client/json-body.js';
import { sleepUnlessAborted } from '../client/sleep.js';
import { describeTroubles } from '../client/troubles.js';

export type Heard<Answer> =
  | { readonly answer: Answer }
  /** `next` is the node to which the answer points. */
  | { readonly reason: string; readonly isOutcomeUnknown: boolean; readonly next?: number };

export interface MachineRequest<Answer> {
  readonly operation: string;
  readonly body: string;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  readonly mayRepeat: boolean;
  /** The request has no effect, so its outcome is never unknown. */
  readonly isRead?: boolean;
  /** The node may hold the request until it has news. */
  readonly isWatch?: boolean;
  /** The commands in a batch. */
  readonly work?: number | undefined;
  /** Undefined if the response has no answer of the machine. */
  hear(status: number, body: string): Heard<Answer> | undefined;
}

/** What an attempt has brought. */
type Got<Answer> =
  | Heard<Answer>
  | { readonly reason: string; readonly retryAfterMs: number }
  | { readonly refusal: string }
  /** The user's `hear` has thrown. */
  | { readonly error: unknown };

const PAUSE_MS = 100;

/** `isOutcomeUnknown` is about the attempts before the answered one. @throws WavetankError */
export async function askNodes<Answer>(
  nodes: MachineNodes,
  request: MachineRequest<Answer>,
): Promise<{ readonly answer: Answer; readonly isOutcomeUnknown: boolean }> {
  const { operation, body, timeoutMs, signal, mayRepeat } = request;
  const deadline = performance.now() + timeoutMs;
  const troubles = new Map<string, string>();
  // The time of a watch says nothing about the load of its node, and it must not take the room of other requests.
  const pacing = request.isWatch === true ? new Pacing(nodes.count) : nodes.pacing;
  const own = new Attempts<Got<Answer>>(pacing, {
    judge: verdictOn,
    wasHarmless: (got) => 'isOutcomeUnknown' in got && !got.isOutcomeUnknown,
    goesFirst: request.isWatch === true,
    work: request.work,
  });
  let isOutcomeUnknown = false;
  let attempts = 0;
  /** The next endpoint for this request alone, because its node serves the others. */
  let detour: string | undefined;
  let retryAfterMs: number | undefined;
  // An attempt that was passed over counts as sent. Its end may show that it was not.
  const failed = (code: WavetankErrorCode, reason: string): WavetankError =>
    new WavetankError({
      operation,
      code,
      reason,
      attempts,
      isOutcomeUnknown: own.giveUp() && isOutcomeUnknown,
      retryAfterMs,
    });
  for (;;) {
    if (nodes.isClosed()) throw failed('closed', 'the client is closed');
    if (signal?.aborted === true) throw failed('cancelled', 'cancelled by the caller');
    const leftMs = deadline - performance.now();
    if ((isOver(leftMs, attempts) && !own.hasResult()) || (isOutcomeUnknown && !mayRepeat))
      throw failed('unavailable', describeTroubles(troubles));
    const endpoint: string = detour ?? nodes.preferred();
    attempts += 1;
    const tried = await own.next({
      place: nodes.placeOf(endpoint),
      timeoutMs: leftMs,
      patienceMs: timeoutMs / (nodes.count + 1),
      mayRepeat,
      signal,
      send: (done) => nodes.ask(endpoint, body, (got) => done(understand(got, request))),
    });
    if (tried.type === 'NoRoom') {
      retryAfterMs ??= NO_ROOM_RETRY_MS;
      if (!troubles.has(endpoint)) troubles.set(endpoint, tried.reason);
      throw failed('unavailable', describeTroubles(troubles));
    }
    detour = tried.type === 'PassedOver' && !tried.isSilent ? nodes.after(endpoint) : undefined;
    const got: Got<Answer> =
      tried.type === 'Ended' ? tried.result : { reason: tried.reason, isOutcomeUnknown: tried.isSent };
    if ('answer' in got) return { answer: got.answer, isOutcomeUnknown };
    if ('error' in got) throw got.error;
    if ('refusal' in got) throw failed(codeOfRefusal(got.refusal), got.refusal);
    troubles.set(endpoint, got.reason);
    if ('retryAfterMs' in got) {
      // Another node would only pass the request on to the same leader.
      ({ retryAfterMs } = got);
      const pauseMs = Math.min(retryAfterMs, timeoutMs / 4) * (0.75 + Math.random() / 2);
      await sleepUnlessAborted(Math.min(pauseMs, deadline - performance.now()), signal);
      continue;
    }
    isOutcomeUnknown ||= got.isOutcomeUnknown && request.isRead !== true;
    if (detour === undefined && (got.next === undefined || !(await nodes.turnTo(got.next))))
      nodes.passOver(endpoint);
    if (attempts % nodes.count === 0) await sleepUnlessAborted(PAUSE_MS, signal);
  }
}

function understand<Answer>(got: Exchange, request: MachineRequest<Answer>): Got<Answer> {
  if (got.type !== 'Answered') return { reason: got.reason, isOutcomeUnknown: got.type === 'Lost' };
  const { status, body } = got;
  try {
    const heard = request.hear(status, body);
    if (heard !== undefined) return heard;
  } catch (error) {
    return { error };
  }
  const reason = messageIn(body, status);
  if (status >= 400 && status < 500 && status !== 408 && status !== 429) return { refusal: reason };
  const retryAfterMs = status === 429 ? retryAfterIn(parseObject(body)) : undefined;
  return retryAfterMs === undefined ? { reason, isOutcomeUnknown: status !== 429 } : { reason, retryAfterMs };
}

function verdictOn(got: Got<unknown>): Verdict {
  if ('retryAfterMs' in got) return 'overloaded';
  return 'reason' in got ? 'failed' : 'final';
}
