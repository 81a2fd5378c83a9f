/** The node and the commands that the rows start. */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { createClient, type WavetankClient } from '../../../../runtime-node/client/index.js';
import {
  createRealCluster,
  MAIN,
  UNHURRIED_FLAGS,
  type RealCluster,
} from '../../../integration/real-cluster.js';
import { untilReady } from '../three-processes.js';

export const TIMEOUT_MS = 120_000;

export interface Node {
  readonly cluster: RealCluster;
  readonly client: WavetankClient;
}

export async function startNode(
  flags: readonly string[],
  defer: (close: () => unknown) => void,
): Promise<Node> {
  const cluster = await createRealCluster(1, 1, [...UNHURRIED_FLAGS, ...flags]);
  defer(() => cluster.destroy());
  cluster.start(1);
  await untilServing(cluster);
  const client = createClient({ endpoints: cluster.endpoints, timeoutMs: TIMEOUT_MS });
  defer(() => client.close());
  return { cluster, client };
}

export function untilServing({ endpoints }: RealCluster): Promise<void> {
  const isReady = (port: number): Promise<boolean> =>
    fetch(`http://127.0.0.1:${port}/readyz`).then(
      ({ ok }) => ok,
      () => false,
    );
  return untilReady(
    endpoints.map((endpoint) => Number(new URL(endpoint).port)),
    isReady,
  );
}

/** Gives what the command has printed. Rejects unless its exit code is 0. */
export async function wavetank(...words: readonly (string | number)[]): Promise<string> {
  const args = [MAIN, ...words.map(String)];
  return (await promisify(execFile)(process.execPath, args, { maxBuffer: 1 << 28 })).stdout;
}
