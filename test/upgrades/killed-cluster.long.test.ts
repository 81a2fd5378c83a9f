/** A real cluster of each release is killed under load, and this version starts on its folders. */

import { expect, onTestFailed, onTestFinished } from 'vitest';

import { createClient, type WavetankClient } from '../../runtime-node/client/index.js';
import { createRealCluster, UNHURRIED_FLAGS, type RealCluster } from '../integration/real-cluster.js';
import { sampleOf } from '../support/tiers.js';
import { untilLevel, untilSame } from './level.js';
import { COUNTERS, pause } from './load.js';
import { CURRENT, run } from './program.js';
import { ALL_RELEASES, NEWEST_RELEASE, releaseProgram } from './release.js';

const NODES = [1, 2, 3];
const TIMEOUT_MS = 120_000;
const BUCKETS = 7;
/** The nodes take their snapshots at different indexes, so each applies other entries again. */
const SNAPSHOT_EVERY = [25, 90, 100_000];

/** What the clients were told. */
interface Told {
  readonly keys: Map<string, string>;
  /** The values of the key `often`, by revision. */
  readonly revisions: Map<number, string>;
  /** The keys whose write got no answer. */
  readonly unanswered: Set<string>;
  /** Each transaction adds one to both `COUNTERS`. */
  readonly transactions: { begun: number; committed: number };
}

async function startCluster(program: string): Promise<{ cluster: RealCluster; told: Told }> {
  const cluster = await createRealCluster(3, 3, ['--partitions', '2', ...UNHURRIED_FLAGS]);
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => void process.stderr.write(cluster.logs() + cluster.describeProcesses()));
  await start(cluster, NODES, program);
  const transactions = { begun: 0, committed: 0 };
  return { cluster, told: { keys: new Map(), revisions: new Map(), unanswered: new Set(), transactions } };
}

async function start(cluster: RealCluster, nodes: readonly number[], program: string): Promise<void> {
  for (const node of nodes) {
    cluster.setProgram(node, program);
    cluster.start(node, ['--set', `snapshotEveryEntries=${SNAPSHOT_EVERY[node - 1]}`]);
  }
  await untilLevel(cluster, nodes);
}

function clientOf({ endpoints }: RealCluster, nodes: readonly number[]): WavetankClient {
  const chosen = endpoints.filter((_, at) => nodes.includes(at + 1));
  return createClient({ endpoints: chosen, timeoutMs: TIMEOUT_MS, routed: false });
}

async function put({ keys }: WavetankClient, told: Told, key: string): Promise<void> {
  told.unanswered.add(key);
  await keys.set(key, key);
  told.unanswered.delete(key);
  told.keys.set(key, key);
}

async function transact(client: WavetankClient, { transactions }: Told): Promise<void> {
  transactions.begun += 1;
  await client.transaction(
    async (tx) => {
      for (const key of COUNTERS) await tx.set(key, `${Number((await tx.getText(key)) ?? 0) + 1}`);
    },
    { locking: 'optimistic' },
  );
  transactions.committed += 1;
}

/** Some values are separated from their key, and `often` gets archived revisions. */
async function write(
  cluster: RealCluster,
  nodes: readonly number[],
  told: Told,
  count: number,
): Promise<void> {
  await using client = clientOf(cluster, nodes);
  for (let i = 0; i < count; i += 1) {
    const number = told.revisions.size;
    const value = `value ${number}`.padEnd(number % 5 === 0 ? 2_000 : 0, '.');
    told.revisions.set((await client.keys.set('often', value)).revision, value);
    await put(client, told, `calm-${number % BUCKETS}/${number}`);
  }
  await transact(client, told);
}

