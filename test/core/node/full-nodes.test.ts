import { expect, it } from 'vitest';

import { hostRequest, type NodeRequest } from '../../../core/messages/admin.js';
import { KeyValueCode, type ClientCall } from '../../../core/operations/command.js';
import { get, remove, set, startReadyCluster } from './support.js';

function started(options: Parameters<typeof startReadyCluster>[1] = {}) {
  const cluster = startReadyCluster(3, options);
  const leader = cluster.leader().id;
  let token = 0;
  function ask(request: NodeRequest, node = leader) {
    cluster.ask(node, (token += 1), request);
    cluster.pass(10);
    return cluster.node(node).answers.get(token);
  }
  const report = (node: number, isFull: boolean) => ask(hostRequest({ type: 'ReportHeap', isFull }), node);
  return { cluster, leader, follower: (leader % 3) + 1, ask, report };
}

const ephemeral = (call: ClientCall) =>
  ({ ...call, operation: { ...call.operation, ephemeral: true } }) as ClientCall;

it.each(['leader', 'follower'] as const)(
  'while the heap of the %s is full, only new data is refused',
  (role) => {
    const { ask, report, [role]: node } = started();
    ask(set('k', 'v', 'first'));

    report(node, true);

    expect(ask(set('other', 'v'))).toMatchObject({
      code: KeyValueCode.errored,
      reason: expect.stringContaining(`the heap of node ${node} is full`),
    });
    expect(ask(set('k', 'v', 'first'))?.code).toBe(KeyValueCode.set);
    expect(ask(get('k'))?.code).toBe(KeyValueCode.got);
    expect(ask(remove('k'))?.code).toBe(KeyValueCode.deleted);
    report(node, false);
    expect(ask(set('other', 'v'))?.code).toBe(KeyValueCode.set);
  },
);

it('only the heap of the leader counts for ephemeral keys', () => {
  const { ask, report, leader, follower } = started();

  report(follower, true);
  expect(ask(ephemeral(set('k', 'v', 'first')))?.code).toBe(KeyValueCode.set);
  report(leader, true);

  expect(ask(ephemeral(set('other', 'v')))?.code).toBe(KeyValueCode.errored);
  expect(ask(ephemeral(set('k', 'v', 'first')))?.code).toBe(KeyValueCode.set);
  expect(ask(ephemeral(remove('k')))?.code).toBe(KeyValueCode.deleted);
});

it('reports replace each other, and that of a silent node expires', () => {
  const { cluster, ask, report, follower } = started();

  for (let i = 0; i < 3; i += 1) report(follower, true);
  expect(cluster.leader().state.membership).toMatchObject({ fullNodes: [{ node: follower }] });
  cluster.pass(15_000);

  expect(ask(set('k', 'v'))?.code).toBe(KeyValueCode.set);
});

it('while the disk of a follower is almost full, the leader refuses new data that it would store', () => {
  const { ask, report, follower } = started({ minFreeDiskBytes: 1_000 });
  const space = (freeBytes: number) =>
    ask({ admin: { type: 'ReportSpace', freeBytes, totalBytes: 1e6 } }, follower);
  ask(set('k', 'v'));

  space(999);
  report(follower, false);

  expect(ask(set('other', 'v'))).toMatchObject({
    code: KeyValueCode.errored,
    reason: expect.stringContaining(`the disk of node ${follower} is almost full`),
  });
  expect(ask(ephemeral(set('e', 'v')))?.code).toBe(KeyValueCode.set);
  expect(ask(remove('k'))?.code).toBe(KeyValueCode.deleted);
  space(2_000);
  expect(ask(set('other', 'v'))?.code).toBe(KeyValueCode.set);
});
