/** Watches and mirrors of this client and of the newest release's client, while their cluster is upgraded. */

import { expect, onTestFailed, onTestFinished, test } from 'vitest';

import { createClient, type WavetankClient } from '../../runtime-node/client/index.js';
import { createRealCluster, UNHURRIED_FLAGS } from '../integration/real-cluster.js';
import { untilLevel } from './level.js';
import { CURRENT, run } from './program.js';
import { importRelease, NEWEST_RELEASE, releaseProgram } from './release.js';

const NODES = [1, 2, 3];

/** The kinds and keys that a watch has given so far. */
async function watched({ keys }: WavetankClient): Promise<readonly string[]> {
  const seen: string[] = [];
  const watch = keys.watch('a/');
  await watch.opened;
  onTestFinished(() => watch.close());
  void (async () => {
    for await (const { kind, key } of watch) seen.push(`${kind} ${key}`);
  })().catch((error: unknown) => seen.push(String(error)));
  return seen;
}

test('watches and mirrors get every change and every expiry through the upgrade', async () => {
  const release = releaseProgram(NEWEST_RELEASE);
  const cluster = await createRealCluster(3, 3, UNHURRIED_FLAGS);
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => void process.stderr.write(cluster.logs()));
  for (const node of NODES) {
    cluster.setProgram(node, release);
    cluster.start(node);
  }
  await untilLevel(cluster, NODES);
  const old = await importRelease<{ createClient: typeof createClient }>(
    NEWEST_RELEASE,
    'runtime-node/client/index.js',
  );
  const options = { endpoints: cluster.endpoints, timeoutMs: 60_000 };
  const [client, oldClient] = [createClient(options), old.createClient(options)];
  onTestFinished(async () => void (await Promise.all([client.close(), oldClient.close()])));
  const [seen, seenByOld] = [await watched(client), await watched(oldClient)];
  await using mirror = await client.keys.mirror('a/');
  async function expire(key: string): Promise<void> {
    await client.keys.set(key, 'v', { expiresMs: 1 });
    await expect.poll(() => client.keys.exists(key)).toBe(false);
  }

  await expire('a/old');
  for (const node of NODES) {
    await cluster.stop(node);
    cluster.setProgram(node, CURRENT);
    cluster.start(node);
    await untilLevel(cluster, NODES);
  }
  await expire('a/pending');
  expect((await run(['upgrade', 'finalize', '--endpoints', cluster.endpoints.join()])).code).toBe(0);
  await expire('a/new');
  await client.keys.set('a/end', 'v');

  const changes = [
    ...['a/old', 'a/pending', 'a/new'].flatMap((key) => [`set ${key}`, `expired ${key}`]),
    'set a/end',
  ];
  await expect.poll(() => seen).toEqual(changes);
  await expect.poll(() => seenByOld).toEqual(changes);
  await expect.poll(() => mirror.keys()).toEqual(['a/end']);
});
