/** Carries out one operation, inside or outside of a session. */

import type { ClientAnswer } from '../../../../core/operations/command.js';
import { refusalOf } from '../../../../core/operations/operation.js';
import { limitsOf, overload, requestOf, routeOf, type ApiBackend, type RouteHint } from '../backend.js';
import { excessOfOperation } from '../request-limits.js';
import { operationIn, refused, type ParsedRequest } from '../requests/request.js';
import { operate, type SessionedAnswer } from './session.js';

/** Asks, unless there is too much under way. */
export function ask(backend: ApiBackend, asked: ParsedRequest): Promise<Answered> {
  const excess = excessOfOperation(limitsOf(backend), operationIn(asked));
  if (excess !== undefined) return askAnyway(backend, refused(operationIn(asked), excess));
  const reason = overload(backend);
  if (reason === undefined || asked.type === 'Refused') return askAnyway(backend, asked);
  const answer = { ...refusalOf(operationIn(asked), 'mustRetry'), reason };
  return Promise.resolve({ answer, route: undefined });
}

/** Never rejects because a node stops: nobody knows then what became of the request, and that is an answer. */
export async function askAnyway(backend: ApiBackend, asked: ParsedRequest): Promise<Answered> {
  if (asked.type === 'Refused') {
    const { operation, reason } = asked;
    return { answer: { ...refusalOf(operation, 'invalidInput'), reason }, route: undefined };
  }
  if (asked.type === 'InSession') {
    const answer = await operate(backend, asked.session, asked.operation);
    return { answer, route: undefined };
  }
  const { request } = asked;
  const answer = await requestOf(backend, request);
  return { answer, route: routeOf(backend, request.operation, answer) };
}

/** An answer, with a hint where to ask next time. */
export interface Answered {
  readonly answer: ClientAnswer | SessionedAnswer;
  readonly route: RouteHint | undefined;
}
