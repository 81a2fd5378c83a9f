import { expect, it } from 'vitest';
import { nodeOf } from '../../../core/replicated/roster.js';
import { defined } from '../../support/defined.js';
import { handCluster, map } from './cluster.js';

/** Node 1 leads. The copies lack the second command. */
function withCopies(isCut = (_from: number, _to: number) => false) {
  const cluster = handCluster();
  cluster.ask({ command: ['a', 1] });
  cluster.run(2_000);
  const copies = new Map([...cluster.disks].map(([node, disk]) => [node, new Map(disk)]));
  cluster.delays = (from, to) => (isCut(from, to) ? [] : [0]);
  cluster.ask({ command: ['b', 2] });
  cluster.run(3_000);
  const goBack = (node: number) => {
    cluster.disks.set(node, new Map(copies.get(node)));
    cluster.start(node);
  };
  return { cluster, goBack };
}

const BOTH = { type: 'Done', value: ['a', 'b'] };

it.each([1, 2])('node %i with an older copy becomes a new member, and votes again', (node) => {
  const { cluster, goBack } = withCopies();
  const former = cluster.state(node).raft.self;

  goBack(node);
  cluster.run(5_000);
  cluster.stop(3);
  cluster.start(node);
  cluster.run(5_000);

  expect(cluster.state(node).raft.config.voters).not.toContain(former);
  expect(cluster.ask({ read: 'keys' }, node)).toEqual(BOTH);
});

it('an older copy elects no node that lacks an acknowledged command, also after restarts, and keeps its records', () => {
  const { cluster, goBack } = withCopies((from, to) => from + to === 4);
  cluster.stop(1);
  cluster.start(3);

  goBack(2);
  cluster.run(5_000);
  cluster.start(2);
  cluster.run(5_000);

  expect(cluster.ask({ read: 'keys' }, 2)).toMatchObject({ reason: expect.stringContaining('older copy') });
  expect(cluster.disks.get(2)?.get('snapshot')).toMatchObject({ parts: 1 });
  cluster.delays = () => [0];
  cluster.start(1);
  cluster.run(5_000);
  expect(cluster.ask({ read: 'keys' }, 2)).toEqual(BOTH);
});

it('a follower knows from the leader how much another has written', () => {
  const { cluster } = withCopies();

  expect(cluster.state(3).marks.others).toContainEqual(defined(cluster.state(2).marks).own);
});

it('two older copies that have elected a leader do not unseat the data of the third node', () => {
  const { cluster, goBack } = withCopies();
  cluster.stop(1);
  for (const node of [2, 3]) goBack(node);
  cluster.run(3_000);
  for (let i = 0; i < 9; i += 1) cluster.ask({ command: ['c', i] });

  cluster.start(1);
  const { term, log } = cluster.state(1).raft;
  cluster.run(5_000);

  expect(cluster.state(1).raft).toMatchObject({ term, log });
  expect([2, 3].map((node) => cluster.state(node).marks.hasOlderCopy)).toEqual([true, true]);
});

it('a crash that loses an unsynced write is no older copy', () => {
  const { cluster } = withCopies();
  const { self } = cluster.state(2).raft;
  cluster.syncMs = (node) => (node === 2 ? 400 : 0);
  cluster.ask({ command: ['c', 3] });
  const synced = new Map(cluster.disks.get(2));
  cluster.syncMs = (node) => (node === 2 ? 60_000 : 0);
  cluster.ask({ command: ['d', 4] });
  cluster.run(1_000);

  cluster.disks.set(2, synced);
  cluster.start(2);
  cluster.run(1_000);

  expect(cluster.state(2).raft.self).toBe(self);
});

it('all nodes may go back to the copies of one moment', () => {
  const { cluster, goBack } = withCopies();

  for (const node of [1, 2, 3]) goBack(node);
  cluster.run(5_000);

  expect(cluster.ask({ read: 'keys' })).toEqual({ type: 'Done', value: ['a'] });
});

it('the marks of former members are dropped', () => {
  const cluster = handCluster(map, { snapshotAfterBytes: 1 });

  for (let i = 0; i < 5; i += 1) {
    cluster.disks.delete(2);
    cluster.start(2);
    cluster.run(3_000);
  }
  cluster.ask({ command: ['a', 1] });

  expect(cluster.state(1).marks.others.filter(({ member }) => nodeOf(member) === 2)).toHaveLength(1);
});
