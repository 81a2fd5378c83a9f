import { expect, it } from 'vitest';

import { done, handCluster, isolate, type Cluster } from './cluster.js';

function slowDown(cluster: Cluster, node: number): void {
  cluster.delays = (from, to) => [from === node || to === node ? 150 : 0];
  cluster.run(8_000);
}

it('a slow leader hands over, once', () => {
  const cluster = handCluster();
  const { term } = cluster.state(1).raft;

  slowDown(cluster, 1);
  cluster.run(10_000);

  expect(cluster.leader()).not.toBe(1);
  expect(cluster.state(1).raft.term).toBe(term + 1);
});

it('a node that was slow leads for a moment if an operator asks, and hands back', () => {
  const cluster = handCluster();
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

it('a new leader does not know the lag of a silent member', () => {
  const cluster = handCluster();
  isolate(cluster, 1);
  cluster.run(5_000);

  const leader = [2, 3].find((node) => cluster.state(node).raft.role === 'leader');

  expect(cluster.ask({ members: true }, leader)).toMatchObject({
    members: [{ lag: null }, { lag: 0 }, { lag: 0 }],
  });
});

it('an overloaded leader stays', () => {
  const cluster = handCluster();
  cluster.ask({ host: { isOverloaded: true } }, 1);

  slowDown(cluster, 1);

  expect(cluster.leader()).toBe(1);
});

it('a leader that announces its silences stays', () => {
  const cluster = handCluster();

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
  const cluster = handCluster();
  const first = cluster.state(1).raft.peers[0]?.peer === cluster.state(2).raft.self ? 2 : 3;
  slowDown(cluster, first);
  cluster.delays = () => [0];
  cluster.run(1_000);

  cluster.ask({ handOver: true }, 1);
  cluster.run(100);

  expect(cluster.leader()).toBe(5 - first);
});

it('a node that cannot reach the leader stays up to date, and serves requests', () => {
  const cluster = handCluster();
  cluster.delays = (from, to) => (from + to === 3 ? [] : [0]);
  cluster.run(3_000);

  const answer = cluster.ask({ command: ['k', 'v'] }, 2);
  cluster.run(300);

  expect(answer).toEqual(done(1));
  expect([cluster.leader(), cluster.state(2).applied]).toEqual([1, cluster.state(1).applied]);
});