/** Kills nodes 1 and 2 under load, when one of them has entries that the other lacks. Returns that other one. */
async function killUnderLoad(cluster: RealCluster, told: Told): Promise<number> {
  const groupsOf = async (node: number) => (await cluster.status(node))?.groups ?? [];
  const leads = (await groupsOf(1)).some(({ group, role }) => group > 0 && role === 'leader');
  const [leader, other] = leads ? [1, 2] : [2, 1];
  const client = clientOf(cluster, [leader]);
  const repeat = async (work: (round: number) => Promise<void>): Promise<void> => {
    for (let round = 0; ; round += 1) await work(round);
  };
  const works = Array.from({ length: BUCKETS }, (_, at) =>
    repeat((round) => put(client, told, `load-${at}/${round}`)),
  );
  const load = Promise.allSettled([...works, repeat(() => transact(client, told))]);
  const enough = told.transactions.committed + 2;
  while (told.transactions.committed < enough) await pause();

  cluster.pause(other);
  const late = Array.from({ length: BUCKETS }, (_, at) => put(client, told, `late-${at}/key`));
  const ended = Promise.allSettled([load, ...late]);
  do await pause();
  while (!(await groupsOf(leader)).some(({ lastIndex, commit }) => lastIndex > commit));
  await Promise.all([cluster.kill(leader), cluster.kill(other)]);
  await client.close();
  await ended;
  return other;
}

async function expectWhole(cluster: RealCluster, told: Told): Promise<void> {
  const undecided: unknown[] = [];
  for (const node of NODES) {
    await using client = clientOf(cluster, [node]);
    const read = (key: string, revision?: number) =>
      client.keys.getText(key, { read: 'follower', ...(revision !== undefined && { revision }) });
    const all = (keys: Iterable<string>) => Promise.all([...keys].map((key) => read(key)));
    const revisions = [...told.revisions.keys()].map((revision) => read('often', revision));
    expect(await Promise.all(revisions), `node ${node}`).toEqual([...told.revisions.values()]);
    expect(await all(told.keys.keys()), `node ${node}`).toEqual([...told.keys.values()]);
    const [left, right] = (await all(COUNTERS)).map(Number);
    expect(left).toBe(right);
    expect(left).toBeGreaterThanOrEqual(told.transactions.committed);
    expect(left).toBeLessThanOrEqual(told.transactions.begun);
    undecided.push([left, ...(await all(told.unanswered))]);
  }
  expect(undecided).toEqual(NODES.map(() => undecided[0]));
  await untilSame(cluster, NODES);
  expect(cluster.logs()).not.toMatch(/malformed|"level":"fatal"|empty its data folder/);
}

async function restartAll(cluster: RealCluster, program: string): Promise<void> {
  await Promise.all(NODES.map((node) => cluster.kill(node)));
  await start(cluster, NODES, program);
}

sampleOf([...new Set([1, 7, ...ALL_RELEASES] as const)], 2)(
  'a cluster of version %i that was killed under load opens with every key and revision',
  async (release) => {
    const { cluster, told } = await startCluster(releaseProgram(release));
    await write(cluster, NODES, told, 40);
    await cluster.kill(3);
    await write(cluster, [1, 2], told, 30);
    const withoutTail = await killUnderLoad(cluster, told);

    // The first majority lacks the node with the longest log.
    await start(cluster, [3, withoutTail], CURRENT);
    await write(cluster, [3], told, 5);
    await start(cluster, [3 - withoutTail], CURRENT);
    await expectWhole(cluster, told);

    await restartAll(cluster, releaseProgram(NEWEST_RELEASE));
    await write(cluster, NODES, told, 5);
    await expectWhole(cluster, told);

    await restartAll(cluster, CURRENT);
    const endpoints = ['--endpoints', cluster.endpoints.join(), '--timeout', `${TIMEOUT_MS}`];
    expect(await run(['upgrade', 'finalize', ...endpoints])).toMatchObject({ code: 0 });
    await write(cluster, NODES, told, 30);
    await restartAll(cluster, CURRENT);
    await expectWhole(cluster, told);
  },
);
