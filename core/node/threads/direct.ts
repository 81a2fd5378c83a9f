/**
 * Direct requests: the host gives a request to the worker that has its partition, so the main thread need not look at it.
 *
 * The worker makes one attempt. If that attempt gives no final answer, the gateway of the main thread continues the request, with
 * the same id and basis. So a direct request has the same guarantees as any other, and a wrong guess of the host only costs time.
 */

import { radixDelete, radixForEach, radixGet, radixSet } from '../../collections/radix-array.js';
import { movingMs } from '../../actors/gateway/gateway.js';
import { answerWith, requestIdOf } from '../../actors/gateway/requests.js';
import { whyFull } from '../../actors/mailbox.js';
import { reply } from '../../actors/outbox.js';
import { send, type Turn } from '../../actors/turn.js';
import { basisOf, leads } from '../../actors/views.js';
import { monotonicMs, type MonotonicMs } from '../../machine/units.js';
import type { DirectCall } from '../../messages/admin.js';
import type { ToThreads } from '../../messages/to-threads.js';
import { refusalOf } from '../../operations/operation.js';
import { problemWithId, problemWithRequest } from '../../operations/validate.js';
import type { DirectRequest } from './state.js';
import type { OpenThreads } from './turn.js';

/** The size of each thread's range of tokens on the main thread. */
const TOKENS_OF_A_THREAD = 0x1000_0000_0000;

/** The token by which the main thread knows a request of a worker. */
export function tokenOnMain(thread: number, token: number): number {
  return thread * TOKENS_OF_A_THREAD + token;
}

/**
 * The inverse of `tokenOnMain`: the thread that took a request, and its token there. The thread is 0 for a request that the main
 * thread took itself.
 */
export function originOf(token: number): { readonly thread: number; readonly token: number } {
  return { thread: Math.floor(token / TOKENS_OF_A_THREAD), token: token % TOKENS_OF_A_THREAD };
}

export function isOfWorker(token: number): boolean {
  return token >= TOKENS_OF_A_THREAD;
}

export function directRequested(
  turn: Turn,
  { state }: OpenThreads,
  token: number,
  { direct: request, group }: DirectCall,
): void {
  const { operation } = request;
  const mayTry =
    leads(turn, group) &&
    operation.type !== 'Scan' &&
    operation.type !== 'AskEntity' &&
    request.mark === undefined &&
    whyFull(turn, 'gateway', state.directCount) === undefined &&
    problemWithRequest(operation, request.isInternal) === undefined &&
    (request.requestId === undefined || problemWithId(request.requestId) === undefined);
  if (!mayTry) {
    const continued = tokenOnMain(state.own, token);
    return send(turn, { to: 'gateway', type: 'ClientRequested', token: continued, request });
  }
  const requestId = requestIdOf(turn, token, request);
  const replyTo = { type: 'Direct', thread: state.own, token } as const;
  const execution = { group, requestId, basis: basisOf(turn, group), operation, replyTo, within: undefined };
  const since = turn.now.monotonic;
  state.direct = radixSet(state.direct, token, { execution, since });
  state.directCount += 1;
  state.wakeAt ??= monotonicMs(since + timeoutMs(turn));
  send(turn, { to: 'consensus', type: 'Submit', execution });
}

function timeoutMs({ options }: Turn): number {
  return Math.min(options.forwardTimeoutMs, options.requestTimeoutMs);
}

export function directAnswered(
  turn: Turn,
  own: OpenThreads,
  { token, group, result }: Extract<ToThreads, { readonly type: 'DirectAnswer' }>,
): void {
  const request = radixGet(own.state.direct, token);
  // The request was handed on to the main thread meanwhile.
  if (request === undefined) return;
  if (result.type === 'TryAgain' && !result.overloaded) return handOn(turn, own, token, request);
  remove(own, token);
  reply(
    turn,
    token,
    result.type === 'Executed'
      ? answerWith(result, { group, index: result.index })
      : { ...refusalOf(request.execution.operation, 'mustRetry'), reason: result.reason },
  );
}

/** Passes the direct requests that have timed out on this worker to the main thread's gateway, which retries them. */
export function directDue(turn: Turn, own: OpenThreads): void {
  const { state } = own;
  const now = turn.now.monotonic;
  if (state.wakeAt === undefined || state.wakeAt > now) return;
  let wakeAt: MonotonicMs | undefined;
  radixForEach(state.direct, (request, token) => {
    const dueAt = request.since + timeoutMs(turn) + movingMs(request.execution.operation);
    if (dueAt <= now) handOn(turn, own, token, request);
    else wakeAt = monotonicMs(Math.min(wakeAt ?? now + timeoutMs(turn), dueAt));
  });
  state.wakeAt = wakeAt;
}

function handOn(turn: Turn, own: OpenThreads, token: number, { execution, since }: DirectRequest): void {
  remove(own, token);
  const { group, requestId, basis, operation } = execution;
  const attempt = { group, requestId, basis, operation, since };
  send(turn, { to: 'gateway', type: 'Continue', token: tokenOnMain(own.state.own, token), attempt });
}

function remove({ state }: OpenThreads, token: number): void {
  state.direct = radixDelete(state.direct, token);
  state.directCount -= 1;
}
