/** Scripts of several nodes on one key, in virtual time. */

import { expect, it } from 'vitest';

import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import { ScriptCode } from '../../../core/script/effects.js';
import { DEFAULT_NODE_OPTIONS } from '../../../core/settings/options.js';
import { startTimedCluster, type TimedCluster } from './timed-cluster.js';

const script = new TextEncoder().encode(
  'let n = get "n" if n == null then let n = 0 end set "n" to_int(n) + 1',
);

async function increment(cluster: TimedCluster, node: number): Promise<boolean> {
  const answer = await cluster.ask(node, {
    transaction: { type: 'RunScript', script, parameters: [], priority: 'normal' },
  });
  return 'code' in answer && answer.code === ScriptCode.set;
}

it('50 clients commit about as fast as 3', async () => {
  const microsecondsWith = async (clients: number): Promise<number> => {
    const cluster = startTimedCluster();
    const since = cluster.counts.us;
    let left = 150;
    const client = async (node: number): Promise<void> => {
      while ((left -= 1) >= 0) expect(await increment(cluster, node)).toBe(true);
    };
    await cluster.run(Promise.all(Array.from({ length: clients }, (_, at) => client(1 + (at % 3)))));
    return cluster.counts.us - since;
  };

  expect((await microsecondsWith(3)) / (await microsecondsWith(50))).toBeGreaterThan(0.9);
});

it('the queue of a follower moves although the leader has scripts for the same key', async () => {
  const cluster = startTimedCluster({ requestTimeoutMs: 1_000 });
  const leader = cluster.leaderOf(partitionOfKey('n', DEFAULT_NODE_OPTIONS.partitions));
  let isOver = false;
  const rival = async (): Promise<void> => {
    while (!isOver) await increment(cluster, leader);
  };

  const queued = Promise.all(Array.from({ length: 95 }, () => increment(cluster, 1 + (leader % 3))));
  const [committed] = await cluster.run(
    Promise.all([queued.finally(() => (isOver = true)), rival(), rival()]),
  );

  expect(committed).not.toContain(false);
});
