import { expect, it } from 'vitest';
import { simulatedMember } from '../../../sim/replicated/orders.js';
import { defined } from '../../support/defined.js';
import { done, handCluster, map } from './cluster.js';

function change(add: readonly number[], remove: readonly number[] = []) {
  return { change: { add: add.map((node) => simulatedMember(node)), promote: [], remove } };
}

it('a node of another cluster is only asked for its identity, and its clock does not count', () => {
  const cluster = handCluster(map);
  const other = handCluster(map);
  for (const node of [1, 2, 3]) other.disks.delete(node);
  for (const node of [3, 2, 1]) other.start(node);
  other.run(3_000);
  const own = defined(cluster.disks.get(3));
  cluster.disks.set(3, defined(other.disks.get(3)));
  cluster.clockErrors.set(3, 1_000_000);
  cluster.start(3);
  cluster.run(3_000);
  const exchanged = new Set<string>();
  cluster.delays = (from, to, { body }) => {
    if (from === 3 || to === 3) exchanged.add(body.type);
    return [0];
  };

  cluster.ask({ command: ['a', 1] }, 1);
  cluster.run(3_000);

  expect(exchanged).toEqual(new Set(['Identify', 'Identity']));
  expect(cluster.state(1).heard[3]?.wall).toBeLessThan(1_000_000);

  cluster.disks.set(3, own);
  cluster.start(3);
  cluster.run(3_000);
  expect(cluster.ask({ read: 'count', stale: true }, 3)).toEqual(done(1));
});

it.each([
  [1, [2], 'node 1 would'],
  [3, [4, 5, 6], 'nodes 1, 2 and 3 would'],
])('%i founders do not grow until they are no majority', (founders, added, named) => {
  const cluster = handCluster(map, {}, founders);
  cluster.run(3_000);

  expect(cluster.ask(change(added))).toMatchObject({
    type: 'Refused',
    reason: expect.stringContaining(`${named} create a second cluster`) as string,
  });
});

it('emptied founders that were replaced create no cluster when the last founder loses its folder', () => {
  const cluster = handCluster(map);
  const { cluster: id } = cluster.state(1);
  for (const node of [4, 5]) cluster.start(node);
  cluster.ask(change([4, 5], [2, 3]));
  cluster.run(3_000);
  const empty = (node: number): void => {
    cluster.disks.delete(node);
    cluster.start(node);
  };
  for (const node of [2, 3]) empty(node);
  cluster.run(3_000);

  cluster.delays = (from, to) => (from > 3 === to > 3 ? [0] : []);
  empty(1);
  cluster.run(3_000);
  expect(cluster.state(1).cluster).toBe(0);

  cluster.delays = () => [0];
  cluster.run(3_000);
  expect(cluster.state(1).cluster).toBe(id);
});

it('a replaced node is listed for as long as it votes', () => {
  const cluster = handCluster(map);
  cluster.ask(change([4], [2]));
  cluster.run(1_000);

  expect(cluster.ask({ members: true })).toMatchObject({
    isSettled: false,
    members: [{ node: 1 }, { node: 2, role: 'leaving', votes: true }, { node: 3 }, { node: 4, votes: false }],
  });

  cluster.start(4);
  cluster.run(3_000);
  expect(cluster.ask({ members: true })).toMatchObject({
    isSettled: true,
    members: [{ node: 1 }, { node: 3 }, { node: 4 }],
  });
});
