/** Real processes with three replicas of each partition, and one key space, for the benches of key ranges. */

import { setTimeout as sleep } from 'node:timers/promises';
import { DEFAULT_NODE_OPTIONS } from '../../../core/index.js';
import { partitionOfKeySpace } from '../../../core/keys/partition-of-key.js';
import type { PlacementReport } from '../../../runtime-node/store/protocol/placement-report.js';
import { createClient, type WavetankClient } from '../../../runtime-node/client/index.js';
import { createRealCluster, type RealCluster } from '../../integration/real-cluster.js';
import type { PutHistory } from '../nemesis/put-history.js';
import { startPutLoad } from './put-load.js';

export const SPACE = 'bench';

const HASHED_PARTITION = partitionOfKeySpace(SPACE, DEFAULT_NODE_OPTIONS.partitions);

export function keyOf(number: number): string {
  return `${SPACE}/${String(number).padStart(10, '0')}`;
}

export interface RangeCluster extends AsyncDisposable {
  readonly processes: RealCluster;
  /** The endpoints of the nodes that run from the start. */
  readonly endpoints: readonly string[];
  readonly client: WavetankClient;
}

/** Returns when each partition has three replicas. One more node can be added later. */
export async function startRangeCluster(
  nodes: number,
  settings: Readonly<Record<string, number>>,
): Promise<RangeCluster> {
  const all = { replicationFactor: 3, rangeSplitThreshold: 0, ...settings };
  const flags = Object.entries(all).flatMap(([name, value]) => ['--set', `${name}=${value}`]);
  const processes = await createRealCluster(nodes, nodes + 1, flags);
  const endpoints = processes.endpoints.slice(0, nodes);
  const client = createClient({ endpoints, timeoutMs: 30_000 });
  const close = async (): Promise<void> => {
    await client.close();
    await processes.destroy();
  };
  try {
    for (let node = 1; node <= nodes; node += 1) processes.start(node);
    await until('each partition has three replicas', async () => {
      const report = await client.getPlacementReport({ timeoutMs: TIMEOUT_MS });
      const isPlaced = report.partitions.every(
        ({ replicas, leader }) => replicas.length === 3 && leader !== null,
      );
      return isPlaced && report.nodes.every(({ liveness }) => liveness === 'alive');
    });
  } catch (error) {
    await close();
    throw new Error(`the cluster has not started; its log:\n${processes.logs()}`, { cause: error });
  }
  return { processes, endpoints, client, [Symbol.asyncDispose]: close };
}

/** Writes the keys 0 to `keys` - 1. */
export async function fill({ endpoints }: RangeCluster, keys: number, history?: PutHistory): Promise<void> {
  let written = 0;
  const load = startPutLoad(endpoints, 128, () => keyOf(written++ % keys), { history });
  await until('all keys are written', () => Promise.resolve(written >= keys));
  await load.stop();
}

export interface Leaders extends AsyncDisposable {
  /** The node that leads the key's partition, as last seen. */
  readonly of: (key: string) => number | undefined;
}

/** Follows the ranges and their leaders, for clients that ask the leader as Wavetank's client does. */
export function followLeaders({ client }: RangeCluster): Leaders {
  let report: PlacementReport | undefined;
  let isStopping = false;
  const following = (async (): Promise<void> => {
    for (; !isStopping; await sleep(1_000)) report = await client.getPlacementReport().catch(() => report);
  })();
  return {
    of(key) {
      const range = report?.ranges.findLast(({ startKey }) => startKey === null || startKey <= key);
      const id = range?.partitionId ?? HASHED_PARTITION;
      return report?.partitions.find(({ partitionId }) => partitionId === id)?.leader ?? undefined;
    },
    async [Symbol.asyncDispose]() {
      isStopping = true;
      await following;
    },
  };
}

const TIMEOUT_MS = 120_000;

export async function until(what: string, holds: () => Promise<boolean>, everyMs = 200): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS;
  while (!(await holds())) {
    if (performance.now() > deadline) throw new Error(`waited ${TIMEOUT_MS / 1_000} s in vain until ${what}`);
    await sleep(everyMs);
  }
}

/** @throws Error for a refusal. */
export function expectSuccess(what: string, answer: { readonly success: boolean }): void {
  if (!answer.success) throw new Error(`${what} was refused: ${JSON.stringify(answer)}`);
}
