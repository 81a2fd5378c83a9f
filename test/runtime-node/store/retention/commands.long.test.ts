/** `wavetank retention`, `compact` and `erase` on real nodes, and the contents of their folders afterwards. */

import { randomBytes } from 'node:crypto';
import { mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { createClient } from '../../../../runtime-node/client/index.js';
import type { ServerOptions } from '../../../../runtime-node/index.js';
import type { PoliciesAnswer } from '../../../../runtime-node/store/protocol/retention-answers.js';
import { createRealCluster } from '../../../integration/real-cluster.js';
import { run } from '../../../upgrades/program.js';
import { loneServer, until } from '../../adapter/support/lone-server.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { filesIn, holds } from './folders.js';

const MB = 1_000_000;

function sizeOf(files: readonly string[]): number {
  return files.reduce((sum, file) => sum + (statSync(file, { throwIfNoEntry: false })?.size ?? 0), 0);
}

async function post(url: string, route: string, body: object): Promise<{ status: number; text: string }> {
  const headers = { 'content-type': 'application/json' };
  const answer = await fetch(`${url}/v1/retention/${route}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
  });
  return { status: answer.status, text: await answer.text() };
}

async function oneNode(tuning: object = {}, more: Partial<ServerOptions> = {}) {
  const folder = await temporaryFolder();
  const server = await loneServer(folder, {
    tuning: { electionTimeoutMs: 200, heartbeatIntervalMs: 20, ...tuning },
    ...more,
  });
  const url = `http://127.0.0.1:${server.clientAddress.port}`;
  const client = createClient({ endpoints: [url], timeoutMs: 60_000 });
  onTestFinished(() => client.close());
  const wavetank = (...args: string[]) => run([...args, '--endpoints', url]);
  return { folder, url, client, server, wavetank };
}

it('a policy, a compaction and an erasure reach the folders of all nodes', async () => {
  const cluster = await createRealCluster(3, 3, ['--partitions', '2', '--threads', '2']);
  onTestFinished(() => cluster.destroy());
  const nodes = [1, 2, 3];
  for (const node of nodes) cluster.start(node);
  await using client = createClient({ endpoints: cluster.endpoints, timeoutMs: 120_000 });
  const wavetank = (...args: string[]) =>
    run([...args, '--endpoints', cluster.endpoints.join(','), '--timeout', '120000']);
  const foldersWith = (bytes: Uint8Array): number =>
    nodes.filter((node) => holds(cluster.folderOf(node), bytes)).length;
  const [job, audit, small, large] = [
    randomBytes(5_000),
    randomBytes(5_000),
    randomBytes(64),
    randomBytes(5_000),
  ];
  await client.keys.set('jobs/1', job);
  await client.keys.set('audit/1', audit);
  await client.keys.set('users/1', small);
  await client.keys.set('users/1', large);
  await client.keys.delete('jobs/1');
  await client.keys.delete('audit/1');

  expect(await wavetank('compact')).toEqual({
    code: 0,
    text: expect.stringContaining('no retention is set'),
  });
  expect([job, small, large].map(foldersWith)).toEqual([3, 3, 3]);
  expect(
    await wavetank('retention', 'set', 'jobs/', '--keep-revisions', '1', '--remove-after', '2h'),
  ).toMatchObject({ code: 0 });
  expect((await wavetank('retention')).text).toMatch(/"jobs\/" +1 +no limit +2h/);
  const erased = await wavetank('erase', 'users/1', '--json');

  expect(JSON.parse(erased.text)).toMatchObject({
    outcome: 'Done',
    nodes: nodes.map((nodeId) => ({ nodeId, outcome: 'Done' })),
  });
  expect([job, small, large, audit].map(foldersWith)).toEqual([0, 0, 0, 3]);
  for (const node of nodes) await cluster.kill(node);
  for (const node of nodes) cluster.start(node);
  await expect(client.keys.getText('users/1', { revision: 0 })).rejects.toThrow('is not known');
  expect(await client.keys.set('users/1', 'new')).toMatchObject({ revision: 3 });
  expect((await client.keys.get('audit/1', { revision: 0 }))?.value).toEqual(new Uint8Array(audit));
});

it('an erased revision leaves the block that it shares with those of another key', async () => {
  const { folder, url, client } = await oneNode();
  const [secret, other] = [randomBytes(64), randomBytes(64)];
  for (const value of [secret, 'second', 'third']) await client.keys.set('users/1', value);
  for (let i = 0; i < 40; i += 1) await client.keys.set('users/2', i === 0 ? other : 'later');
  expect((await run(['compact', '--endpoints', url])).code).toBe(0);
  expect(holds(folder, secret)).toBe(true);

  expect((await run(['erase', 'users/1', '--endpoints', url])).code).toBe(0);

  expect(holds(folder, secret)).toBe(false);
  expect((await client.keys.get('users/2', { revision: 0 }))?.value).toEqual(new Uint8Array(other));
});

it('an erasure reaches the copies that a split and a merge have left', async () => {
  const { folder, url, client, wavetank } = await oneNode({
    rangeSplitSettleWindowMs: 0,
    rangeRetireAfterMs: 3_600_000,
  });
  const secrets = [randomBytes(64), randomBytes(5_000), randomBytes(64)];
  await client.keys.set('users/ada', 'stays');
  for (const secret of secrets) await client.keys.set('users/zoe', secret);
  await wavetank('ranges', 'register', 'users');
  expect((await wavetank('ranges', 'split', 'users', 'users/m')).code).toBe(0);
  while ((await (await fetch(`${url}/v1/ranges`)).text()).includes('users/m'))
    await wavetank('ranges', 'merge');

  expect(await wavetank('erase', 'users/zoe')).toMatchObject({ code: 0 });

  expect(secrets.filter((secret) => holds(folder, secret))).toEqual([]);
  expect(await client.keys.getText('users/ada')).toBe('stays');
});

it('an erasure waits for a running backup, and names the copies that it cannot remove', async () => {
  const store = join(await temporaryFolder(), 'backups');
  const { folder, client, wavetank } = await oneNode(
    {},
    { backups: { store, bytesPerSecond: MB }, record: {} },
  );
  const secret = randomBytes(5_000);
  await client.keys.set('users/1', secret);
  await client.keys.set('users/1', 'ephemeral', { ephemeral: true });
  for (let i = 0; i < 10; i += 1) await client.keys.set(`files/${i}`, randomBytes(MB));
  await wavetank('compact');
  mkdirSync(join(folder, 'data', 'damaged-earlier'));
  const backup = wavetank('backup', 'create');
  await until(() => filesIn(join(store, '..')).some((file) => file.includes('part-')));

  const erased = await wavetank('erase', 'users/1', '--json');

  expect(holds(join(folder, 'data'), secret)).toBe(false);
  expect(JSON.parse(erased.text)).toMatchObject({
    exitCode: 0,
    copies: ['damaged-earlier', 'data-recording', store, 'ephemeral'].map((text) =>
      expect.stringContaining(text),
    ),
  });
  expect((await backup).code).toBe(0);
});

it('an erasure names a node that is silent, and later its folder when it is removed', async () => {
  const cluster = await createRealCluster(3, 3, ['--partitions', '1']);
  onTestFinished(() => cluster.destroy());
  for (const node of [1, 2, 3]) cluster.start(node);
  await using client = createClient({ endpoints: cluster.endpoints, timeoutMs: 120_000 });
  const wavetank = (...args: string[]) =>
    run([...args, '--endpoints', cluster.endpoints.slice(0, 2).join(',')]);
  await client.keys.set('users/1', 'secret');
  await cluster.stop(3);

  expect(await wavetank('erase', 'users/1')).toEqual({
    code: 3,
    text: expect.stringContaining('the data folder of node 3'),
  });
  expect(await wavetank('members', 'remove', '3')).toMatchObject({ code: 0 });
  const { code, text } = await wavetank('erase', 'users/1');
  expect([code, text.match(/former data folder of node \d/g)]).toEqual([0, ['former data folder of node 3']]);
});

it('an erasure says when there is no such key, and its compaction keeps a small folder small', async () => {
  const { folder, wavetank } = await oneNode();

  expect(await wavetank('erase', 'nobody')).toEqual({
    code: 0,
    text: expect.stringMatching(/^unchanged: there is no such key/),
  });
  expect(sizeOf(filesIn(folder))).toBeLessThan(2 * MB);
});

it('a restore has the policies of its time, and a recovery has the last ones', async () => {
  const store = join(await temporaryFolder(), 'backups');
  const { folder, url, client, server, wavetank } = await oneNode({}, { backups: { store } });
  await post(url, 'set', { prefix: 'audit/' });
  await client.keys.set('jobs/1', 'running');
  await wavetank('backup', 'create');
  await post(url, 'set', { prefix: 'jobs/', removeAfterMs: 1 });
  const at = `${(await client.keys.set('audit/1', 'signed')).lastModified.wall}`;
  await wavetank('retention', 'remove', 'audit/');
  await client.keys.delete('jobs/1');
  await wavetank('compact');
  await wavetank('backup', 'create', '--incremental');
  await server.stop();
  const restore = ['restore', '--backup-store', store, '--nodes', '1'];
  async function policiesAfter(...command: string[]): Promise<readonly string[]> {
    const to = join(await temporaryFolder(), 'new');
    expect(await run([...command, '--to', to, '--cluster', 'new'])).toMatchObject({ code: 0 });
    const started = await oneNode({}, { cluster: 'new', dataFolder: join(to, 'node-1') });
    const { policies } = (await (await fetch(`${started.url}/v1/retention`)).json()) as PoliciesAnswer;
    return policies.map(({ prefix }) => prefix);
  }

  expect((await run([...restore, '--to', join(folder, 'new'), '--at', at])).text).toContain(
    'under "jobs/" at that time',
  );
  expect(await policiesAfter(...restore, '--at', at, '--unknown-keys', 'older')).toEqual(['audit/', 'jobs/']);
  expect(await policiesAfter(...restore)).toEqual(['jobs/']);
  expect(
    await policiesAfter('recover', join(folder, 'data'), '--yes', '--peers', '1=127.0.0.1:2075'),
  ).toEqual(['jobs/']);
});

it('a node that did not apply an erasure drops the values from its watch history, but not later ones', async () => {
  const { url, client } = await oneNode();
  const first = client.keys.watch('users/');
  await first.opened;
  const { cursors } = first;
  await first.close();
  for (const value of ['secret', 'later']) await client.keys.set('users/1', value);

  await post(url, 'erase', { key: 'users/1', erasedRevision: 0 });

  const seen: unknown[] = [];
  for await (const { value } of client.keys.watch('users/', { from: cursors }))
    if (seen.push(value?.length) === 2) break;
  expect(seen).toEqual([undefined, 5]);
});

it('a folder shrinks by itself when its data is gone', async () => {
  const { folder, client } = await oneNode({
    persistentRevisionRetentionCount: 1,
    persistentRevisionCleanupMs: 200,
  });
  const keys = Array.from({ length: 100 }, (_, i) => `bucket-${i % 4}/${i}`);
  const tables = (): number => sizeOf(filesIn(folder).filter((file) => /\.(ldb|values)$/.test(file)));
  for (const key of keys) await client.keys.set(key, randomBytes(MB / 2));
  await until(() => tables() > 25 * MB);

  for (const key of keys) await client.keys.delete(key);

  await until(() => tables() < 9 * MB);
  expect(sizeOf(filesIn(folder))).toBeLessThan(45 * MB);
});

it('an erased value is not shown to a watch that resumes from before it', async () => {
  const { url, client } = await oneNode();
  const first = client.keys.watch('users/');
  await first.opened;
  const { cursors } = first;
  await first.close();
  await client.keys.set('users/1', 'secret');
  await client.keys.set('users/2', 'other');

  expect((await post(url, 'erase', { key: 'users/1' })).status).toBe(200);

  const seen: unknown[] = [];
  for await (const { kind, key, value } of client.keys.watch('users/', { from: cursors }))
    if (seen.push([kind, key, value?.length]) === 3) break;
  expect(seen).toEqual([
    ['set', 'users/1', undefined],
    ['set', 'users/2', 5],
    ['deleted', 'users/1', undefined],
  ]);
});

it('bad requests are refused with their cause', async () => {
  const { url, client } = await oneNode();
  await client.keys.set('k', 'v');
  for (let i = 0; i < 100; i += 1) await post(url, 'set', { prefix: `${i}`, keepMs: 1 });

  const answers = [
    await post(url, 'set', { prefix: 'a', keepRevision: 1 }),
    await post(url, 'set', { prefix: 'a', keepMs: -1 }),
    await post(url, 'set', { keepMs: 1 }),
    await post(url, 'erase', { key: '' }),
    await post(url, 'erase', { key: '__kahuna:retention' }),
    await post(url, 'set', { prefix: 'one more', keepMs: 1 }),
    await post(url, 'remove', { prefix: 'none' }),
  ];

  expect(answers).toEqual(
    (
      [
        [400, 'keepRevision: there is no such field'],
        [400, 'keepMs must be a whole number'],
        [400, 'prefix must be a text'],
        [400, 'empty'],
        [400, 'reserved'],
        [409, 'at most 100 policies'],
        [200, 'has no policy'],
      ] as const
    ).map(([status, text]) => ({ status, text: expect.stringContaining(text) })),
  );
});
