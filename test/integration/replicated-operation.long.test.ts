/** The operator's commands on real nodes of a replicated service. */

import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createReplicatedClient } from '../../runtime-node/wavetank.js';
import { mockS3 } from '../runtime-node/store/backups/mock-s3.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { machineCluster, type MachineCluster } from '../upgrades/machine-cluster.js';
import { run } from '../upgrades/program.js';
import { createRealCluster, type RealCluster } from './real-cluster.js';
import { registryFile } from './service-file.js';

const PATIENT = ['--set', 'electionTimeoutMs=2000,requestTimeoutMs=30000'];
const ALL = [1, 2, 3];
const prepare = (...args: string[]) => machineCluster('replicated.mjs', { args: [...PATIENT, ...args] });
const note = (number: number, bytes = 1) => ({ command: { number, bytes }, idempotencyKey: `${number}` });
const at = ({ endpoints }: RealCluster, ...nodes: number[]) => [
  ...['--timeout', '120000'],
  ...['--endpoints', nodes.map((node) => endpoints[node - 1]).join()],
];
const said = (code: number, text: string) => ({ code, text: expect.stringContaining(text) as unknown });

async function startFrom(cluster: MachineCluster, folder: string): Promise<void> {
  for (const node of ALL) cpSync(join(folder, `node-${node}`), cluster.folderOf(node), { recursive: true });
  await cluster.restart(ALL, 'current');
}

async function mockBucket() {
  const { options, objects } = await mockS3();
  vi.stubEnv('AWS_ACCESS_KEY_ID', options.accessKeyId);
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', options.secretAccessKey);
  vi.stubEnv('AWS_SESSION_TOKEN', '');
  return {
    bucket: ['--backup-store', 's3://bucket/ledger', '--backup-s3-endpoint', options.endpoint],
    objects,
  };
}

it('shows its status, hands over, says who may stop, and takes back an older folder', async () => {
  const cluster = await prepare();
  await cluster.restart(ALL, 'current');
  await cluster.ask(1, note(0));
  const transfer = (group: number, to: number) =>
    run(['transfer-leader', '--group', `${group}`, '--to', `${to}`, ...at(cluster, 3)]);
  const mayStop = (node: number, waitMs: number) =>
    run(['may-stop', `${cluster.endpoints[node - 1]}`, '--wait', `${waitMs}`]);

  expect(await transfer(1, 2)).toEqual(said(0, 'node 2 leads'));
  expect(await transfer(1, 9)).toEqual(said(1, 'node 9 is no member'));
  expect(await transfer(0, 1)).toEqual(said(1, 'give --group 1'));
  expect((await run(['status', ...at(cluster, ...ALL)])).text).toMatch(/^1 +node 2 .* 1 +agree/m);
  expect(await run(['backup', 'create', ...at(cluster, 1)])).toEqual(said(1, 'start it with --backup-store'));
  expect(await mayStop(3, 60_000)).toEqual(said(0, 'yes'));
  await cluster.kill(3);
  expect(await mayStop(1, 0)).toEqual(said(1, 'wait for node 3'));

  const copy = await temporaryFolder();
  cpSync(cluster.folderOf(3), copy, { recursive: true });
  await cluster.restart([3], 'current');
  await cluster.kill(1);
  await cluster.ask(3, note(1));
  await cluster.kill(3);
  rmSync(cluster.folderOf(3), { recursive: true });
  cpSync(copy, cluster.folderOf(3), { recursive: true });
  await cluster.restart([3], 'current');
  await expect.poll(() => cluster.logs()).toContain('is an older copy');
  await cluster.restart([1, 3], 'current');
  expect(await mayStop(2, 120_000)).toEqual(said(0, 'yes'));
  await cluster.kill(2);
  await cluster.restart([3], 'current');
  expect(await cluster.ask(3, { read: 'numbers' })).toEqual({ type: 'Done', value: [0, 1] });
}, 600_000);

it('is restored from an encrypted backup in S3, with its idempotency keys, and then takes a new node', async () => {
  const { bucket, objects } = await mockBucket();
  const folder = await temporaryFolder();
  writeFileSync(join(folder, 'key'), '0123456789abcdef'.repeat(4));
  const store = [...bucket, '--backup-encryption-key-file', join(folder, 'key')];
  const old = await prepare(...store, '--backup-keep-chains', '1');
  await old.restart(ALL, 'current');
  await old.ask(1, note(0));
  expect(await run(['backup', 'create', ...at(old, 1)])).toEqual(said(0, '1 key,'));
  for (const number of [1, 2, 3]) await old.ask(1, note(number, 700_000));

  expect(await run(['backup', 'create', '--incremental', ...at(old, 2)])).toEqual(
    said(0, 'has no incremental'),
  );
  await old.ask(1, note(4));
  expect(await run(['backup', 'verify', ...at(old, 3)])).toEqual(said(0, 'intact'));
  for (const node of ALL) await old.kill(node);
  expect([...objects.keys()].map((name) => name.split('/')[2])).toEqual([
    'part-000001',
    'part-000002',
    'manifest.json',
  ]);
  expect([...objects.values()].some((bytes) => bytes.includes('x'.repeat(20)))).toBe(false);
  const target = join(folder, 'new');
  const restore = (...args: string[]) => run(['restore', '--to', target, ...args]);
  expect(await restore(...bucket)).toEqual(said(1, 'encrypted'));
  expect(await restore(...store, '--at', '1')).toEqual(said(2, '--at has no effect'));
  expect(await restore(...store, '--cluster', 'wavetank')).toEqual(said(1, 'Give another name'));
  expect(await restore(...store, '--cluster', 'again')).toEqual(said(0, 'restored 4 keys'));

  const cluster = await prepare('--cluster', 'again');
  await startFrom(cluster, target);
  expect(await cluster.ask(2, note(0))).toEqual({ type: 'Done', value: 1 });
  await expect
    .poll(async () => (await cluster.call(1, '/v1/cluster/members')).text)
    .toContain(cluster.peerAddress(3));
  await cluster.restart([4], 'current');
  expect(await run(['members', 'add', '4', '--address', cluster.peerAddress(4), ...at(cluster, 1)])).toEqual(
    said(0, 'done'),
  );
  expect(await cluster.ask(4, note(5))).toEqual({ type: 'Done', value: 5 });
  expect(await cluster.ask(4, { read: 'numbers' })).toEqual({ type: 'Done', value: [0, 1, 2, 3, 5] });
}, 600_000);

