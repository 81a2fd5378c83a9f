/** Does a command of a replicated state machine get dearer with age, and what does it cost beside a put of the store? Linux only. */

import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createClient, createReplicatedClient } from '../../../runtime-node/wavetank.js';
import { createRealCluster, type RealCluster } from '../../integration/real-cluster.js';
import { bytesIn } from './churn.js';
import { measureRegistry } from './registry.js';
import { system } from './replicated-map.js';
import type { Section } from './table.js';

const NODES = [1, 2, 3];
const [KEYS, CALLERS, WINDOW] = [10_000, 64, 50_000];
const LONE_WINDOW = 5_000;
const TICK_US = 10_000;

type Put = (key: string, value: string) => Promise<unknown>;

export async function benchReplicated(): Promise<Section> {
  const rows: (string | number)[][] = [];
  for (const isStore of [false, true]) {
    const cluster = await createRealCluster(
      3,
      3,
      isStore ? [] : ['--system', join(import.meta.dirname, 'replicated-map.js')],
    );
    const options = { endpoints: cluster.endpoints, timeoutMs: 60_000 };
    const client = isStore ? createClient(options) : createReplicatedClient(system, options);
    const put: Put = (key, value) =>
      'send' in client ? client.send({ key, value }) : client.keys.set(key, value);
    try {
      for (const node of NODES) cluster.start(node);
      let done = 0;
      const measure = async (name: string, each: Put, callers: number, count: number): Promise<void> => {
        const cpu = cpuUsOf(cluster);
        const startedAt = performance.now();
        await putAll(each, done, done + count, callers);
        const figures = [
          (cpuUsOf(cluster) - cpu) / count,
          (1_000 * count) / (performance.now() - startedAt),
          bytesIn(cluster.folderOf(1)) / 1e6,
        ];
        rows.push([name, done, ...figures.map(Math.round)]);
        done += count;
      };
      for (const from of isStore ? [10_000, 100_000] : [10_000, 100_000, 1_000_000]) {
        await putAll(put, done, from, CALLERS);
        done = from;
        await measure(isStore ? 'put of the store' : 'command', put, CALLERS, WINDOW);
      }
      if ('send' in client) {
        const keyed: Put = (key, value) => client.send({ key, value }, { idempotencyKey: randomUUID() });
        await measure('command with a key', keyed, CALLERS, WINDOW);
        await measure('command of one caller', put, 1, LONE_WINDOW);
      }
    } finally {
      await client.close();
      await cluster.destroy();
    }
  }
  await measureRegistry(cpuUsOf, ({ name, hosts, cpuUs, perSecond, cluster }) => {
    rows.push([name, hosts, ...[cpuUs, perSecond, bytesIn(cluster.folderOf(1)) / 1e6].map(Math.round)]);
  });
  return {
    title: `A replicated state machine: three processes, ${CALLERS} callers, ${KEYS} keys with 256 bytes`,
    columns: ['', 'after', 'CPU µs of all nodes', 'a second', 'folder MB'],
    rows,
    notes: [
      `Each row is the mean of ${WINDOW} calls, or ${LONE_WINDOW} for one caller. Commands with keys are not batched by the client.`,
      'A renewal is one of the registry template with that many hosts, at a steady 100 a second. Its CPU includes the idle nodes and watchers.',
    ],
  };
}

async function putAll(put: Put, from: number, until: number, callers: number): Promise<void> {
  let next = from;
  const caller = async (): Promise<void> => {
    for (let n = next++; n < until; n = next++) await put(`key-${n % KEYS}`, String(n).padEnd(256, 'v'));
  };
  await Promise.all(Array.from({ length: callers }, caller));
}

export function cpuUsOf(cluster: RealCluster): number {
  return NODES.flatMap(
    (node) =>
      readFileSync(`/proc/${cluster.pidOf(node)}/stat`, 'utf8')
        .split(') ')[1]
        ?.split(' ')
        .slice(11, 13) ?? [],
  ).reduce((sum, ticks) => sum + TICK_US * Number(ticks), 0);
}
