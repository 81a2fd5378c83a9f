/** Sends calls about key ranges and placement over HTTP. A call is sent to one node after another, until a node gives a final answer. */

import { type AdminCall, type AdminPort, type AdminLimits } from './admin-port.js';
import { WavetankError, type WavetankErrorCode } from '../../service/client/error.js';
import type { Connections } from '../../service/client/http.js';
import { textIn } from './rest-fields.js';
import { type Fields } from '../../service/client/json-body.js';
import { checkAdminKey, requestAdmin, type AdminRefusal } from './admin-request.js';

export interface HttpAdminOptions {
  readonly endpoints: readonly string[];
  readonly connections: Connections;
  readonly adminApiKey: string | undefined;
  readonly closing: AbortSignal;
}

/** If a node has not answered within this time, it may be down, and the next one is asked. */
const ATTEMPT_TIMEOUT_MS = 4_000;

const REFUSALS: Readonly<Record<AdminRefusal, WavetankErrorCode>> = {
  BadRequest: 'invalidInput',
  Unauthorized: 'unauthenticated',
  Forbidden: 'permissionDenied',
};

/** @throws TypeError for an admin key that no node would take. */
export function createHttpAdminPort(options: HttpAdminOptions): AdminPort {
  checkAdminKey(options.adminApiKey);
  return { call: (call, limits) => callAdmin(options, call, limits) };
}

async function callAdmin(
  options: HttpAdminOptions,
  { operation, path, fields, kind }: AdminCall,
  { timeoutMs, moveTimeoutMs, signal, nodeUrl }: AdminLimits,
): Promise<Fields> {
  const endpoints = nodeUrl === undefined ? options.endpoints : [nodeUrl];
  const query = new URLSearchParams(fields as Record<string, string>).toString();
  /** The last answer that told the client to try again, or to ask another node. */
  let last: Fields | undefined;
  const result = await requestAdmin<Fields>(
    { ...options, endpoints, timeoutMs, signal },
    {
      ...(kind === 'read'
        ? { method: 'GET', path: query === '' ? path : `${path}?${query}` }
        : { method: 'POST', path, body: fields }),
      retry: kind === 'move' ? 'untilSent' : 'rounds',
      attemptMs(leftMs, nodes) {
        if (kind === 'move') return Math.max(leftMs, moveTimeoutMs);
        return nodes === 1 ? leftMs : Math.min(leftMs, ATTEMPT_TIMEOUT_MS);
      },
      judge({ endpoint, status, fields: answer }) {
        if (answer?.['error'] === 'NotFound') return { answer };
        if (answer === undefined || 'error' in answer) return {};
        // A server error without an outcome comes from a proxy, so the next node is asked.
        if (status >= 500 && typeof outcomeIn(answer) !== 'string') return {};
        if (nodeUrl !== undefined || isFinal(answer, kind)) return { answer };
        last = answer;
        return {
          reason: textIn(answer, 'reason'),
          isUncertain: isUndecided(answer),
          next: leaderIn(answer, endpoint),
        };
      },
    },
  );
  const { attempts, isUncertain: isOutcomeUnknown } = result;
  const failure = (code: WavetankErrorCode, reason: string): WavetankError =>
    new WavetankError({ operation, code, reason, attempts, isOutcomeUnknown });
  switch (result.type) {
    case 'Answered':
      if ('error' in result.answer) throw failure('unexpected', textIn(result.answer, 'message'));
      // The refusal applies only to the last attempt; an earlier one may have taken effect.
      if (isOutcomeUnknown && isRefusal(result.answer))
        throw failure('errored', textIn(result.answer, 'reason'));
      return result.answer;
    case 'Refused':
      throw failure(REFUSALS[result.refusal], result.reason);
    case 'Aborted':
      throw options.closing.aborted
        ? failure('closed', 'the client is closed')
        : failure('cancelled', 'cancelled by the caller');
    case 'TimedOut':
      if (last !== undefined && (!isOutcomeUnknown || isUndecided(last))) return last;
      throw failure('unavailable', `gave up after ${timeoutMs} ms (${result.reason})`);
    case 'Failed':
      throw failure('unavailable', result.reason);
  }
}

function isFinal(answer: Fields, kind: AdminCall['kind']): boolean {
  if ('leaderUrl' in answer) return false;
  return kind === 'move' || (!isUndecided(answer) && outcomeIn(answer) !== 'Unavailable');
}

function outcomeIn(answer: Fields): unknown {
  return answer['status'] ?? answer['outcome'];
}

function isUndecided(answer: Fields): boolean {
  return outcomeIn(answer) === 'Indeterminate' || outcomeIn(answer) === 'Unknown';
}

function isRefusal(answer: Fields): boolean {
  const outcome = outcomeIn(answer);
  return (
    !isUndecided(answer) &&
    (answer['success'] === false || outcome === 'Refused' || outcome === 'Unavailable')
  );
}

/**
 * The URL of the leader that a node's answer names. The client sends its credentials there, so the URL is ignored unless it has
 * the same protocol as the asked node.
 */
function leaderIn({ leaderUrl }: Fields, asked: string): string | undefined {
  const isUsable =
    typeof leaderUrl === 'string' &&
    URL.canParse(leaderUrl) &&
    new URL(leaderUrl).protocol === new URL(asked).protocol;
  return isUsable ? leaderUrl : undefined;
}
