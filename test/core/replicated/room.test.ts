import { expect, it } from 'vitest';

import { codeIn } from '../../../core/replicated/carried.js';
import { bytesOf } from '../../../core/replicated/contents.js';
import { roomOf } from '../../../core/replicated/room.js';
import { defined } from '../../support/defined.js';
import { handCluster, hostAt, map } from './cluster.js';

const REFUSED = {
  type: 'Refused',
  code: 'limitReached',
  reason: expect.stringContaining('the heap of a node'),
};
const DONE = { type: 'Done' };

function clusterWith(heaps: Record<number, number>, tuning = {}) {
  const cluster = handCluster(map, tuning, 3, { heaps, host: hostAt(9) });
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

it.each([1, 3])('a small heap on node %d limits neither the state nor the kept replies', (small) => {
  const cluster = clusterWith({ [small]: 4_000 });

  const answers = Array.from({ length: 30 }, cluster.add);
  cluster.run(500);

  expect(answers).toMatchObject(answers.map(() => DONE));
  expect(cluster.replicaOf(2).sessions.forgotten).toBe(0);
  expect(roomOf(defined(codeIn(map)), cluster.state(1), 0).safeBytes).toBe(1_000);
});

it('the kept replies stop growing in a full heap, but do not shrink', () => {
  const cluster = clusterWith({ 3: 4_000 });
  Array.from({ length: 30 }, cluster.add);
  const before = cluster.replicaOf(1).sessions.table.bytes;
  cluster.report(3, true);

  for (let i = 0; i < 300; i += 1)
    cluster.ask({ command: ['1', 'x'], idempotencyKey: `${i}`.padEnd(4 + ((i * 37) % 100), '-') });

  expect(cluster.replicaOf(1).sessions.table.bytes).toBeLessThanOrEqual(before);
  expect(cluster.replicaOf(1).sessions.table.bytes).toBeGreaterThan(0.9 * before);
});

it('a node that was full applies the log as before after a restart, and commands can remove data', () => {
  const cluster = clusterWith({});
  cluster.add();
  cluster.report(3, true);

  expect([cluster.add(), cluster.ask({ command: ['1'] })]).toMatchObject([REFUSED, DONE]);
  cluster.start(3);
  cluster.run(1_000);

  expect(cluster.state(3).digest).toBe(cluster.state(1).digest);
});

it('a full heap soon lets go of refused commands, and of removed data', () => {
  const cluster = clusterWith({}, { snapshotAfterBytes: 900 });
  Array.from({ length: 20 }, cluster.add);
  cluster.report(1, true);
  const snapshot = () => defined(cluster.state(1).raft.snapshot);

  for (let i = 0; i < 2; i += 1) {
    cluster.add();
    cluster.run(500);
    expect(snapshot().index).toBe(cluster.state(1).applied);
  }
  cluster.ask({ command: ['1'] });
  cluster.run(500);

  expect(bytesOf(snapshot().state.contents)).toBe(bytesOf(cluster.replicaOf(1).contents));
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

it('a stopped member no longer limits the state by being full', () => {
  const cluster = clusterWith({});
  cluster.report(3, true);

  cluster.stop(3);
  cluster.run(30_000);

  expect(cluster.add()).toMatchObject(DONE);
});

it('the machine knows when its upgrade is finalized, and keeps its other facts', () => {
  const cluster = clusterWith({});
  cluster.report(2, true);

  cluster.ask({ host: { clusterVersion: 10 } }, 2);

  expect(cluster.state(1).host.clusterVersion).toBe(9);
  expect(cluster.state(2).host).toMatchObject({
    clusterVersion: 10,
    heap: { fullAtBytes: expect.any(Number) },
  });
});

it.each([1, 3])('while the disk of node %d is almost full, the state can only shrink', (node) => {
  const cluster = handCluster();
  const add = (key: string) => cluster.ask({ command: [key, 'x'.repeat(1_000)] });
  const report = (isDiskLow: boolean) => (cluster.ask({ host: { isDiskLow } }, node), cluster.run(500));
  add('a');
  cluster.run(500);

  report(true);

  expect(add('b')).toMatchObject({
    code: 'limitReached',
    reason: expect.stringContaining(`the disk of node ${node}`),
  });
  expect([cluster.ask({ command: ['a'] }), add('b')]).toMatchObject([DONE, DONE]);
  report(false);
  expect(add('c')).toMatchObject(DONE);
});

it('the disk of a stopped node no longer limits the state', () => {
  const cluster = handCluster();
  cluster.ask({ host: { isDiskLow: true } }, 3);
  cluster.run(500);

  cluster.stop(3);
  cluster.run(10_000);

  expect(cluster.ask({ command: ['a', 'x'.repeat(1_000)] })).toMatchObject(DONE);
});
