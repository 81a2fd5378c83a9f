/**
 * Sends all administrative requests to a cluster: those about members, upgrades, ranges, placement, retention, backups, access
 * and status. It adds the credentials, tries one node after another, and classifies refusals and failures. The caller's `judge`
 * only decides which answers are final.
 */

import { ADMIN_KEY_HEADER, problemWithAdminKey } from '../../adapter/support/admin-key.js';
import { urlAt } from '../../service/client/base-url.js';
import {
  exchange,
  openConnections,
  type ConnectionOptions,
  type Connections,
} from '../../service/client/http.js';
import { signalOf, sleepUnlessAborted } from '../../service/client/sleep.js';
import { textIn } from './rest-fields.js';
import { messageIn, parseObject, type Fields } from '../../service/client/json-body.js';
import { describeTroubles } from '../../service/client/troubles.js';

export interface AdminTarget {
  /** The base URLs of the nodes to ask, in this order. */
  readonly endpoints: readonly string[];
  /** How long to try, retries included. */
  readonly timeoutMs: number;
  /** The connection pool of a client, or the TLS options and credentials for connections that are used for this request only. */
  readonly connections: Connections | ConnectionOptions;
  /** The admin key. It is sent only with POST requests. */
  readonly adminApiKey?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** A signal that stops further retries, but does not abort an attempt in progress. */
  readonly closing?: AbortSignal;
}

export interface AdminRequest<Answer> {
  readonly method: 'GET' | 'POST';
  /** The path, including its query string. */
  readonly path: string;
  readonly body?: object | undefined;
  /**
   * `rounds`, the default, asks all nodes again until the timeout. `untilSent` also stops when a node may have executed the
   * request. `eachOnce` asks each node once.
   */
  readonly retry?: 'rounds' | 'untilSent' | 'eachOnce';
  /** How long to wait for one node, given the time that is left and the number of nodes in this round. */
  readonly attemptMs?: (leftMs: number, nodes: number) => number;
  /** Decides whether a response is final. It is not called if the request was refused as malformed or unauthorized. */
  readonly judge: (response: AdminResponse) => Judgement<Answer>;
}

export interface AdminResponse {
  readonly endpoint: string;
  readonly status: number;
  readonly body: string;
  /** Undefined unless the body is a JSON object. */
  readonly fields: Fields | undefined;
}

export type Judgement<Answer> =
  | { readonly answer: Answer }
  /** The response is not final, so another node is asked: `next` first, if given. `reason` defaults to the response's message. */
  | {
      readonly reason?: string | undefined;
      readonly isUncertain?: boolean;
      readonly next?: string | undefined;
    };

export type AdminRefusal = 'BadRequest' | 'Unauthorized' | 'Forbidden';

export type AdminResult<Answer> = {
  readonly attempts: number;
  /** A node may have executed an attempt that got no final answer. */
  readonly isUncertain: boolean;
} & (
  | { readonly type: 'Answered'; readonly answer: Answer; readonly endpoint: string }
  | {
      readonly type: 'Refused';
      readonly refusal: AdminRefusal;
      readonly reason: string;
      readonly endpoint: string;
    }
  /** `reason` has the last problem of each node; `requestNode` leaves out the node's URL. */
  | { readonly type: 'TimedOut' | 'Failed' | 'Aborted'; readonly reason: string }
);

const PAUSE_MS = 100;
/** A node works on a request for up to ten seconds. The client waits a little longer, so that it gets the node's own error. */
const ATTEMPT_TIMEOUT_MS = 12_000;

/** @throws TypeError for an admin key that no node would accept. */
export async function requestAdmin<Answer>(
  target: AdminTarget,
  request: AdminRequest<Answer>,
  describe: typeof describeTroubles = describeTroubles,
): Promise<AdminResult<Answer>> {
  checkAdminKey(target.adminApiKey);
  if ('destroy' in target.connections) return tryNodes(target, target.connections, request, describe);
  const connections = openConnections(target.connections);
  return tryNodes(target, connections, request, describe).finally(() => connections.destroy());
}

/** Asks one node, once. */
export async function requestNode<Answer>(
  endpoint: string,
  target: Omit<AdminTarget, 'endpoints'>,
  request: AdminRequest<Answer>,
): Promise<AdminResult<Answer>> {
  const once = { ...request, retry: 'eachOnce', attemptMs: () => target.timeoutMs } as const;
  return requestAdmin(
    { ...target, endpoints: [endpoint] },
    once,
    (problems) => problems.get(endpoint) ?? describeTroubles(problems),
  );
}

