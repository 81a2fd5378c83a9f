import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { AVOID_HEADER } from '../../runtime-node/adapter/support/avoid-header.js';
import { createRealCluster } from './real-cluster.js';

const QUEUE = join(__dirname, '../../runtime-node/examples/replicated-queue.ts');

it.each([
  ['the store', []],
  ['a replicated service', ['--system', QUEUE]],
])('%s says which node has failed twice, in its metrics, log, status and answers', async (_, flags) => {
  const cluster = await createRealCluster(3, 3, [...flags, '--set', 'healthyAfterMs=600000']);
  onTestFinished(() => cluster.destroy());
  const get = (node: number, path: string) => fetch(`${cluster.endpoints[node - 1]}${path}`);
  const text = async (node: number, path: string) => (await get(node, path)).text();
  const metrics = () => expect.poll(() => text(1, '/metrics'));
  const silent = 'wavetank_node_avoided{member="3",reason="silent"} 1';
  for (const node of [1, 2, 3]) cluster.start(node);
  for (const node of [1, 2, 3]) await expect.poll(async () => (await get(node, '/readyz')).status).toBe(200);

  // The first silence may come before the first probe, and then does not count.
  for (let failure = 0; failure < 3; failure += 1) {
    cluster.pause(3);
    for (const node of [1, 2]) await expect.poll(() => text(node, '/metrics')).toContain(silent);
    cluster.resume(3);
    await metrics().not.toContain(silent);
  }

  await metrics().toContain('wavetank_node_avoided{member="3",reason="unsteady"} 1');
  await expect.poll(async () => (await get(3, '/readyz')).headers.get(AVOID_HEADER)).toBe('1');
  await expect.poll(() => text(3, '/v1/status')).toContain('node 3 is avoided as a leader: it has failed');
  await expect.poll(() => cluster.logs()).toContain('node 3 is avoided as a leader');
  expect((await get(3, '/readyz')).status).toBe(200);
});
