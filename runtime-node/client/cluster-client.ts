/** Asks any node about the cluster's members, or for a change of them. */

import type { ChangeAnswer, MembersAnswer } from '../protocol/member-answers.js';
import { ADMIN_KEY_HEADER, problemWithAdminKey } from '../support/admin-key.js';
import { urlAt } from './base-url.js';
import { exchange, openConnections, type Connections, type TlsOptions } from './http.js';
import { messageIn, parseObject } from './rest-fields.js';
import { tellTroubles } from './troubles.js';

/** The nodes, the timeout and the credentials for a request about members or leaders. */
export interface ClusterRequest {
  /** Nodes to ask, in this order, until one gives a final answer. */
  readonly endpoints: readonly string[];
  /** How long to try, repetitions included. */
  readonly timeoutMs: number;
  /** The certificates for endpoints with `https:`. */
  readonly tls?: TlsOptions;
  /** For nodes with an access file. They refuse as `Unauthorized`, or as `Forbidden` for lack of a permission. */
  readonly token?: string | undefined;
  /** Sent with changes only. A node that wants another one refuses them as `Unauthorized`. */
  readonly adminApiKey?: string | undefined;
}

/** The result of a request about members or leaders. */
export type ClusterResult<Answer extends ChangeAnswer = ChangeAnswer> =
  /** Done, unchanged, or refused: final either way. */
  | { readonly type: 'Answered'; readonly answer: Answer; readonly endpoint: string }
  /** Nobody could do it, and nothing was done. */
  | { readonly type: 'Unavailable'; readonly reason: string }
  /** It may have been done, or may still be. */
  | { readonly type: 'Unknown'; readonly reason: string };

/** A change of the cluster's members, as `/v1/cluster/change` takes it. */
export interface MembersChange {
  readonly add?: readonly {
    readonly nodeId: number;
    readonly endpoint: string;
    readonly role: 'Voter' | 'Learner';
  }[];
  readonly promote?: readonly number[];
  readonly remove?: readonly number[];
  readonly priorities?: readonly { readonly nodeId: number; readonly priority: number }[];
}

const PAUSE_MS = 200;
/** A node itself tries for up to ten seconds; a little longer, so that it is the one to say what is wrong. */
const ATTEMPT_TIMEOUT_MS = 12_000;

/** Lists the members of a cluster, and the leaders of its partitions. */
export function listMembers(ask: ClusterRequest): Promise<ClusterResult<MembersAnswer>> {
  return operate<MembersAnswer>(ask, 'GET', '/v1/cluster/members', undefined);
}

/**
 * Adds, promotes or removes members. It repeats the request until the outcome is known; that is safe, because the request names
 * the goal.
 */
export function changeMembers(ask: ClusterRequest, change: MembersChange): Promise<ClusterResult> {
  return operate(ask, 'POST', '/v1/cluster/change', change);
}

/**
 * Moves the leadership of a partition to a node.
 *
 * @param nodeId 0 for whoever is best placed.
 */
export function transferLeader(
  ask: ClusterRequest,
  transfer: { readonly partitionId: number; readonly nodeId: number },
): Promise<ClusterResult> {
  return operate(ask, 'POST', '/v1/cluster/transfer', transfer);
}

/** @param attemptMs how long one request may take, also beyond the timeout. */
export async function operate<Answer extends ChangeAnswer>(
  ask: ClusterRequest,
  method: 'GET' | 'POST',
  path: string,
  body: unknown,
  attemptMs?: number,
): Promise<ClusterResult<Answer>> {
  const problem = ask.adminApiKey === undefined ? undefined : problemWithAdminKey(ask.adminApiKey);
  if (problem !== undefined) throw new TypeError(`adminApiKey: ${problem}`);
  const connections = openConnections({
    ...ask.tls,
    ...(ask.token === undefined ? {} : { token: ask.token }),
  });
  try {
    return await askAll<Answer>(ask, connections, method, path, body, attemptMs);
  } finally {
    connections.destroy();
  }
}

async function askAll<Answer extends ChangeAnswer>(
  { endpoints, timeoutMs, adminApiKey }: ClusterRequest,
  connections: Connections,
  method: 'GET' | 'POST',
  path: string,
  body: unknown,
  attemptMs: number | undefined,
): Promise<ClusterResult<Answer>> {
  const deadline = performance.now() + timeoutMs;
  const text = body === undefined ? {} : { body: JSON.stringify(body) };
  const headers = method === 'POST' && adminApiKey !== undefined ? { [ADMIN_KEY_HEADER]: adminApiKey } : {};
  const troubles = new Map<string, string>();
  let isUncertain = false;
  for (;;) {
    for (const endpoint of endpoints) {
      const leftMs = deadline - performance.now();
      if (leftMs <= 0) {
        return { type: isUncertain ? 'Unknown' : 'Unavailable', reason: tellTroubles(troubles) };
      }
      const url = urlAt(endpoint, path);
      const patienceMs = attemptMs ?? Math.min(leftMs, ATTEMPT_TIMEOUT_MS);
      const got = await exchange({ method, url, ...text, headers, timeoutMs: patienceMs, connections });
      const answer = got.type === 'Answered' ? readAnswer<Answer>(got.body) : undefined;
      const isFinal =
        answer !== undefined && answer.outcome !== 'Unavailable' && answer.outcome !== 'Unknown';
      if (isFinal) return { type: 'Answered', answer, endpoint };
      if (got.type === 'Answered') troubles.set(endpoint, answer?.reason ?? messageIn(got.body, got.status));
      // An attempt that the deadline cut short says less of a node than what it answered before.
      else if (deadline > performance.now() || !troubles.has(endpoint)) troubles.set(endpoint, got.reason);
      isUncertain ||= method === 'POST' && (got.type === 'Lost' || answer?.outcome === 'Unknown');
    }
    await new Promise((resolve) =>
      setTimeout(resolve, Math.min(PAUSE_MS, Math.max(0, deadline - performance.now()))),
    );
  }
}

function readAnswer<Answer extends ChangeAnswer>(text: string): Answer | undefined {
  const answer = parseObject(text);
  return typeof answer?.['outcome'] === 'string' ? (answer as unknown as Answer) : refusalOf(answer);
}

/** A body that a node could not read, or credentials that it does not accept: it says so in other words. */
function refusalOf<Answer extends ChangeAnswer>(
  answer: Readonly<Record<string, unknown>> | undefined,
): Answer | undefined {
  const { error, message } = answer ?? {};
  if (
    (error !== 'BadRequest' && error !== 'Unauthorized' && error !== 'Forbidden') ||
    typeof message !== 'string'
  )
    return undefined;
  const refused: ChangeAnswer = {
    outcome: 'Refused',
    refusal: error === 'BadRequest' ? 'InvalidInput' : error,
    reason: message,
    membershipVersion: 0,
    retryable: false,
  };
  return refused as Answer;
}
