/** The way out when a committed entry stops every replica, with real processes. A loader plants the fault in the built program. */

import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { createClient } from '../../../../runtime-node/client/index.js';
import { createRealCluster, MAIN, UNHURRIED_FLAGS } from '../../../integration/real-cluster.js';

const asModule = (code: string) => `data:text/javascript,${encodeURIComponent(code)}`;
const HOOK = `export async function load(url, context, next) {
  const loaded = await next(url, context);
  if (!url.endsWith('/node.bundle.js')) return loaded;
  // The bundle has short names for parameters. The fourth is the operation.
  const planted = '$& if (arguments[3].key === "poison") throw new Error("a planted fault");';
  return { ...loaded, source: String(loaded.source).replace(/function setKey\\(.*\\{/, planted) };
}`;
const FAULTY = [
  '--import',
  asModule(`import { register } from 'node:module'; register("${asModule(HOOK)}");`),
];
const ONE_PARTITION = ['--partitions', '1', '--threads', '1'];

it('the log names the entry, and `recover` keeps all before it', async () => {
  const nodes = [1, 2, 3];
  const nodeFlags = Object.fromEntries(nodes.map((node) => [node, FAULTY]));
  const old = await createRealCluster(3, 3, [...ONE_PARTITION, ...UNHURRIED_FLAGS], { nodeFlags });
  const target = mkdtempSync(join(tmpdir(), 'wavetank-broken-entry-'));
  onTestFinished(async () => {
    await old.destroy();
    rmSync(target, { recursive: true, force: true });
  });
  for (const node of nodes) old.start(node);
  const client = createClient({ endpoints: old.endpoints, timeoutMs: 120_000 });
  await client.keys.set('before', 'kept');

  void client.keys.set('poison', 'x').catch(() => undefined);
  const stops = () => [
    ...old.logs().matchAll(/partition 1 cannot apply its committed entry (\d+): a planted fault/g),
  ];
  await expect.poll(() => stops().length).toBeGreaterThan(0);
  // It would repeat its write in the new cluster.
  await client.close();
  // A node that has ended by itself makes `kill` throw.
  await Promise.allSettled(nodes.map((node) => old.kill(node)));
  const peers = ['--peers', `1=${old.peerAddress(1)}`, '--cluster', 'recovered'];
  const args = [
    'recover',
    ...nodes.map((node) => old.folderOf(node)),
    '--to',
    join(target, 'new'),
    ...peers,
    '--yes',
  ];
  const { status, stdout } = spawnSync(process.execPath, [...FAULTY, MAIN, ...args], { encoding: 'utf8' });

  const index = stops()[0]?.[1];
  expect(old.logs()).toContain('wavetank recover');
  expect(stdout).toContain(`Partition 1 cannot apply its entry ${index}: a planted fault`);
  expect(stdout).toContain(`entry ${index}: set poison`);
  expect(status).toBe(0);
  const place = ['--data', join(target, 'new/node-1'), '--client', new URL(old.endpoints[0] as string).host];
  const serve = [...FAULTY, MAIN, 'serve', '--id', '1', ...place, ...peers, ...ONE_PARTITION];
  const recovered = spawn(process.execPath, serve, { stdio: 'ignore' });
  onTestFinished(() => void recovered.kill('SIGKILL'));
  await using after = createClient({ endpoints: old.endpoints.slice(0, 1), timeoutMs: 120_000 });
  expect(await after.keys.getText('before')).toBe('kept');
  await after.keys.set('after', 'works');
}, 300_000);
