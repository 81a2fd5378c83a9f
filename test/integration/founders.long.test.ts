/** A cluster of real processes grows from one node. */

import { rm } from 'node:fs/promises';
import { expect, it, onTestFailed, onTestFinished } from 'vitest';
import { run } from '../upgrades/program.js';
import { createRealCluster, UNHURRIED_FLAGS } from './real-cluster.js';
import { registryFile } from './service-file.js';

const said = (code: number, text: string) => ({ code, text: expect.stringContaining(text) as unknown });
const LONG = { timeout: 120_000, interval: 500 };

it.each([
  ['the store', () => Promise.resolve(['--partitions', '1', '--threads', '1', ...UNHURRIED_FLAGS])],
  ['a replicated service', async () => ['--system', await registryFile()]],
])(
  '%s grows only when its first node has left its --peers, and status knows all members',
  async (_, flagsOf) => {
    const flags = await flagsOf();
    const cluster = await createRealCluster(1, 2, flags);
    onTestFinished(() => cluster.destroy());
    onTestFailed(() => void process.stderr.write(cluster.logs()));
    const at = ['--timeout', '60000', '--endpoints', `${cluster.endpoints[0]}`];
    const add = () => run(['members', 'add', '2', '--address', cluster.peerAddress(2), ...at]);
    const status = () => run(['status', ...at]);
    cluster.start(1);
    expect(await add()).toEqual(said(1, 'node 1 would create a second cluster'));

    await cluster.kill(1);
    cluster.joinFromNowOn(1, 2);
    for (const node of [1, 2]) cluster.start(node);
    expect(await add()).toEqual(said(0, 'done'));
    await expect.poll(status, LONG).toEqual(said(0, `voter at ${cluster.peerAddress(2)}: connected`));

    await cluster.kill(2);
    await expect.poll(status, LONG).toEqual(said(1, `voter at ${cluster.peerAddress(2)}: down`));

    await cluster.kill(1);
    const old = ['--id', '1', '--client', '127.0.0.1:0', '--peers', `1=${cluster.peerAddress(1)}`];
    expect(await run(['serve', ...old, '--data', cluster.folderOf(1), ...flags])).toEqual(
      said(1, 'the cluster has 2 members, but the --peers of node 1 needs only 1'),
    );
  },
  280_000,
);

it('the first node of a grown store rejoins when it starts with an empty folder and its first --peers', async () => {
  const cluster = await createRealCluster(1, 3, ['--partitions', '1', '--threads', '1', ...UNHURRIED_FLAGS]);
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => void process.stderr.write(cluster.logs()));
  const atFirst = (...words: string[]) =>
    run([...words, '--timeout', '60000', '--endpoints', `${cluster.endpoints[0]}`]);
  cluster.start(1);
  expect((await atFirst('set', 'k', 'old')).code).toBe(0);
  await cluster.kill(1);
  cluster.joinFromNowOn(1, 2);
  for (const node of [1, 2, 3]) cluster.start(node);
  for (const node of [2, 3])
    expect(await atFirst('members', 'add', `${node}`, '--address', cluster.peerAddress(node))).toEqual(
      said(0, 'done'),
    );

  await cluster.kill(1);
  await rm(cluster.folderOf(1), { recursive: true });
  cluster.setPeers(1, `1=${cluster.peerAddress(1)}`);
  cluster.start(1);

  expect(await atFirst('get', 'k')).toEqual(said(0, 'old'));
}, 280_000);