/** @throws TypeError */
export function checkAdminKey(key: string | undefined): void {
  const problem = key === undefined ? undefined : problemWithAdminKey(key.trim());
  if (problem !== undefined) throw new TypeError(`adminApiKey: ${problem}`);
}

async function tryNodes<Answer>(
  { endpoints, timeoutMs, adminApiKey, signal, closing }: AdminTarget,
  connections: Connections,
  { method, path, body, retry = 'rounds', attemptMs, judge }: AdminRequest<Answer>,
  describe: typeof describeTroubles,
): Promise<AdminResult<Answer>> {
  const deadline = performance.now() + timeoutMs;
  const isChange = method === 'POST';
  const sent = {
    method,
    connections,
    ...(body && { body: JSON.stringify(body) }),
    ...(isChange && adminApiKey !== undefined && { headers: { [ADMIN_KEY_HEADER]: adminApiKey.trim() } }),
    ...signalOf(signal),
  };
  const problems = new Map<string, string>();
  const progress = { attempts: 0, isUncertain: false };
  const isAborted = (): boolean => signal?.aborted === true || closing?.aborted === true;
  const end = (type: 'TimedOut' | 'Failed' | 'Aborted'): AdminResult<Answer> => ({
    type: isAborted() ? 'Aborted' : type,
    reason: describe(problems),
    ...progress,
  });

  for (;;) {
    const round = [...endpoints];
    let hopeless = 0;
    for (const [place, endpoint] of round.entries()) {
      const leftMs = deadline - performance.now();
      if (isAborted() || (leftMs <= 0 && retry !== 'eachOnce')) return end('TimedOut');
      progress.attempts += 1;
      const got = await exchange({
        ...sent,
        url: urlAt(endpoint, path),
        timeoutMs: attemptMs?.(leftMs, round.length) ?? Math.min(leftMs, ATTEMPT_TIMEOUT_MS),
      });
      if (got.type === 'Answered') {
        const { status } = got;
        const fields = parseObject(got.body);
        const refusal = refusalIn(status, fields);
        if (refusal !== undefined)
          return { type: 'Refused', refusal, reason: messageIn(got.body, status), endpoint, ...progress };
        const judgement = judge({ endpoint, status, body: got.body, fields });
        if ('answer' in judgement)
          return { type: 'Answered', answer: judgement.answer, endpoint, ...progress };
        const { reason = messageIn(got.body, status), isUncertain = false, next } = judgement;
        problems.set(endpoint, reason);
        progress.isUncertain ||= isChange && (isUncertain || hidesOutcome(status, fields));
        if (next !== undefined && !round.includes(next)) round.splice(place + 1, 0, next);
      } else {
        // If the deadline has cut this attempt short, the node's earlier problem is more informative, so it is kept.
        if (performance.now() < deadline || !problems.has(endpoint)) problems.set(endpoint, got.reason);
        progress.isUncertain ||= isChange && got.type === 'Lost';
        if (got.type === 'Unreachable' && got.isHopeless === true) hopeless += 1;
      }
      if (retry === 'untilSent' && progress.isUncertain) return end('Failed');
    }
    if (retry === 'eachOnce' || hopeless === round.length) return end('Failed');
    await sleepUnlessAborted(Math.min(PAUSE_MS, deadline - performance.now()), signal);
  }
}

/**
 * Whether the response leaves the outcome unknown: a proxy may have lost the node's answer, or the node may have failed halfway.
 * A 503 from the node itself, unlike one from a proxy, names the outcome in its body.
 */
function hidesOutcome(status: number, fields: Fields | undefined): boolean {
  if (status === 503)
    return !['outcome', 'status', 'error'].some((name) =>
      /^[A-Z][A-Za-z]+$/.test(textIn(fields ?? {}, name)),
    );
  return status >= 500 || status === 408 || (status < 300 && fields === undefined);
}

/** Recognizes a refusal that every node would repeat: a malformed request, bad credentials or a missing permission. */
function refusalIn(status: number, fields: Fields | undefined): AdminRefusal | undefined {
  if (status === 401) return 'Unauthorized';
  if (status === 403) return 'Forbidden';
  return fields?.['error'] === 'BadRequest' ? 'BadRequest' : undefined;
}
