/** The disks of three real nodes are replaced in turn under load. The operator goes only by readiness. */

import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

import { expect, onTestFinished, test } from 'vitest';

import { createClient } from '../../runtime-node/client/index.js';
import { createRealCluster, MAIN, type RealCluster } from './real-cluster.js';

const NODES = [1, 2, 3];

async function untilReady({ endpoints }: RealCluster, node: number): Promise<void> {
  const isReady = () =>
    fetch(`${endpoints[node - 1]}/readyz`).then(
      ({ ok }) => ok,
      () => false,
    );
  await expect.poll(isReady, { interval: 10, timeout: 60_000 }).toBe(true);
}

async function started(...args: string[]): Promise<RealCluster> {
  const cluster = await createRealCluster(3, 3, args);
  onTestFinished(() => cluster.destroy());
  for (const node of NODES) cluster.start(node);
  for (const node of NODES) await untilReady(cluster, node);
  return cluster;
}

function wavetank(...args: string[]): Promise<string> {
  return new Promise((resolve) => {
    execFile(process.execPath, [MAIN, ...args], (error, out, err) =>
      resolve(`${error?.code ?? 0} ${out}${err}`),
    );
  });
}

test('no acknowledged write is lost', async () => {
  const cluster = await started();
  await using client = createClient({ endpoints: cluster.endpoints, timeoutMs: 60_000 });
  const written = new Map<string, string>();
  let count = 0;
  async function write(bytes: number): Promise<void> {
    count += 1;
    const [key, value] = [`b${count % 40}/${count}`, randomBytes(bytes / 2).toString('hex')];
    await client.keys.set(key, value);
    written.set(key, value);
  }
  while (count < 300) await Promise.all(NODES.map(() => write(100_000)));
  let isOver = false;
  async function load(): Promise<void> {
    while (!isOver) await write(100).then(() => sleep(20));
  }
  async function replaceAll(): Promise<void> {
    for (const node of NODES) {
      await cluster.kill(node);
      rmSync(cluster.folderOf(node), { recursive: true });
      cluster.start(node);
      await untilReady(cluster, node);
    }
  }

  await Promise.all([replaceAll().finally(() => (isOver = true)), ...NODES.map(load)]);

  const lost: string[] = [];
  for (const [key, value] of written) if ((await client.keys.getText(key)) !== value) lost.push(key);
  expect(written.size).toBeGreaterThan(300);
  expect(lost).toEqual([]);
});

test('`may-stop` and `status` follow the quorum', async () => {
  const cluster = await started('--threads', '2');
  const [first = '', , third = ''] = cluster.endpoints;
  expect(await wavetank('may-stop', first, '--wait', '60000')).toMatch(/^0 yes/);
  expect(await wavetank('may-stop', `${first},${third}`)).toMatch(/^2 .*one node/);

  await cluster.stop(3);
  expect(await wavetank('may-stop', first)).toMatch(/^1 no: partition/);
  expect(await wavetank('may-stop', third)).toMatch(/^69 no/);
  const many = Array.from({ length: 100 }, () => fetch(`${first}/v1/cluster/may-stop`));
  for (const answer of await Promise.all(many))
    expect([answer.status, await answer.text()]).toEqual([503, expect.stringContaining('partition')]);

  await cluster.kill(2);
  await expect
    .poll(() => wavetank('status', '--endpoints', first), { timeout: 60_000 })
    .toMatch(/^1 .*no majority.*no quorum/s);

  for (const node of [2, 3]) cluster.start(node);
  expect(await wavetank('may-stop', first, '--wait', '60000')).toMatch(/^0 yes/);
});
