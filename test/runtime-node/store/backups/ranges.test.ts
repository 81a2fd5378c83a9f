/** Two real nodes, each with only some partitions of a key space that is split. */

import { existsSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { DEFAULT_NODE_OPTIONS } from '../../../../core/index.js';
import { createClient, type WavetankClient } from '../../../../runtime-node/client/index.js';
import { openRecovery } from '../../../../runtime-node/store/recovery/recovery.js';
import { freePorts } from '../../../support/free-ports.js';
import { wavetank } from '../ranges/cluster.js';
import { until } from '../../adapter/support/lone-server.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { restored, startNode, type TestNode } from './backed-up.js';

const KEYS = Array.from({ length: 12 }, (_, i) => `users/${10 + i}`);
const LARGE = '.'.repeat(600);

async function contentsOf(client: WavetankClient) {
  const { keySpaces } = await client.getRanges('users');
  return {
    starts: keySpaces[0]?.descriptors.map(({ startKey }) => startKey),
    values: await Promise.all(KEYS.map(async (key) => (await client.keys.getText(key))?.replace(LARGE, ''))),
    first: await client.keys.getText('users/21', { revision: 0 }),
  };
}

it('backs up, restores and recovers ranges of which no node has all', async () => {
  const folder = await temporaryFolder();
  const peers = new Map((await freePorts(2)).map((port, i) => [i + 1, { host: '127.0.0.1', port }]));
  const backups = {
    store: join(folder, 'store'),
    restoreRoot: join(folder, 'restores'),
    cutTimeoutMs: 120_000,
  };
  const tuning = {
    replicationFactor: 1,
    rangeSplitMinRangeSize: 1,
    rangeCollectionIntervalMs: 0,
    electionTimeoutMs: 1_000,
    heartbeatIntervalMs: 50,
  };
  const folders = [1, 2].map((node) => join(folder, `node-${node}`));
  const nodes = await Promise.all(
    [...peers].map(([node, peerAddress]) =>
      startNode(folder, {
        node,
        peers,
        peerAddress,
        dataFolder: folders[node - 1] as string,
        backups,
        tuning,
      }),
    ),
  );
  const [one, two] = nodes as [TestNode, TestNode];
  const { client } = one;
  const hosted = () =>
    nodes.flatMap(({ server }) => server.status().groups.filter(({ group }) => group > 0)).length;
  await until(() => hosted() === 2);
  await client.registerKeyRange('users');
  for (const key of KEYS) await client.keys.set(key, 'old');

  const full = await one.rest('backups/full', {});
  const both = createClient({ endpoints: nodes.map(({ url }) => url), timeoutMs: 120_000 });
  onTestFinished(() => both.close());
  // An election can leave the outcome open. The command may then be repeated.
  let split = await both.splitRange('users', 'users/16');
  while (!split.determinate || split.status === 'NotLeader')
    split = await both.splitRange('users', 'users/16');
  for (const key of KEYS) await client.keys.set(key, `${key}${LARGE}`);
  const incremental = await two.rest('backups/incremental', {});

  const expected = { starts: [null, 'users/16'], values: KEYS, first: 'old' };
  expect(incremental.body).toMatchObject({
    parentBackupId: full.body.backupId,
    formatVersion: 10,
    partitionCount: 3,
    keyCount: 12,
  });
  expect(await contentsOf(await restored(two, incremental.body.backupId))).toEqual(expected);

  // The replicas that the backups have fetched are gone again.
  await until(() => hosted() === 3);
  await Promise.all(nodes.map(({ server }) => server.stop()));
  const target = join(folder, 'recovered');
  const refused = await wavetank(
    'recover',
    folders[0] as string,
    '--to',
    target,
    '--peers',
    '1=127.0.0.1:2075',
    '--yes',
  );
  expect(refused.output).toMatch(/no folder has a replica of partitions? \d.*--allow-lost-partitions/);
  expect([refused.code, existsSync(target)]).toEqual([1, false]);

  const options = { tuning: DEFAULT_NODE_OPTIONS, skip: 0, isAtomic: false };
  const recovery = await openRecovery(folders, await mkdtemp(join(folder, 'work-')), options);
  const [dataFolder = ''] = await recovery.write(target, 'new', [1]).finally(() => recovery.close());
  expect(recovery.report.isComplete).toBe(true);
  expect(await contentsOf((await startNode(folder, { dataFolder, cluster: 'new' })).client)).toEqual(
    expected,
  );
});
