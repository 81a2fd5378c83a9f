/**
 * Kills nodes under load, with real processes, sockets and LevelDB, and a real `kill -9`. The clients' history is judged by the
 * same checker as in the simulator.
 */

import { afterEach, expect, test, vi } from 'vitest';
import { partitionOfKey } from '../../core/keys/partition-of-key.js';
import { checkLinearizable } from '../../sim/index.js';
import { keyValueModel } from '../../sim/check/linearizability/key-value-model.js';
import { explainCounterexample } from '../../sim/check/linearizability/report.js';
import { startRealClients } from './real-clients.js';
import { createRealCluster, type RealCluster } from './real-cluster.js';

const PARTITIONS = 8;
const NODES = [1, 2, 3];
const PATIENCE = { timeout: 120_000 };

let cluster: RealCluster | undefined;

afterEach(async () => {
  await cluster?.destroy();
  cluster = undefined;
});

test('killed leaders and a killed cluster lose nothing that was acknowledged', async () => {
  const running = await createRealCluster();
  cluster = running;
  const { endpoints } = running;
  for (const node of NODES) running.start(node);
  const clients = startRealClients(endpoints);
  await clients.progress(300);

  for (let round = 0; round < 2; round += 1) {
    const leader = await leaderOfKey(running, 'integration/0');
    await running.kill(leader);
    await clients.progress(300);
    running.start(leader);
    await clients.progress(300);
  }
  await Promise.all(NODES.map((node) => running.kill(node)));
  for (const node of NODES) running.start(node);
  await clients.progress(300);
  await clients.stop();

  const checked = checkLinearizable(keyValueModel, clients.history);
  expect(checked.verdict, explainCounterexample(checked)).toBe('valid');
  await expectAllToAgree(running);
});

function leaderOfKey(running: RealCluster, key: string): Promise<number> {
  const group = partitionOfKey(key, PARTITIONS);
  return vi.waitFor(async () => {
    for (const node of NODES) {
      const report = await running.status(node);
      if (report?.groups.some((known) => known.group === group && known.role === 'leader')) return node;
    }
    throw new Error(`no node leads partition ${group}`);
  }, PATIENCE);
}

/** Waits until every replica has applied everything, then compares what they hold. */
async function expectAllToAgree(running: RealCluster): Promise<void> {
  const digests = await vi.waitFor(async () => {
    const reports = await Promise.all(NODES.map((node) => running.status(node)));
    for (let group = 1; group <= PARTITIONS; group += 1) {
      const known = reports.map((report) => report?.groups.find((each) => each.group === group));
      const lastIndex = known[0]?.lastIndex;
      expect(known, `the replicas of partition ${group} have not caught up`).toMatchObject(
        NODES.map(() => ({ applied: lastIndex, lastIndex })),
      );
    }
    return reports.map((report) => report?.groups.map(({ group, digest }) => [group, digest]));
  }, PATIENCE);
  expect(digests[1]).toEqual(digests[0]);
  expect(digests[2]).toEqual(digests[0]);
}
