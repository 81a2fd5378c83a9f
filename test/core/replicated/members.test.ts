import { expect, it } from 'vitest';
import { done, handCluster, map, restart } from './cluster.js';

it('a new leader removes no voter while the remaining ones would need a dead node', () => {
  const cluster = handCluster(map);
  cluster.stop(3);
  cluster.run(2_000);
  cluster.ask({ change: { add: [], promote: [], remove: [2] } });

  restart(cluster, [1, 2]);
  cluster.run(3_000);
  expect(cluster.ask({ command: ['a', 1] }, 1)).toEqual(done(1));

  cluster.start(3);
  cluster.run(3_000);
  expect(cluster.state(1).raft.config.voters).toHaveLength(2);
});
