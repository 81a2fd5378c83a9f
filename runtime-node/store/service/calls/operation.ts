/** Carries out one operation, inside or outside of a session. */

import type { ClientAnswer, ClientCall } from '../../../../core/operations/command.js';
import { refusalOf } from '../../../../core/operations/operation.js';
import type { IsWanted } from '../../../service/http/is-wanted.js';
import { markFieldsOf, type MarkFields } from '../../protocol/mark-fields.js';
import { keepsOrEndsWork } from '../../protocol/priority.js';
import {
  answerIfStopped,
  gateOf,
  limitsOf,
  overload,
  routeOf,
  type ApiBackend,
  type MaybeRefused,
  type RouteHint,
} from '../backend.js';
import { excessOfOperation } from '../request-limits.js';
import { operationIn, refused, type ParsedRequest } from '../requests/request.js';
import { enterWaiter, leaveWithCaller, waitsForLock, withoutWait } from './lock-waits.js';
import { operate, type SessionedAnswer } from './session.js';

/** Callbacks for an answer, which replace a promise on the hot path. `failed` is also called if `answered` throws. */
export interface AnswerReceiver {
  answered(answered: Answered): void;
  failed(error: unknown): void;
  /** Whether the caller still waits. */
  readonly isWanted?: IsWanted | undefined;
}

/** Executes the request, unless the node is overloaded. */
export function ask(backend: ApiBackend, asked: ParsedRequest, isWanted?: IsWanted): Promise<Answered> {
  return new Promise((answered, failed) => askThen(backend, asked, { answered, failed, isWanted }));
}

/** Like `ask`, but with callbacks. A refusal reaches the receiver before this returns. */
export function askThen(backend: ApiBackend, asked: ParsedRequest, receiver: AnswerReceiver): void {
  const excess = excessOfOperation(limitsOf(backend), operationIn(asked));
  if (excess !== undefined) return execute(backend, refused(operationIn(asked), excess), receiver);
  if (asked.type === 'Refused') return execute(backend, asked, receiver);
  const refusal = overload(backend, asked.type === 'InSession' || keepsOrEndsWork(operationIn(asked).type));
  if (refusal !== undefined) {
    const { reason, retryAfterMs } = refusal;
    return tell(receiver, { ...refusalOf(operationIn(asked), 'mustRetry'), reason }, retryAfterMs);
  }
  if (asked.type === 'InSession' || !waitsForLock(asked.request))
    return executeCounted(backend, asked, receiver);
  const left = enterWaiter(backend);
  if (left === undefined)
    return executeCounted(backend, { ...asked, request: withoutWait(asked.request) }, receiver);
  const answered = leaveWithCaller(backend, asked.request, receiver.isWanted);
  execute(backend, asked, receiver, () => {
    answered();
    left();
  });
}

function executeCounted(backend: ApiBackend, asked: ParsedRequest, receiver: AnswerReceiver): void {
  const gate = gateOf(backend);
  const begunAt = gate.begin();
  execute(backend, asked, receiver, () => gate.end(begunAt));
}

/** Executes the request without checking for overload. If the node stops, it resolves with an unknown outcome. */
export function askAnyway(backend: ApiBackend, asked: ParsedRequest): Promise<Answered> {
  return new Promise((answered, failed) => execute(backend, asked, { answered, failed }));
}

/** @param ended called when the node has answered. */
function execute(
  backend: ApiBackend,
  asked: ParsedRequest,
  receiver: AnswerReceiver,
  ended?: () => void,
): void {
  if (asked.type === 'Refused')
    return tell(receiver, { ...refusalOf(asked.operation, 'invalidInput'), reason: asked.reason });
  if (asked.type === 'InSession') {
    return void operate(backend, asked.session, asked.operation)
      .finally(ended)
      .then(
        (answer) => tell(receiver, answer),
        (error: unknown) => receiver.failed(error),
      );
  }
  const { operation } = asked.request;
  backend.request(asked.request, receiver.isWanted).then(
    (answer) => {
      ended?.();
      answerWithRoute(receiver, backend, asked.request, answer);
    },
    (error: unknown) => {
      ended?.();
      const answer = answerIfStopped(operation, error);
      if (answer === undefined) receiver.failed(error);
      else answerWithRoute(receiver, backend, asked.request, answer);
    },
  );
}

function tell(receiver: AnswerReceiver, answer: Answered['answer'], retryAfterMs?: number): void {
  try {
    receiver.answered({ answer, route: undefined, ...(retryAfterMs !== undefined && { retryAfterMs }) });
  } catch (error) {
    receiver.failed(error);
  }
}

function answerWithRoute(
  receiver: AnswerReceiver,
  backend: ApiBackend,
  { operation, mark }: ClientCall,
  answer: ClientAnswer,
): void {
  try {
    const marks = mark && markFieldsOf(answer, backend.partitions);
    receiver.answered({ answer, route: routeOf(backend, operation, answer), marks });
  } catch (error) {
    receiver.failed(error);
  }
}

/** An answer, with a route hint that tells the client which node to ask next time. */
export interface Answered extends MaybeRefused {
  readonly answer: ClientAnswer | SessionedAnswer;
  readonly route: RouteHint | undefined;
  /** Only for a request with a mark. */
  readonly marks?: MarkFields | undefined;
}
