/**
 * A real follower that was down receives a snapshot larger than the maximum message, chunk by chunk. Whether the leader
 * stays meanwhile depends on time, so `test/sim/store/large-snapshot.test.ts` tests that.
 */

import { afterEach, expect, test } from 'vitest';
import { createClient } from '../../runtime-node/client/index.js';
import { createRealCluster, type GroupReport, type RealCluster } from './real-cluster.js';

const NODES = [1, 2, 3];
const KEYS = 90;
const VALUE = new Uint8Array(1 << 20).fill(7);
/** No log is kept behind a snapshot, so that a follower that was down needs the snapshot. Leaders are not rebalanced. */
const SETTINGS =
  'snapshotEveryEntries=20,snapshotPercentOfRecords=0,keepEntries=0,maxKeepEntries=0,placementIntervalMs=0';

let cluster: RealCluster | undefined;

afterEach(async () => {
  await cluster?.destroy();
  cluster = undefined;
});

test('a snapshot of 90 MiB reaches a follower that was away', async () => {
  const running = await createRealCluster(3, 3, ['--partitions', '1', '--set', SETTINGS]);
  cluster = running;
  for (const node of NODES) running.start(node);
  let leader = 0;
  await until(async () => {
    const reports = await all(running);
    leader = reports[0]?.leader ?? 0;
    return reports.length === NODES.length;
  });
  const away = NODES.find((node) => node !== leader) ?? 0;
  const here = NODES.find((node) => node !== leader && node !== away) ?? 0;
  const client = createClient({ endpoints: [running.endpoints[here - 1] as string], timeoutMs: 120_000 });

  await running.kill(away);
  for (let i = 0; i < KEYS; i += 1) {
    const result = await client.keys.set(`large/${i}`, VALUE);
    expect(result.written).toBe(true);
  }
  // The leader may have changed during the writes, when one slow node was enough to lose the quorum.
  let before: GroupReport | undefined;
  await until(async () => {
    before = (await all(running)).find(({ role }) => role === 'leader');
    return before !== undefined && before.applied === before.lastIndex;
  });
  running.start(away);
  // Each new leader appends an entry, so the replicas are compared when they are at the same index.
  let after: readonly GroupReport[] = [];
  await until(async () => {
    after = await all(running);
    const applied = after[0]?.applied ?? 0;
    return (
      after.length === NODES.length &&
      applied >= (before?.commit ?? Infinity) &&
      after.every((report) => report.applied === applied)
    );
  });

  expect(after.map(({ digest }) => digest)).toEqual(NODES.map(() => after[0]?.digest));
});

async function partition(running: RealCluster, node: number): Promise<GroupReport | undefined> {
  return (await running.status(node))?.groups.find(({ group }) => group === 1);
}

/** The nodes that know of a leader of the partition. */
async function all(running: RealCluster): Promise<readonly GroupReport[]> {
  const known = await Promise.all(NODES.map((node) => partition(running, node)));
  return known.filter((report) => report !== undefined).filter(({ leader }) => leader !== 0);
}

async function until(holds: () => Promise<boolean>): Promise<void> {
  while (!(await holds())) await new Promise((resolve) => setTimeout(resolve, 100));
}
