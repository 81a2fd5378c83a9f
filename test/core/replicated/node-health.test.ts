import { expect, it } from 'vitest';

import type { Tuning } from '../../../core/replicated/state.js';
import type { ClusterVersion } from '../../../core/versions/cluster-version.js';
import { done, handCluster, hostAt, map, type Cluster } from './cluster.js';

/** Node 1 leads. */
function start(version: ClusterVersion = 8, tuning: Partial<Tuning> = {}): Cluster {
  return handCluster(map, tuning, 3, {}, { host: hostAt(version) });
}

function slowDown(cluster: Cluster, node: number): void {
  cluster.delays = (from, to) => [from === node || to === node ? 150 : 0];
  cluster.run(8_000);
}

it('a slow leader hands over, once', () => {
  const cluster = start();
  const { term } = cluster.state(1).raft;

  slowDown(cluster, 1);
  cluster.run(10_000);

  expect(cluster.leader()).not.toBe(1);
  expect(cluster.state(1).raft.term).toBe(term + 1);
});

it.each<[string, () => Cluster]>([
  ['before the upgrade is finalized', () => start(7)],
  ['with healthyAfterMs 0', () => start(8, { healthyAfterMs: 0 })],
])('a slow leader stays, and no node probes, %s', (_, begin) => {
  const cluster = begin();

  slowDown(cluster, 1);

  expect([cluster.leader(), cluster.state(1).health]).toEqual([1, undefined]);
});

it('a node that was slow leads for a moment if an operator asks, and hands back', () => {
  const cluster = start();
  slowDown(cluster, 2);
  cluster.delays = () => [0];
  cluster.run(1_000);

  cluster.ask({ members: true, transferTo: 2 }, 1);
  cluster.run(800);
  const meanwhile = cluster.leader();
  cluster.run(1_500);

  expect(meanwhile).toBe(2);
  expect(cluster.leader()).not.toBe(2);
});

it('an overloaded leader stays', () => {
  const cluster = start();
  cluster.ask({ host: { isOverloaded: true } }, 1);

  slowDown(cluster, 1);

  expect(cluster.leader()).toBe(1);
});

it('a leader that announces its silences stays', () => {
  const cluster = start();

  for (let i = 0; i < 3; i += 1) {
    for (const node of [1, 2, 3]) cluster.ask({ host: { busy: { node: 1, forMs: 3_000 } } }, node);
    cluster.blocked = 1;
    cluster.run(1_500);
    cluster.blocked = 0;
    cluster.run(4_000);
  }

  expect(cluster.leader()).toBe(1);
});

it('a leader that stops passes over a follower that was slow', () => {
  const cluster = start();
  const first = cluster.state(1).raft.peers[0]?.peer === cluster.state(2).raft.self ? 2 : 3;
  slowDown(cluster, first);
  cluster.delays = () => [0];
  cluster.run(1_000);

  cluster.ask({ handOver: true }, 1);
  cluster.run(100);

  expect(cluster.leader()).toBe(5 - first);
});

it('a node that cannot reach the leader stays up to date, and serves requests', () => {
  const cluster = start();
  cluster.delays = (from, to) => (from + to === 3 ? [] : [0]);
  cluster.run(3_000);

  const answer = cluster.ask({ command: ['k', 'v'] }, 2);
  cluster.run(300);

  expect(answer).toEqual(done(1));
  expect([cluster.leader(), cluster.state(2).applied]).toEqual([1, cluster.state(1).applied]);
});
