import { expect, it } from 'vitest';
import { OPTIONS } from './driver.js';
import { startCluster } from './support.js';

it('a node that sets its time back to that of the majority gives no name twice', () => {
  const cluster = startCluster(3);
  const node = cluster.node(1);
  const begin = (token: number) => {
    cluster.ask(1, token, {
      transaction: { type: 'StartTransaction', coordinatorKey: 'c', options: OPTIONS },
    });
    return (node.said.get(token) as { readonly id: { readonly wall: number } }).id;
  };
  const first = begin(1);
  for (const other of [2, 3]) cluster.node(other).wall -= 60_000;
  cluster.pass(10_000);
  expect(node.state.clock.wall).toBeLessThan(first.wall);

  // Its time reaches the same millisecond again.
  node.now = first.wall - node.state.time.estimateMs;
  node.wall = first.wall;

  expect(begin(2)).toEqual({ ...first, counter: expect.any(Number) });
  expect(node.said.get(2)).not.toEqual(node.said.get(1));
});
