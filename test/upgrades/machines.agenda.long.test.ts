/** The timers, calls and watches of a replicated service of the previous release, through an upgrade under load and back. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { createReplicatedClient } from '../../runtime-node/wavetank.js';
import { machineCluster, type Release } from './machine-cluster.js';

test('each timer and each result comes once, and a watch goes on', async () => {
  const cluster = await machineCluster('orders.mjs');
  await cluster.restart([1, 2, 3], 9);
  const endpoints = cluster.endpoints.slice(0, 3);
  await using client = createReplicatedClient({ endpoints, version: 1, timeoutMs: 300_000 });
  const seen: number[][] = [];
  const watching = (async () => {
    for await (const counts of client.watch('counts')) seen.push(counts as number[]);
  })();
  let orders = 0;
  const stop = new AbortController();
  const load = (async () => {
    for (; !stop.signal.aborted; orders += 1) await Promise.all([client.send({ type: 'Order' }), sleep(20)]);
  })();
  const roll = async (release: Release): Promise<void> => {
    for (const node of [1, 2, 3]) {
      await cluster.restart([node], release);
      await expect.poll(() => cluster.call(node, '/readyz')).toMatchObject({ status: 200 });
      await expect.poll(() => seen.at(-1)?.[3]).toBeGreaterThan(orders);
    }
  };
  try {
    await roll('current');
    await roll(9);
    await roll('current');
    await expect.poll(async () => (await cluster.upgrade('finalize', 1)).text).toContain('version 10');
    await expect.poll(() => seen.at(-1)?.[3]).toBeGreaterThan(orders);
  } finally {
    stop.abort();
    await load;
  }

  await expect.poll(() => seen.at(-1)).toEqual([orders, orders, orders, orders]);
  expect(
    seen.filter((counts, i) => counts.some((count, kind) => count < (seen[i - 1]?.[kind] ?? 0))),
  ).toEqual([]);
  expect(cluster.logs()).not.toMatch(/state-differs|a turn failed/);
  await client.close();
  await watching;
});
