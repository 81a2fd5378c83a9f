/** Adds a node to a cluster of real processes, as an operator does. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { RealCluster } from './real-cluster.js';

const JOINS_WITHIN_MS = 120_000;

/** Starts the node, and returns when the roster has it as a voter. The others may fail meanwhile. */
export async function joinCluster(cluster: RealCluster, node: number): Promise<void> {
  cluster.start(node);
  const body = JSON.stringify({
    add: [{ nodeId: node, endpoint: cluster.peerAddress(node), role: 'Voter' }],
  });
  const deadline = performance.now() + JOINS_WITHIN_MS;
  let last = '';
  for (let turn = 0; performance.now() < deadline; turn += 1) {
    const endpoint = cluster.endpoints[turn % (node - 1)] as string;
    try {
      const signal = AbortSignal.timeout(10_000);
      const roster = await fetch(`${endpoint}/v1/cluster/membership`, { signal });
      const { members } = (await roster.json()) as { members: readonly { nodeId: number; role: string }[] };
      const role = members.find(({ nodeId }) => nodeId === node)?.role;
      if (role === 'Voter') return;
      last = `its role is ${role}`;
      if (role === undefined) {
        const headers = { 'content-type': 'application/json' };
        last = await (
          await fetch(`${endpoint}/v1/cluster/change`, { method: 'POST', headers, body, signal })
        ).text();
      }
    } catch (error) {
      last = String(error);
    }
    await sleep(200);
  }
  throw new Error(`node ${node} is no voter ${JOINS_WITHIN_MS / 1_000} s after its start: ${last}`);
}
