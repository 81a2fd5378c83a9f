/** How long clients wait while a range is split or merged, and while a replica moves: four processes under load. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { WavetankClient } from '../../../runtime-node/client/index.js';
import type { ReportedPartition } from '../../../runtime-node/store/protocol/placement-report.js';
import { startPutLoad, type PutFigures, type PutLoad } from './put-load.js';
import { expectSuccess, fill, keyOf, SPACE, startRangeCluster, until } from './range-cluster.js';
import { median, type Section } from './table.js';

const NODES = [1, 2, 3, 4];
const KEYS = 20_000;
const CLIENTS = 16;
const ROUNDS = 3;
const WARM_UP_MS = 4_000;
/** The time after an operation that is measured with it. It covers the purge of the old copy, and requests that use an old map. */
const AFTERMATH_MS = 1_500;

type Run = PutFigures & { readonly tookMs: number };

const OPERATIONS: Readonly<Record<string, (client: WavetankClient) => Promise<void>>> = {
  nothing: () => sleep(1_000),
  split: async (client) => expectSuccess('the split', await client.splitRange(SPACE, keyOf(KEYS / 2))),
  "move of a follower's replica": (client) => moveReplica(client, false),
  "move of the leader's replica": (client) => moveReplica(client, true),
  // Only the removal of a key space merges ranges that are busy.
  merge: async (client) => expectSuccess('the merge', await client.removeKeyRange(SPACE)),
};

export async function benchPauses(): Promise<Section> {
  await using cluster = await startRangeCluster(NODES.length, {});
  const { client } = cluster;
  await fill(cluster, KEYS);
  let count = 0;
  const load = startPutLoad(cluster.endpoints, CLIENTS, () => keyOf((count++ * 7_919) % KEYS));
  const runs = new Map<string, Run[]>(Object.keys(OPERATIONS).map((name) => [name, []]));
  try {
    await sleep(WARM_UP_MS);
    for (let round = 0; round < ROUNDS; round += 1) {
      expectSuccess('the key space', await client.registerKeyRange(SPACE));
      for (const [name, operate] of Object.entries(OPERATIONS)) {
        runs.get(name)?.push(await measure(load, () => operate(client)));
      }
    }
  } finally {
    await load.stop();
  }
  return {
    title: `Pauses: four processes, three replicas, ${KEYS} keys of 256 bytes, ${CLIENTS} clients that write all of them`,
    columns: ['', 'takes ms', 'puts a second', 'longest put ms', 'worst ms', 'refused puts'],
    rows: [...runs].map(([name, all]) => [
      name,
      Math.round(median(all.map(({ tookMs }) => tookMs))),
      Math.round(median(all.map(({ perSecond }) => perSecond))),
      Math.round(median(all.map(({ longestMs }) => longestMs))),
      Math.round(Math.max(...all.map(({ longestMs }) => longestMs))),
      all.reduce((sum, { refused }) => sum + refused, 0),
    ]),
    notes: [
      `Each operation moves half of the keys. Medians of ${ROUNDS} runs, and the longest put of all runs. Aim: below 1,000 ms.`,
      `Puts count until ${AFTERMATH_MS} ms after the operation. The time of a refused put includes its retries.`,
    ],
  };
}

async function measure(load: PutLoad, operate: () => Promise<void>): Promise<Run> {
  const end = load.measure();
  const startedAt = performance.now();
  await operate();
  const tookMs = performance.now() - startedAt;
  await sleep(AFTERMATH_MS);
  return { ...end(), tookMs };
}

/** Moves a replica of the upper range to the node that has none. */
async function moveReplica(client: WavetankClient, isLeader: boolean): Promise<void> {
  const upper = async (): Promise<ReportedPartition> => {
    const { ranges, partitions } = await client.getPlacementReport();
    return partitions.find(
      ({ partitionId }) => partitionId === ranges.at(-1)?.partitionId,
    ) as ReportedPartition;
  };
  const { partitionId, replicas, leader } = await upper();
  const holders = replicas.map(({ nodeId }) => nodeId);
  const fromNodeId = holders.find((node) => (node === leader) === isLeader) ?? 0;
  const toNodeId = NODES.find((node) => !holders.includes(node)) ?? 0;
  const answer = await client.moveReplica({ partitionId, fromNodeId, toNodeId });
  if (answer.outcome !== 'Done') throw new Error(`the move was refused: ${JSON.stringify(answer)}`);
  await until('the replica has moved', async () => {
    const now = await upper();
    return (
      now.state === 'Active' &&
      now.leader !== null &&
      now.replicas.every(({ nodeId }) => nodeId !== fromNodeId)
    );
  });
}
