import { expect, it } from 'vitest';

import { planCluster } from '../../../runtime-node/cli/cluster/up-plan.js';
import { describeWait } from '../../../runtime-node/cli/cluster/up-wait.js';
import type { NodeReport } from '../../../runtime-node/store/client/status-client.js';

const PLAN = planCluster({ nodes: 1, clientPort: 3000, data: 'd', partitions: 8 });

function reached(status: object): NodeReport {
  return { endpoint: 'http://127.0.0.1:3000', type: 'Reached', status: { voters: [1], ...status } as never };
}

it('says why a node is not ready, and how to start the voters that are missing', () => {
  const words = describeWait(PLAN, [reached({ voters: [1, 2], notReady: 'node 2 does not answer it' })]);

  expect(words).toContain('node 1 is not ready: node 2 does not answer it');
  expect(words).toContain('npx wavetank serve --id 2 --join 127.0.0.1:3005 ');
});

it('names nodes that do not answer yet', () => {
  const words = describeWait(PLAN, [{ endpoint: 'e', type: 'Unreachable', reason: 'ECONNREFUSED' }]);

  expect(words).toContain('node 1 does not answer yet');
  expect(words).not.toContain('serve --id');
});

it('says nothing while nothing is wrong', () => {
  expect(describeWait(PLAN, [reached({})])).toBe('');
});

it('does not advise to start nodes that it has started, or to do without them', () => {
  const notReady = 'node 2 does not answer. Start it, or start node 1 with `--bootstrap-without 2`';
  const identity = { phase: 'waiting', cluster: '', missing: [2] } as never;

  expect(describeWait(PLAN, [reached({ notReady, identity })])).toBe(
    'Still waiting for the cluster:\n  node 1 waits for the other nodes',
  );
});
