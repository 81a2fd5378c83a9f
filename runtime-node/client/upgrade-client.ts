/** Asks a cluster about its upgrade. Nodes of earlier releases do not know the current version, so the next node is asked. */

import { CLUSTER_VERSION, FIRST_CLUSTER_VERSION, releaseOf } from '../../core/versions/cluster-version.js';
import type { ChangeAnswer } from '../protocol/member-answers.js';
import type { UpgradeReport } from '../protocol/upgrade-report.js';
import { ADMIN_KEY_HEADER } from '../support/admin-key.js';
import { urlAt } from './base-url.js';
import type { ClusterRequest, ClusterResult } from './cluster-client.js';
import { exchange, openConnections } from './http.js';
import { messageIn, parseObject } from './rest-fields.js';
import { tellTroubles } from './troubles.js';

export type UpgradeAnswer = ChangeAnswer & UpgradeReport;

const PAUSE_MS = 200;
/** A little more than a node itself tries. */
const ATTEMPT_TIMEOUT_MS = 12_000;

export function upgradeStatus(ask: ClusterRequest): Promise<ClusterResult<UpgradeAnswer>> {
  return askCurrentNode(ask, 'GET', '/v1/cluster/upgrade');
}

/** Repeated until its outcome is known, which is harmless. */
export async function finalizeUpgrade(ask: ClusterRequest): Promise<ClusterResult> {
  // A node of an earlier release would finalize its own version, or say that there is nothing to do.
  const status = await upgradeStatus(ask);
  if (status.type !== 'Answered' || status.answer.refusal === 'NotUpgraded') return status;
  const isMixed =
    status.answer.outcome === 'Done' &&
    status.answer.members.some(({ newestVersion }) => newestVersion !== CLUSTER_VERSION);
  const endpoints = isMixed ? [status.endpoint] : ask.endpoints;
  return askCurrentNode({ ...ask, endpoints }, 'POST', '/v1/cluster/upgrade/finalize');
}

async function askCurrentNode<Answer extends ChangeAnswer>(
  { endpoints, timeoutMs, tls, token, adminApiKey }: ClusterRequest,
  method: 'GET' | 'POST',
  path: string,
): Promise<ClusterResult<Answer>> {
  const connections = openConnections({ ...tls, ...(token === undefined ? {} : { token }) });
  const isChange = method === 'POST';
  const headers = isChange && adminApiKey !== undefined ? { [ADMIN_KEY_HEADER]: adminApiKey } : {};
  const deadline = performance.now() + timeoutMs;
  const troubles = new Map<string, string>();
  const old = new Set<string>();
  let isUncertain = false;
  try {
    for (let turn = 0; performance.now() < deadline; turn += 1) {
      const endpoint = endpoints[turn % endpoints.length] as string;
      const patienceMs = Math.min(deadline - performance.now(), ATTEMPT_TIMEOUT_MS);
      const url = urlAt(endpoint, path);
      const got = await exchange({
        method,
        url,
        ...(isChange && { body: '{}' }),
        headers,
        timeoutMs: patienceMs,
        connections,
      });
      if (got.type === 'Answered') {
        const answer = parseObject(got.body) as
          (Partial<Answer> & { readonly newestVersion?: number }) | undefined;
        const reason = answer?.reason ?? messageIn(got.body, got.status);
        if (got.status === 401 || got.status === 403) return refused(endpoint, 'Unauthorized', reason);
        const newest =
          got.status === 404 ? FIRST_CLUSTER_VERSION : (answer?.newestVersion ?? CLUSTER_VERSION);
        const isOld = newest < CLUSTER_VERSION;
        if (answer?.outcome !== undefined && got.status < 500 && !isOld)
          return { type: 'Answered', answer: answer as Answer, endpoint };
        if (isOld) old.add(endpoint);
        troubles.set(endpoint, isOld ? `it runs ${releaseOf(newest)}` : reason);
        isUncertain ||= isChange && answer?.outcome === 'Unknown';
      } else {
        if (!troubles.has(endpoint) || performance.now() < deadline) troubles.set(endpoint, got.reason);
        isUncertain ||= isChange && got.type === 'Lost';
      }
      if (endpoints.every((one) => old.has(one))) {
        const reason = `an earlier release runs at ${endpoints.join(', ')}: restart a node with ${releaseOf(CLUSTER_VERSION)}, and ask that one (--endpoints)`;
        return refused(endpoint, 'NotUpgraded', reason);
      }
      if ((turn + 1) % endpoints.length === 0) await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
    return { type: isUncertain ? 'Unknown' : 'Unavailable', reason: tellTroubles(troubles) };
  } finally {
    connections.destroy();
  }
}

/** Like every refusal, it has only the fields of a `ChangeAnswer`. */
function refused<Answer extends ChangeAnswer>(
  endpoint: string,
  refusal: string,
  reason: string,
): ClusterResult<Answer> {
  const answer: ChangeAnswer = {
    outcome: 'Refused',
    refusal,
    reason,
    membershipVersion: 0,
    retryable: false,
  };
  return { type: 'Answered', answer: answer as Answer, endpoint };
}
