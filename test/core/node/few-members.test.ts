import { expect, it } from 'vitest';

import { nodeId } from '../../../core/machine/units.js';
import { startReadyCluster } from './support.js';

it.each([
  [4, false],
  [3, true],
])('removing one of %i nodes warns of the replication factor 3: %s', (size, isWarned) => {
  const cluster = startReadyCluster(size, { meta: true, replicationFactor: 3 });
  cluster.pass(5_000);
  const change = {
    type: 'ChangeMembers',
    add: [],
    promote: [],
    remove: [nodeId(size)],
    priorities: [],
  } as const;

  // The replicas of the node are moved away first.
  let token = 1;
  for (; token < 9 && cluster.node(1).told.get(token - 1)?.outcome !== 'Done'; token += 1) {
    cluster.ask(1, token, { admin: change });
    cluster.pass(5_000);
  }

  const answer = cluster.node(1).told.get(token - 1);
  expect(answer?.outcome).toBe('Done');
  expect(answer?.reason.includes('the replication factor is 3, but partitions now have at most')).toBe(
    isWarned,
  );
});
