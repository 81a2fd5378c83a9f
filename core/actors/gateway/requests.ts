/** New requests, and their answers. */

import { NO_NODE, type MonotonicMs } from '../../machine/units.js';
import {
  OWN_REQUEST_ID_PREFIX,
  type ClientAnswer,
  type ClientCall,
  type Outcome,
  type RequestId,
  type Told,
  type Work,
} from '../../operations/command.js';
import { isRead } from '../../operations/operation-table.js';
import type { Turn } from '../turn.js';
import { basisOf } from '../views.js';
import type { ClientRequest, Member } from './state.js';

export function newRequest(
  turn: Turn,
  {
    token,
    group,
    requestId,
    operation,
    deadline,
    within,
    asker,
    mark,
  }: Omit<Member, 'operation'> & { readonly operation: Work },
  countedSince?: MonotonicMs,
): ClientRequest {
  return {
    token,
    group,
    requestId: requestId ?? ownRequestId(turn, token),
    basis: basisOf(turn, group),
    mark,
    operation,
    deadline,
    retryAt: turn.now.monotonic,
    sentTo: NO_NODE,
    redirects: 0,
    wasSent: false,
    within,
    asker,
    countedSince,
  };
}

/**
 * The request id for a client's call. A read always gets a new id, even if the client gave an id: reads are never entered in the
 * retry table.
 */
export function requestIdOf(turn: Turn, token: number, request: ClientCall): RequestId {
  return isRead(request.operation)
    ? ownRequestId(turn, token)
    : (request.requestId ?? ownRequestId(turn, token));
}

/** The varying part comes first, because ids are compared often and the ids of one node share the rest. */
export function ownRequestId(turn: Turn, token: number): RequestId {
  return `${OWN_REQUEST_ID_PREFIX}${token}:${turn.incarnation}` as RequestId;
}

export function answerWith(
  { outcome, reason }: { readonly outcome: Outcome; readonly reason?: string },
  servedAt: NonNullable<Told['servedAt']>,
): ClientAnswer {
  if (
    reason === undefined &&
    outcome.family === undefined &&
    (outcome.expires ?? outcome.revisionFloor) === undefined
  ) {
    // Fast path for the most common outcome. An object literal is many times faster than a spread that adds a field.
    const { code, revision, value, lastModified } = outcome;
    return { code, revision, value, lastModified, servedAt };
  }
  return reason === undefined ? Object.assign({}, outcome, { servedAt }) : { ...outcome, reason, servedAt };
}
