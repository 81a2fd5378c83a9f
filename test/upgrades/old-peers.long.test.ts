/** A node converts its folder only when no older node runs, and an old copy of a folder does no harm afterwards. */

import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFailed, onTestFinished } from 'vitest';

import { releaseOf } from '../../core/versions/cluster-version.js';
import { createClient } from '../../runtime-node/client/index.js';
import { createRealCluster, UNHURRIED_FLAGS, type RealCluster } from '../integration/real-cluster.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { long, sampleOf } from '../support/tiers.js';
import { untilLevel, untilReplaced } from './level.js';
import { CURRENT, run } from './program.js';
import { ALL_RELEASES, NEWEST_RELEASE, releaseProgram, type ReleaseNumber } from './release.js';

const NODES = [1, 2, 3];
const FLAGS = ['--partitions', '1', ...UNHURRIED_FLAGS];
const OLD: readonly ReleaseNumber[] = ALL_RELEASES.filter((release) => release < NEWEST_RELEASE);

async function clusterOf(founders: number, release: ReleaseNumber, nodes = NODES): Promise<RealCluster> {
  const cluster = await createRealCluster(founders, 3, FLAGS);
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => void process.stderr.write(cluster.logs()));
  await start(cluster, nodes, releaseProgram(release));
  return cluster;
}

async function start(cluster: RealCluster, nodes: readonly number[], program: string, more: string[] = []) {
  for (const node of nodes) {
    await cluster.kill(node);
    cluster.setProgram(node, program);
  }
  for (const node of nodes) cluster.start(node, more);
  await untilLevel(cluster, nodes);
}

/** What node 1 prints when it refuses to start with this version. */
async function refusalOf(cluster: RealCluster, founders: number, more: string[] = []): Promise<string> {
  await cluster.kill(1);
  const peers = NODES.slice(0, founders).map((node) => `${node}=${cluster.peerAddress(node)}`);
  const own = [
    '--id',
    '1',
    '--client',
    '127.0.0.1:0',
    '--peers',
    peers.join(),
    '--data',
    cluster.folderOf(1),
  ];
  const { code, text } = await run(['serve', ...own, ...FLAGS, ...more]);
  expect(code, text).not.toBe(0);
  return text;
}

const clientOf = ({ endpoints }: RealCluster, node: number) =>
  createClient({ endpoints: endpoints.slice(node - 1, node), timeoutMs: 120_000, routed: false });

sampleOf(OLD, 1)('a node keeps its folder of version %i while an old peer runs', async (release) => {
  const cluster = await clusterOf(3, release);
  await using client = clientOf(cluster, 1);
  await client.keys.set('key', 'value');

  const refusal = await refusalOf(cluster, 3);

  expect(refusal).toContain(`still runs ${releaseOf(release)} at cluster version ${release}`);
  expect(refusal).toContain('stop all nodes');
  expect(await refusalOf(cluster, 1)).toContain('node 2 cannot be asked');
  await start(cluster, [1], releaseProgram(release));
  expect(await client.keys.getText('key', { read: 'follower' })).toBe('value');
  expect(cluster.logs()).not.toContain('empty its data folder');
});

long.it.each([1, 7] as const)(
  'a node also asks a member that joined later, at version %i',
  async (release) => {
    const cluster = await clusterOf(1, release, [1]);
    cluster.setProgram(2, releaseProgram(release));
    cluster.start(2);
    const add = ['members', 'add', '2', '--learner', '--address', cluster.peerAddress(2)];
    expect(
      await run([...add, '--endpoints', `${cluster.endpoints[0]}`], releaseProgram(release)),
    ).toMatchObject({ code: 0 });

    expect(await refusalOf(cluster, 1)).toContain(`node 2 at ${cluster.peerAddress(2)} still runs`);
  },
);

long.it('a node notices old peers with another secret, or with none', async () => {
  const folder = await temporaryFolder();
  const [ours, theirs] = ['a', 'b'].map((name) => {
    writeFileSync(join(folder, name), name.repeat(64));
    return ['--node-secret-file', join(folder, name)];
  });
  const cluster = await clusterOf(3, 7);

  expect(await refusalOf(cluster, 3, ours)).toContain('still runs release 0.6.0');
  await start(cluster, NODES, releaseProgram(7), theirs);
  expect(await refusalOf(cluster, 3, ours)).toContain('runs and does not say its release');
});

long.it('the operator of a pending upgrade to the newest release is told both ways', async () => {
  const cluster = await clusterOf(3, 8);
  await start(cluster, NODES, releaseProgram(NEWEST_RELEASE));

  const status = await run(['upgrade', 'status', '--endpoints', cluster.endpoints.join()]);

  expect(status.text).toContain('stop all nodes');
  expect(await refusalOf(cluster, 3)).toContain('Or first finalize the upgrade to release 0.8.0');
  rmSync(cluster.folderOf(1), { recursive: true });
  expect(await refusalOf(cluster, 3)).toContain('still runs release 0.8.0 at cluster version 8');
});

long.it.each([1, 5] as const)('an old copy of a folder of version %i is replaced', async (release) => {
  const cluster = await clusterOf(3, release);
  const copy = await temporaryFolder();
  await using client = clientOf(cluster, 3);
  await client.keys.set('key', 'old');
  await cluster.kill(3);
  cpSync(cluster.folderOf(3), copy, { recursive: true });
  await start(cluster, NODES, CURRENT);
  await client.keys.set('key', 'new');
  // A second start makes each node report its progress to a majority.
  await start(cluster, [3], CURRENT);
  await client.keys.set('other', 'new');

  await cluster.kill(3);
  rmSync(cluster.folderOf(3), { recursive: true });
  cpSync(copy, cluster.folderOf(3), { recursive: true });
  cluster.start(3);

  await untilReplaced(cluster, 3);
  expect(await client.keys.getText('key', { read: 'follower' })).toBe('new');
});
