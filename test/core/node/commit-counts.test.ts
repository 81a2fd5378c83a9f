/** The rounds, steps and syncs of commits, and their failures under contention. All times are virtual. */

import { expect, it } from 'vitest';
import { DEFAULT_NODE_OPTIONS, ScriptCode } from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import { drawBelow, streamOf } from '../../../sim/world/chance.js';
import { put } from './driver.js';
import { startTimedCluster, type TimedCluster } from './timed-cluster.js';

type Source = (a: string, b: string) => string;
const SET: Source = (a, b) => `set "${a}" "1" set "${b}" "1"`;
const SWAP: Source = (a, b) => `let x = get "${a}" let y = get "${b}" ${SET(a, b)}`;
const SCRIPTS = [
  ['sets two keys', SET],
  ['gets and sets two keys', SWAP],
] as const;

const groupOf = (key: string) => partitionOfKey(key, DEFAULT_NODE_OPTIONS.partitions);

function pairOf(nth: number, keys: number): readonly [string, string] {
  const draw = (place: number) => `k${drawBelow(streamOf(1, 'size', 'keys'), keys, nth, place)}`;
  for (let place = 1; ; place += 1)
    if (groupOf(draw(place)) !== groupOf(draw(0))) return [draw(0), draw(place)];
}

async function runScript(cluster: TimedCluster, node: number, source: string): Promise<void> {
  const transaction = {
    type: 'RunScript',
    script: utf8Bytes(source),
    parameters: [],
    priority: 'normal',
  } as const;
  expect(await cluster.ask(node, { transaction })).toMatchObject({ code: ScriptCode.set });
}

/** The means for one operation of a closed loop. Heartbeats count, and so does work that is left for later. */
async function loop(
  cluster: TimedCluster,
  clients: number,
  count: number,
  operate: (nth: number) => Promise<unknown>,
) {
  const { counts } = cluster;
  const before = { ...counts };
  let asked = 0;
  const client = async () => {
    while (asked < count) await operate((asked += 1));
  };
  await cluster.run(Promise.all(Array.from({ length: clients }, client)));
  const ms = (clients * (counts.us - before.us)) / count / 1_000;
  cluster.pass(150);
  return { ms, steps: (counts.steps - before.steps) / count, syncs: (counts.syncs - before.syncs) / count };
}

it.each(SCRIPTS)('a script that %s takes no more rounds in two partitions than in one', async (_, source) => {
  const cluster = startTimedCluster();

  const one = await loop(cluster, 1, 30, (nth) => runScript(cluster, 1, source(`${nth}/a`, `${nth}/b`)));
  const two = await loop(cluster, 1, 30, (nth) => runScript(cluster, 1, source(...pairOf(nth, 4_000))));

  // A round through a log takes at least 1.2 ms.
  expect(two.ms - one.ms).toBeLessThan(1.2);
});

it('a transaction in a loop takes at most 7.5 steps and 3.5 syncs', async () => {
  const cluster = startTimedCluster();

  const { steps, syncs } = await loop(cluster, 1, 300, (nth) =>
    runScript(cluster, 1, SET(...pairOf(nth, 4_000))),
  );

  expect(steps).toBeLessThanOrEqual(7.5);
  expect(syncs).toBeLessThanOrEqual(3.5);
});

it('a put in a loop takes at most 3.6 steps and 2.2 syncs', async () => {
  const cluster = startTimedCluster();

  const { steps, syncs } = await loop(cluster, 1, 300, (nth) =>
    cluster.ask(cluster.leaderOf(groupOf(`k${nth}`)), { operation: put(`k${nth}`, '1') }),
  );

  expect(steps).toBeLessThanOrEqual(3.6);
  expect(syncs).toBeLessThanOrEqual(2.2);
});

it.each(SCRIPTS)('no script that %s fails among twelve clients on eight keys', async (_, source) => {
  const cluster = startTimedCluster();

  const { ms } = await loop(cluster, 12, 150, (nth) =>
    runScript(cluster, 1 + (nth % 3), source(...pairOf(nth, 8))),
  );

  expect(ms).toBeLessThan(70);
});
