/** Real processes of the newest release and of this version in one cluster, under load. */

import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFailed, onTestFinished, test } from 'vitest';

import { releaseOf } from '../../core/versions/cluster-version.js';
import { createClient } from '../../runtime-node/client/index.js';
import { createRealCluster, UNHURRIED_FLAGS, type RealCluster } from '../integration/real-cluster.js';
import { long } from '../support/tiers.js';
import { upgradedEntities } from './entities.js';
import { untilLevel, untilReplaced, untilSame } from './level.js';
import { COUNTERS, pause, startLoad, type Load } from './load.js';
import { CURRENT, run } from './program.js';
import { NEWEST_RELEASE, releaseProgram } from './release.js';

const NODES = [1, 2, 3];
/** A node that was away gets a snapshot. Leaders move only when their node stops, because the release refuses a new member during an election. */
const SETTINGS = [
  '--partitions',
  '3',
  ...['snapshotEveryEntries=20', 'keepEntries=0', 'maxKeepEntries=0', 'placementIntervalMs=0'].flatMap(
    (setting) => ['--set', setting],
  ),
];

test('a cluster of the newest release is upgraded, and a node goes back, without a failed request', async () => {
  const release = releaseProgram(NEWEST_RELEASE);
  const cluster = await createRealCluster(3, 3, [...SETTINGS, ...UNHURRIED_FLAGS]);
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => void process.stderr.write(cluster.logs() + cluster.describeProcesses()));
  for (const node of NODES) {
    cluster.setProgram(node, release);
    cluster.start(node);
  }
  await untilLevel(cluster, NODES);
  const load = await startLoad(cluster.endpoints, { lifetimeMs: 60_000 });
  onTestFinished(async () => void (await load.stop()));
  await load.rounds(4);

  for (const node of NODES) await restartUnderLoad(cluster, load, node, CURRENT);
  await restartUnderLoad(cluster, load, 2, release);

  await expectNothingLost(cluster, load);
});

long.it.each([1, 2, 9] as const)(
  'a cluster of the newest release that began at version %i is upgraded, downgraded, upgraded again and finalized without a failed request',
  // The test starts nodes some twenty times, which takes minutes on a busy computer.
  { timeout: 900_000 },
  async (beganAt) => {
    const release = releaseProgram(NEWEST_RELEASE);
    const name = releaseOf(NEWEST_RELEASE);
    // The first release has no entities.
    const entities = beganAt > 1 ? await upgradedEntities() : undefined;
    const cluster = await createRealCluster(3, 5, [...SETTINGS, ...(entities?.flags ?? [])]);
    onTestFinished(() => cluster.destroy());
    onTestFailed(() => void process.stderr.write(cluster.logs() + cluster.describeProcesses()));
    const endpoints = cluster.endpoints.slice(0, 3);
    const wavetank = (...args: string[]) => run([...args, '--endpoints', endpoints.join(',')]);
    const start = (node: number, program: string): void => {
      cluster.setProgram(node, program);
      cluster.start(node);
    };
    for (const node of NODES) start(node, releaseProgram(beganAt));
    await untilLevel(cluster, NODES);
    if (beganAt < NEWEST_RELEASE) {
      for (const node of NODES) await cluster.kill(node);
      for (const node of NODES) start(node, release);
      await untilLevel(cluster, NODES);
      expect((await run(['upgrade', 'finalize', '--endpoints', endpoints.join(',')], release)).code).toBe(0);
    }
    const load = await startLoad(endpoints);
    onTestFinished(async () => void (await load.stop()));
    const restart = async (node: number, program: string): Promise<void> => {
      await restartUnderLoad(cluster, load, node, program);
      await entities?.expectWorking(endpoints[node - 1] as string);
    };
    await load.rounds(10);
    await entities?.store(endpoints);

    await restart(1, CURRENT);
    const [mixed, early, status] = await Promise.all([
      untilAllAnswer(() => wavetank('upgrade', 'status')),
      run(['upgrade', 'finalize', '--endpoints', endpoints.toReversed().join(',')]),
      wavetank('status', '--timeout', '120000'),
    ]);
    expect(
      mixed.text
        .split('\n')
        .slice(1, 4)
        .map((row) => row.split(/ {2,}/).slice(2)),
    ).toEqual(['current', name, name].map((program) => [program, `${NEWEST_RELEASE}`]));
    expect(early).toEqual({
      code: 1,
      text: expect.stringContaining(`${name} still runs on nodes 2 and 3`),
    });
    expect(status.text).toContain('An upgrade is pending');
    expect(await metricsOf(cluster, 1)).toContain('wavetank_upgrade_pending 1');
    for (const node of [2, 3]) await restart(node, CURRENT);
    for (const node of NODES) await restart(node, release);
    // A node that has lost its folder takes the version of the others, and can go back too.
    await stopUnderLoad(cluster, load, 3);
    rmSync(cluster.folderOf(3), { recursive: true });
    start(3, CURRENT);
    await untilReplaced(cluster, 3);
    await restart(3, release);

    cluster.start(4);
    const added = await wavetank('members', 'add', '4', '--learner', '--address', cluster.peerAddress(4));
    expect(added.code, added.text).toBe(0);
    for (const node of NODES) await restart(node, CURRENT);
    await untilLevel(cluster, [...NODES, 4]);
    await entities?.expectPending(endpoints);
    expect(await load.fullWhile(() => wavetank('upgrade', 'finalize'))).toEqual({
      code: 0,
      text: expect.stringContaining('done: the cluster has version 10'),
    });
    await load.rounds(10);
    expect(await metricsOf(cluster, 4)).toContain('wavetank_upgrade_pending 0');
    await entities?.expectFinalized(endpoints);
    const metrics = (await Promise.all(NODES.map((node) => metricsOf(cluster, node)))).join('');
    const total = (name: string): number =>
      [...metrics.matchAll(new RegExp(`^wavetank_commit_members_${name} (\\d+)`, 'gm'))].reduce(
        (sum, [, count]) => sum + Number(count),
        0,
      );
    expect(total('sum'), 'no transactions have shared a commit').toBeGreaterThan(total('count'));

    start(5, release);
    await cluster.kill(4);
    const refused = await run(
      [
        'serve',
        '--id',
        '4',
        '--join',
        cluster.peerAddress(1),
        '--listen',
        cluster.peerAddress(4),
        '--data',
        cluster.folderOf(4),
        ...SETTINGS,
      ],
      release,
    );
    expect(refused.text).toContain('has format version 17');
    while (!cluster.logs().includes(`it runs ${name}`)) await pause();
    await restart(1, CURRENT);
    expect(existsSync(join(cluster.folderOf(1), 'wal'))).toBe(true);

    await expectNothingLost(cluster, load);
  },
);

