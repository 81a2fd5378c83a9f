/** A real process whose partitions move between three threads all the time. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';

import { createClient } from '../../runtime-node/client/index.js';
import { freePorts } from '../support/free-ports.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { createRealCluster } from './real-cluster.js';

const MAIN = join(import.meta.dirname, '../../dist/runtime-node/cli/main.js');
const BUCKETS = ['a', 'b', 'c', 'd', 'e', 'f'];

function sampleIn(page: string, name: string): number {
  return Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(page)?.[1]);
}

test('moves lose nothing, and the folder opens with another number of threads after kill -9', async () => {
  const backups = await temporaryFolder();
  const threads = ['--threads', '3', '--thread-balancing', 'random'];
  const args = ['--partitions', '3', '--backup-store', backups, ...threads];
  const cluster = await createRealCluster(1, 1, args);
  onTestFinished(() => cluster.destroy());
  const [endpoint] = cluster.endpoints;
  const metrics = async (): Promise<string> => (await fetch(`${endpoint}/metrics`)).text();
  cluster.start(1);
  await using client = createClient({ endpoints: cluster.endpoints, timeoutMs: 120_000 });
  const { keys, locks } = client;
  for (const bucket of BUCKETS) await keys.set(`${bucket}/memory`, bucket, { ephemeral: true });
  const lock = await locks.acquire('job', { expiresMs: 600_000 });
  const watch = keys.watch('');
  await watch.opened;

  const written: string[] = [];
  const valueOf = (round: number): string => String(round).padEnd(round % 4 === 0 ? 100_000 : 700, '.');
  let round = 0;
  for (; sampleIn(await metrics(), 'wavetank_thread_moves_total') < 12; round += 1) {
    await Promise.all(
      BUCKETS.map(async (bucket) => {
        const { revision } = await keys.set(`${bucket}/key`, valueOf(round));
        expect([revision, await keys.getText(`${bucket}/key`)]).toEqual([round, valueOf(round)]);
        written.push(`${bucket}/key ${round}`);
      }),
    );
  }
  const watched: string[] = [];
  for await (const { key, revision } of watch)
    if (watched.push(`${key} ${revision}`) === written.length) break;
  const backup = await fetch(`${endpoint}/v1/backups/full`, { method: 'POST' });

  expect(watched.toSorted()).toEqual(written.toSorted());
  for (const bucket of BUCKETS)
    expect(await keys.getText(`${bucket}/memory`, { ephemeral: true })).toBe(bucket);
  expect([lock.isAcquired, (await locks.acquire('job', { expiresMs: 1_000, waitMs: 0 })).isAcquired]).toEqual(
    [true, false],
  );
  expect(backup.status, await backup.text()).toBe(200);
  expect(sampleIn(await metrics(), 'wavetank_threads')).toBe(3);
  const status = await cluster.status(1);
  expect(status?.groups.map(({ term }) => term)).toEqual([1, 1, 1, 1]);

  await cluster.kill(1);
  args.splice(-threads.length, threads.length, '--threads', '1');
  cluster.start(1);

  for (const bucket of BUCKETS) {
    expect(await keys.getText(`${bucket}/key`)).toBe(valueOf(round - 1));
    expect(await keys.getText(`${bucket}/key`, { revision: 0 })).toBe(valueOf(0));
  }
  expect(await metrics()).not.toContain('wavetank_threads');
});

/** Ends a worker as soon as it gets a message. */
const FAILING_WORKER = `import { parentPort, workerData } from 'node:worker_threads';
if (workerData?.thread) parentPort.on('message', () => { throw new Error('planted by a test'); });`;

test('a worker that fails stops the node, and the log says why', async () => {
  const [port, peer] = await freePorts(2);
  const place = [
    '--client',
    `127.0.0.1:${port}`,
    '--peers',
    `1=127.0.0.1:${peer}`,
    '--data',
    await temporaryFolder(),
  ];
  const node = spawn(process.execPath, [
    ...['--import', `data:text/javascript,${encodeURIComponent(FAILING_WORKER)}`],
    ...[MAIN, 'serve', '--id', '1', ...place, '--threads', '2', '--thread-balancing', 'workers'],
  ]);
  onTestFinished(() => void node.kill('SIGKILL'));

  // The first entry of each partition is enough work for a move.
  const [[code], log] = await Promise.all([once(node, 'exit'), text(node.stderr)]);

  expect(code).toBe(70);
  expect(log).toContain('thread 1 has failed: Error: planted by a test');
});