it.each(['current', 6, 7, 8, 9] as const)(
  'is recovered from one folder of release %s, and refuses an old node',
  async (release) => {
    const old = await prepare();
    await old.restart(ALL, release);
    await old.ask(3, note(0));
    await old.kill(3);
    for (const number of [1, 2]) await old.ask(2, note(number));
    for (const node of ALL) await old.kill(node);
    const cluster = await prepare('--cluster', 'again');
    const target = join(await temporaryFolder(), 'new');
    const peers = ALL.map((node) => `${node}=${cluster.peerAddress(node)}`).join();
    const recover = (...args: string[]) => run(['recover', old.folderOf(2), '--system', old.file, ...args]);

    expect(await run(['recover', old.folderOf(2)])).toEqual(said(1, 'add --system'));
    expect(await recover('--atomic')).toEqual(said(2, '--atomic has no effect'));
    expect(await recover(old.folderOf(3))).toEqual(said(0, 'No acknowledged write is lost'));
    expect(await recover('--to', target, '--peers', peers, '--cluster', 'again', '--yes')).toEqual(
      said(0, 'Missing are nodes 1 and 3'),
    );

    await startFrom(cluster, target);
    expect(await cluster.ask(1, note(2))).toEqual({ type: 'Done', value: 3 });
    expect(await cluster.ask(3, { read: 'numbers' })).toEqual({ type: 'Done', value: [0, 1, 2] });
    const survivor = ['--id', '3', '--data', old.folderOf(3), '--peers', peers, '--cluster', 'again'];
    expect(await run(['serve', '--system', old.file, ...survivor])).toEqual(
      said(1, 'belongs to another node or cluster'),
    );
  },
  600_000,
);

it('the registry is restored from S3, and recovered from one folder, with its sessions and timers', async () => {
  const { bucket } = await mockBucket();
  const folder = await temporaryFolder();
  const system = ['--system', await registryFile()];
  const open = async (name: string, command?: (peers: string) => string[]) => {
    const cluster = await createRealCluster(3, 3, [...system, ...PATIENT, ...bucket, '--cluster', name]);
    onTestFinished(() => cluster.destroy());
    const peers = ALL.map((node) => `${node}=${cluster.peerAddress(node)}`).join();
    if (command !== undefined)
      expect(await run([...command(peers), '--to', join(folder, name), '--cluster', name])).toEqual(
        said(0, name),
      );
    for (const node of ALL) {
      if (command !== undefined)
        cpSync(join(folder, name, `node-${node}`), cluster.folderOf(node), { recursive: true });
      cluster.start(node);
    }
    const client = createReplicatedClient({ endpoints: cluster.endpoints, version: 1, timeoutMs: 300_000 });
    onTestFinished(() => client.close());
    return { cluster, client, kill: () => Promise.all(ALL.map(cluster.kill)) };
  };
  const old = await open('old');
  for (const [id, ttlMs] of Object.entries({ long: 3_600_000, short: 40_000 }))
    await old.client.send({ type: 'Renew', id, service: 'web', address: id, ttlMs });
  await expect(old.client.send({ type: 'Expire', id: 'long' })).rejects.toMatchObject({
    code: 'invalidInput',
  });
  expect(await run(['backup', 'create', ...at(old.cluster, 2)])).toEqual(said(0, '4 keys'));
  await old.kill();

  const commands = {
    restored: () => ['restore', ...bucket],
    recovered: (peers: string) => ['recover', old.cluster.folderOf(2), ...system, '--peers', peers, '--yes'],
  };
  for (const [name, command] of Object.entries(commands)) {
    const { client, kill } = await open(name, command);
    const hosts = client.watch('hosts', 'web');
    expect([(await hosts.next()).value, (await hosts.next()).value]).toEqual([['long', 'short'], ['long']]);
    await kill();
  }
}, 900_000);

it.each([
  [['--zone', 'a'], '--zone has no effect on a replicated service'],
  [['--memory', '512'], 'size the heap with NODE_OPTIONS'],
  [['--set', 'maxScripts=5'], 'the setting maxScripts has no effect on a replicated service'],
])('serve refuses %j, which the service would not use', async (flags, problem) => {
  // The data folder cannot be made, so a node that takes the flags ends too.
  const file = await registryFile();
  const node = ['--id', '1', '--peers', '1=127.0.0.1:1', '--data', join(file, 'data')];

  const ended = await run(['serve', '--system', file, ...node, ...flags]);

  expect(ended).toEqual(said(2, problem));
});