async function stopUnderLoad(cluster: RealCluster, load: Load, node: number): Promise<void> {
  // A node waits only a fixed time for its sessions, and the releases miss one that has just begun.
  await load.drain(cluster.endpoints[node - 1]);
  expect(await load.fullWhile(() => cluster.stop(node))).toBe(0);
}

async function restartUnderLoad(
  cluster: RealCluster,
  load: Load,
  node: number,
  program: string,
): Promise<void> {
  await stopUnderLoad(cluster, load, node);
  cluster.setProgram(node, program);
  cluster.start(node);
  await untilLevel(cluster, NODES);
  await load.drain(undefined);
  await load.rounds(2);
}

/** Stops the load. No request has failed, all that was acknowledged is there, and the replicas are equal. */
async function expectNothingLost(cluster: RealCluster, load: Load): Promise<void> {
  const { failures, keys, fencingTokens, sequenceValues, transactions } = await load.stop();
  expect(failures).toEqual([]);
  expect(cluster.logs()).not.toMatch(/malformed|"level":"fatal"/);
  for (const numbers of [fencingTokens, sequenceValues])
    expect(numbers).toEqual([...new Set(numbers)].sort((a, b) => a - b));
  await using client = createClient({
    endpoints: cluster.endpoints.slice(0, 1),
    timeoutMs: 60_000,
    routed: false,
  });
  const onNode1 = (key: string) => client.keys.getText(key, { read: 'follower' });
  expect(await Promise.all([...keys.keys()].map(onNode1))).toEqual([...keys.values()]);
  expect(await Promise.all(COUNTERS.map(onNode1))).toEqual(COUNTERS.map(() => `${transactions}`));
  expect(await client.keys.getText('often', { revision: 0 })).toBe('value 1');
  await untilSame(cluster, NODES);
}

/** A node that is busy for a moment is shown as silent. */
async function untilAllAnswer(ask: () => ReturnType<typeof run>): ReturnType<typeof run> {
  const result = await ask();
  return result.text.includes('does not answer') ? untilAllAnswer(ask) : result;
}

async function metricsOf(cluster: RealCluster, node: number): Promise<string> {
  return (await fetch(`${cluster.endpoints[node - 1]}/metrics`)).text();
}
