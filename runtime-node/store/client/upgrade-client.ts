/**
 * Asks a cluster about its upgrade. A node that runs an earlier release does not know the newest cluster version, so such a node
 * is skipped.
 */

import { CLUSTER_VERSION, PREVIOUS_VERSION, releaseOf } from '../../../core/versions/cluster-version.js';
import { STOP_ALL } from '../../../core/versions/finalizing.js';
import type { ChangeAnswer, UpgradeReport } from '../../adapter/support/member-answers.js';
import { type ClusterRequest, type ClusterResult, askCluster, judgeOutcome } from './cluster-client.js';
import { refusedAnswer } from '../protocol/retention-answers.js';

export type UpgradeAnswer = ChangeAnswer & UpgradeReport;

export function upgradeStatus(ask: ClusterRequest): Promise<ClusterResult<UpgradeAnswer>> {
  return askCurrentNode(ask, 'GET', '/v1/cluster/upgrade');
}

/** Retries until the outcome is known; finalizing is idempotent. */
export async function finalizeUpgrade(ask: ClusterRequest): Promise<ClusterResult> {
  // The status is read first, to find a node of this release. An older node would finalize its own version, or say that there is
  // nothing to do.
  const status = await upgradeStatus(ask);
  if (status.type !== 'Answered' || status.answer.refusal === 'NotUpgraded') return status;
  const isMixed =
    status.answer.outcome === 'Done' &&
    status.answer.members.some(({ newestVersion }) => newestVersion !== CLUSTER_VERSION);
  const endpoints = isMixed ? [status.endpoint] : ask.endpoints;
  return askCurrentNode({ ...ask, endpoints }, 'POST', '/v1/cluster/upgrade/finalize');
}

function askCurrentNode<Answer extends ChangeAnswer>(
  ask: ClusterRequest,
  method: 'GET' | 'POST',
  path: string,
): Promise<ClusterResult<Answer>> {
  const old = new Set<string>();
  return askCluster<Answer>(ask, { method, path, body: method === 'POST' ? {} : undefined }, (response) => {
    const { endpoint, fields } = response;
    const newest = Number(fields?.['newestVersion'] ?? CLUSTER_VERSION);
    if (newest >= CLUSTER_VERSION) return judgeOutcome(response);
    old.add(endpoint);
    if (!ask.endpoints.every((one) => old.has(one))) return { reason: `it runs ${releaseOf(newest)}` };
    const remedy =
      fields?.['clusterVersion'] === PREVIOUS_VERSION
        ? `restart a node with ${releaseOf(CLUSTER_VERSION)}, and ask that one (--endpoints)`
        : STOP_ALL;
    const reason = `an earlier release runs at ${ask.endpoints.join(', ')}: ${remedy}`;
    return { answer: refusedAnswer('NotUpgraded', reason) as Answer };
  });
}
