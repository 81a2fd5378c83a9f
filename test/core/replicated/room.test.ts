import { expect, it } from 'vitest';

import { bytesOf } from '../../../core/replicated/contents.js';
import { defined } from '../../defined.js';
import { handCluster, map } from './cluster.js';

const LARGE = 1 << 30;
const REFUSED = {
  type: 'Refused',
  code: 'limitReached',
  reason: expect.stringContaining('the heap of a node'),
};
const DONE = { type: 'Done' };

function clusterWith(heaps: Record<number, number>) {
  const cluster = handCluster(map, {}, 3, { 1: LARGE, 2: LARGE, 3: LARGE, ...heaps });
  let count = 0;
  return {
    ...cluster,
    add: () => cluster.ask({ command: [`${(count += 1)}`, 'x'.repeat(1_000)], idempotencyKey: `${count}` }),
    replicaOf: (node: number) => defined(cluster.state(node).replica),
    report(node: number, isHeapFull: boolean) {
      cluster.ask({ host: { isHeapFull } }, node);
      cluster.run(500);
    },
  };
}

it.each([1, 3])(
  'the smallest heap limits the state and the kept replies of all replicas, on node %d',
  (small) => {
    const cluster = clusterWith({ [small]: 40_000 });

    const answers = Array.from({ length: 30 }, cluster.add);
    cluster.run(500);

    expect(answers[0]).toMatchObject(DONE);
    expect(answers.at(-1)).toMatchObject(REFUSED);
    expect(bytesOf(cluster.replicaOf(2).contents)).toBeLessThanOrEqual(10_000);
    expect(cluster.replicaOf(2).sessions.table.bytes).toBeLessThanOrEqual(5_000);
    expect(new Set([1, 2, 3].map((node) => cluster.state(node).digest)).size).toBe(1);
  },
);

it('a restart with a smaller heap applies the log as before, and commands can still remove data', () => {
  const heaps = { 1: LARGE, 2: LARGE, 3: LARGE };
  const cluster = handCluster(map, {}, 3, heaps);
  for (const key of 'abc') cluster.ask({ command: [key, 'x'.repeat(1_000)] });

  heaps[3] = 4_000;
  cluster.start(3);
  cluster.run(1_000);

  expect(cluster.ask({ command: ['d', 'x'] })).toMatchObject(REFUSED);
  expect(cluster.ask({ command: ['a'] })).toMatchObject(DONE);
  cluster.run(500);
  expect(cluster.state(3).digest).toBe(cluster.state(1).digest);
});

it('a full follower stops the growth until it has room again', () => {
  const cluster = clusterWith({});
  cluster.add();

  cluster.report(3, true);
  expect(cluster.add()).toMatchObject(REFUSED);
  cluster.report(3, false);
  expect(cluster.add()).toMatchObject(DONE);
});

it('commands that add no entry cannot raise the limit of a full heap step by step', () => {
  const cluster = clusterWith({});
  cluster.add();

  const answers = [1_080, 1_160].map((length) => {
    cluster.report(1, true);
    return cluster.ask({ command: ['1', 'x'.repeat(length)] });
  });

  expect(answers).toMatchObject([DONE, REFUSED]);
});

it('a stopped member limits the state by its size, and no longer by being full', () => {
  const cluster = clusterWith({ 3: 8_000 });
  cluster.report(3, true);

  cluster.stop(3);
  cluster.run(30_000);

  expect([cluster.add(), cluster.add()]).toMatchObject([DONE, REFUSED]);
});

it('the machine knows when its upgrade is finalized, and keeps its other facts', () => {
  const cluster = clusterWith({});
  cluster.report(2, true);

  cluster.ask({ host: { clusterVersion: 7 } }, 2);

  expect(cluster.state(1).host?.clusterVersion).toBe(6);
  expect(cluster.state(2).host).toMatchObject({
    clusterVersion: 7,
    heap: { fullAtBytes: expect.any(Number) },
  });
});
