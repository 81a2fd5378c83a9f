/** One real node, with data of each kind. */

import { expect, onTestFailed, onTestFinished } from 'vitest';

import type { WavetankClient } from '../../runtime-node/client/index.js';
import { createRealCluster, type RealCluster } from '../integration/real-cluster.js';
import { createReleasedClient } from './released-client.js';

type Store = Pick<WavetankClient, 'keys' | 'locks' | 'sequences'>;

const COUNT = 40;
const HOUR_MS = 3_600_000;
const valueOf = (number: number): string => `value ${number}`.padEnd(number % 4 === 0 ? 2_000 : 0, '.');

/** Snapshots, a log behind them, separated values and archived revisions. */
export async function fill({ keys, locks, sequences }: Store): Promise<void> {
  await sequences.create('numbers');
  await sequences.next('numbers');
  const released = await locks.acquire('released', { expiresMs: HOUR_MS });
  if (released.isAcquired) await released.release();
  await keys.set('timed', 'for an hour', { expiresMs: HOUR_MS });
  await keys.set('deleted', 'gone');
  await keys.delete('deleted');
  for (let i = 0; i < COUNT; i += 1)
    await Promise.all([keys.set(`keys/${i}`, valueOf(i)), keys.set('often', valueOf(i))]);
}

export async function expectAll({ keys, locks, sequences }: Store): Promise<void> {
  for (let i = 0; i < COUNT; i += 1) {
    expect(await keys.getText(`keys/${i}`)).toBe(valueOf(i));
    expect(await keys.getText('often', { revision: i })).toBe(valueOf(i));
  }
  expect(await keys.getText('timed')).toBe('for an hour');
  expect(await keys.getText('deleted')).toBeUndefined();
  expect(await keys.getText('deleted', { revision: 0 })).toBe('gone');
  expect(await sequences.next('numbers')).toBeGreaterThan(1);
  const lock = await locks.acquire('released', { expiresMs: HOUR_MS });
  expect(lock.isAcquired && lock.fencingToken).toBeGreaterThan(0);
  if (lock.isAcquired) await lock.release();
}

export async function oneNode(
  more: readonly string[],
): Promise<{ cluster: RealCluster; client: WavetankClient }> {
  const cluster = await createRealCluster(1, 1, [
    '--partitions',
    '2',
    '--set',
    'snapshotEveryEntries=20',
    ...more,
  ]);
  const client = createReleasedClient({ endpoints: cluster.endpoints, timeoutMs: 120_000 });
  onTestFinished(async () => {
    await client.close();
    await cluster.destroy();
  });
  onTestFailed(() => void process.stderr.write(cluster.logs()));
  return { cluster, client };
}

export async function restart(cluster: RealCluster, client: WavetankClient, program: string): Promise<void> {
  await cluster.kill(1);
  cluster.setProgram(1, program);
  cluster.start(1);
  await client.keys.getText('any');
}

export async function post(cluster: RealCluster, path: string): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const answer = await fetch(`${cluster.endpoints[0]}${path}`, { method: 'POST', headers, body: '{}' });
  expect(answer.status, await answer.text()).toBe(200);
}
