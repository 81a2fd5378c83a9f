/** Calls about key ranges and placement over HTTP. They go from node to node until one gives a final answer. */

import { ADMIN_KEY_HEADER, problemWithAdminKey } from '../support/admin-key.js';
import type { AdminCall, AdminPort } from './admin-port.js';
import { urlAt } from './base-url.js';
import { WavetankError, type WavetankErrorCode } from './error.js';
import { exchange, type Connections, type ExchangeOptions } from './http.js';
import { messageIn, parseObject, type Fields } from './rest-fields.js';
import { signalOf, sleepUnlessAborted } from './retry-policy.js';
import { tellTroubles } from './troubles.js';

export interface HttpAdminOptions {
  readonly endpoints: readonly string[];
  readonly connections: Connections;
  readonly adminApiKey: string | undefined;
  readonly closing: AbortSignal;
}

const PAUSE_MS = 100;
/** A node that is silent for so long may be gone, and the next one is asked. */
const ATTEMPT_TIMEOUT_MS = 4_000;

const REFUSALS: Readonly<Record<string, WavetankErrorCode>> = {
  BadRequest: 'invalidInput',
  Unauthorized: 'unauthenticated',
  Forbidden: 'permissionDenied',
  NotFound: 'unexpected',
};

/** @throws TypeError for an admin key that no node would take. */
export function createHttpAdminPort({
  endpoints,
  connections,
  adminApiKey,
  closing,
}: HttpAdminOptions): AdminPort {
  const problem = adminApiKey === undefined ? undefined : problemWithAdminKey(adminApiKey);
  if (problem !== undefined) throw new TypeError(`adminApiKey: ${problem}`);

  function requestOf(
    { path, fields, kind }: AdminCall,
    endpoint: string,
  ): Omit<ExchangeOptions, 'timeoutMs'> {
    const url = urlAt(endpoint, path);
    if (kind === 'read') {
      for (const [name, value] of Object.entries(fields)) url.searchParams.set(name, `${value}`);
      return { method: 'GET', url, connections };
    }
    const headers = adminApiKey === undefined ? {} : { [ADMIN_KEY_HEADER]: adminApiKey };
    return { method: 'POST', url, body: JSON.stringify(fields), headers, connections };
  }

  return {
    async call(call, { timeoutMs, moveTimeoutMs, signal, nodeUrl }) {
      const { operation, kind } = call;
      const deadline = performance.now() + timeoutMs;
      const troubles = new Map<string, string>();
      let attempts = 0;
      let isOutcomeUnknown = false;
      /** Of a node that asks to try again, or elsewhere. */
      let last: Fields | undefined;
      const failure = (code: WavetankErrorCode, reason: string): WavetankError =>
        new WavetankError({ operation, code, reason, attempts, isOutcomeUnknown });
      const checkEnd = (): void => {
        if (closing.aborted) throw failure('closed', 'the client is closed');
        if (signal?.aborted === true) throw failure('cancelled', 'cancelled by the caller');
      };

      for (;;) {
        const round = nodeUrl === undefined ? [...endpoints] : [nodeUrl];
        let hopeless = 0;
        for (const [place, endpoint] of round.entries()) {
          checkEnd();
          const leftMs = deadline - performance.now();
          if (leftMs <= 0 && last !== undefined && !isOutcomeUnknown) return last;
          if (leftMs <= 0)
            throw failure('unavailable', `gave up after ${timeoutMs} ms (${tellTroubles(troubles)})`);
          attempts += 1;
          const got = await exchange({
            ...requestOf(call, endpoint),
            timeoutMs:
              kind === 'move' ? Math.max(leftMs, moveTimeoutMs) : attemptTimeoutOf(leftMs, round.length),
            ...signalOf(signal),
          });
          if (got.type !== 'Answered') {
            isOutcomeUnknown ||= kind !== 'read' && got.type === 'Lost';
            checkEnd();
            if (kind === 'move' && isOutcomeUnknown)
              throw failure('unavailable', `${endpoint}: ${got.reason}`);
            troubles.set(endpoint, got.reason);
            if (got.type === 'Unreachable' && got.isHopeless === true) hopeless += 1;
            continue;
          }
          const answer = parseObject(got.body);
          if (answer === undefined || 'error' in answer) {
            const reason = messageIn(got.body, got.status);
            const code = REFUSALS[String(answer?.['error'])];
            if (code !== undefined) throw failure(code, reason);
            // A proxy has lost the node's answer.
            isOutcomeUnknown ||= kind !== 'read' && answer === undefined && got.status >= 500;
            if (kind === 'move' && isOutcomeUnknown) throw failure('unavailable', `${endpoint}: ${reason}`);
            troubles.set(endpoint, reason);
            continue;
          }
          if (nodeUrl !== undefined || isFinal(answer, kind)) return answer;
          last = answer;
          const leader = leaderIn(answer, endpoint);
          if (leader !== undefined && !round.includes(leader)) round.splice(place + 1, 0, leader);
        }
        if (hopeless === round.length) throw failure('unavailable', tellTroubles(troubles));
        await sleepUnlessAborted(Math.min(PAUSE_MS, deadline - performance.now()), signal);
      }
    },
  };
}

function attemptTimeoutOf(leftMs: number, nodes: number): number {
  return nodes === 1 ? leftMs : Math.min(leftMs, ATTEMPT_TIMEOUT_MS);
}

function isFinal(answer: Fields, kind: AdminCall['kind']): boolean {
  if ('leaderUrl' in answer) return false;
  const outcome = answer['status'] ?? answer['outcome'];
  return (
    kind === 'move' || (outcome !== 'Indeterminate' && outcome !== 'Unavailable' && outcome !== 'Unknown')
  );
}

/** The leader that a node names. Credentials follow it, so it must not lead from TLS to plain text. */
function leaderIn({ leaderUrl }: Fields, asked: string): string | undefined {
  const isUsable =
    typeof leaderUrl === 'string' &&
    URL.canParse(leaderUrl) &&
    new URL(leaderUrl).protocol === new URL(asked).protocol;
  return isUsable ? leaderUrl : undefined;
}
