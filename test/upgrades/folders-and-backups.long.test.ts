/**
 * This version reads everything that the real programs of earlier releases have written. They read what it writes, until the
 * upgrade is finalized.
 */

import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { expect, onTestFailed, onTestFinished, test } from 'vitest';

import { createClient, type WavetankClient } from '../../runtime-node/client/index.js';
import { startEmbedded } from '../../runtime-node/embedded/index.js';
import { createRealCluster, type RealCluster } from '../integration/real-cluster.js';
import { temporaryFolder } from '../runtime-node/support/temporary-folder.js';
import { CURRENT, run } from './program.js';
import { releaseProgram, type ReleaseNumber } from './release.js';

type Store = Pick<WavetankClient, 'keys' | 'locks' | 'sequences'>;

const COUNT = 40;
const HOUR_MS = 3_600_000;
const valueOf = (number: number): string => `value ${number}`.padEnd(number % 4 === 0 ? 2_000 : 0, '.');

/** Snapshots, a log behind them, separated values and archived revisions. */
async function fill({ keys, locks, sequences }: Store): Promise<void> {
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

async function expectAll({ keys, locks, sequences }: Store): Promise<void> {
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

async function oneNode(more: readonly string[]): Promise<{ cluster: RealCluster; client: WavetankClient }> {
  const cluster = await createRealCluster(1, 1, [
    '--partitions',
    '2',
    '--set',
    'snapshotEveryEntries=20',
    ...more,
  ]);
  const client = createClient({ endpoints: cluster.endpoints, timeoutMs: 120_000 });
  onTestFinished(async () => {
    await client.close();
    await cluster.destroy();
  });
  onTestFailed(() => void process.stderr.write(cluster.logs()));
  return { cluster, client };
}

async function restart(cluster: RealCluster, client: WavetankClient, program: string): Promise<void> {
  await cluster.kill(1);
  cluster.setProgram(1, program);
  cluster.start(1);
  await client.keys.getText('any');
}

async function post(cluster: RealCluster, path: string): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const answer = await fetch(`${cluster.endpoints[0]}${path}`, { method: 'POST', headers, body: '{}' });
  expect(answer.status, await answer.text()).toBe(200);
}

test.each([1, 2, 3, 4, 5, 6, 7, 8] as const)(
  'a folder of the release with cluster version %d opens completely: embedded, pending and finalized',
  async (release: ReleaseNumber) => {
    const { cluster, client } = await oneNode([]);
    await restart(cluster, client, releaseProgram(release));
    await fill(client);
    await cluster.kill(1);
    const copy = await temporaryFolder();
    cpSync(cluster.folderOf(1), copy, { recursive: true });

    await using embedded = await startEmbedded({ folder: copy, partitions: 2, cluster: 'wavetank' });
    await expectAll(embedded);
    await restart(cluster, client, CURRENT);
    await expectAll(client);
    expect(readdirSync(cluster.folderOf(1)).includes('records')).toBe(release >= 3);
    await restart(cluster, client, releaseProgram(release));
    await expectAll(client);
    await restart(cluster, client, CURRENT);
    await post(cluster, '/v1/cluster/upgrade/finalize');
    await restart(cluster, client, CURRENT);
    await expectAll(client);
    expect(readFileSync(join(cluster.folderOf(1), 'wal/identity'), 'latin1')).toContain('"format":16');
    await expect.poll(() => readdirSync(cluster.folderOf(1)), { timeout: 60_000 }).toContain('records');
    const kinds = () => readdirSync(join(cluster.folderOf(1), 'records')).map((name) => extname(name));
    await expect.poll(kinds, { timeout: 60_000 }).toContain('.history');
    await restart(cluster, client, CURRENT);
    await expectAll(client);
  },
);

test.each([
  { version: 2, format: 1 },
  { version: 3, format: 3 },
  { version: 4, format: 4 },
  { version: 5, format: 5 },
  { version: 6, format: 6 },
  { version: 7, format: 7 },
  { version: 8, format: 8 },
] as const)(
  'the release with cluster version $version reads the backups of a pending upgrade, and we read one chain of both formats',
  async ({ version, format }) => {
    const [store, restored] = [await temporaryFolder(), await temporaryFolder()];
    const { cluster, client } = await oneNode(['--backup-store', store]);
    const release = releaseProgram(version);
    const formats = (): readonly number[] =>
      readdirSync(store)
        .map((id) => JSON.parse(readFileSync(join(store, id, 'manifest.json'), 'utf8')) as { format: number })
        .map(({ format }) => format)
        .sort((a, b) => a - b);
    const verify = (program: string) => run(['backup', 'verify', '--backup-store', store], program);
    await restart(cluster, client, release);
    await fill(client);
    await post(cluster, '/v1/backups/full');

    await restart(cluster, client, CURRENT);
    await client.keys.set('pending', 'yes');
    await client.keys.delete('pending');
    await post(cluster, '/v1/backups/incremental');
    expect(await verify(release)).toMatchObject({ code: 0 });

    await post(cluster, '/v1/cluster/upgrade/finalize');
    await client.keys.set('finalized', 'yes');
    await post(cluster, '/v1/backups/incremental');
    expect(formats()).toEqual([format, format, 9]);
    expect((await verify(release)).text).toContain('has format 9');

    const target = join(restored, 'new');
    expect(
      await run([
        'restore',
        '--backup-store',
        store,
        '--to',
        target,
        '--nodes',
        '1',
        '--cluster',
        'wavetank-new',
      ]),
    ).toMatchObject({ code: 0 });
    await using node = await startEmbedded({
      folder: join(target, 'node-1'),
      partitions: 2,
      cluster: 'wavetank-new',
    });
    await expectAll(node);
    expect(await node.keys.getText('pending', { revision: 0 })).toBe('yes');
    expect(await node.keys.getText('finalized')).toBe('yes');
  },
);
