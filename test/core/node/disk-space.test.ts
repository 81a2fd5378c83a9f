import { expect, it } from 'vitest';

import type { NodeRequest } from '../../../core/messages/admin.js';
import { KeyValueCode } from '../../../core/operations/command.js';
import { acquire, release } from './operations.js';
import {
  get,
  remove,
  restartNode,
  set,
  startReadyCluster,
  startReadyNode,
  type TestNode,
} from './support.js';

const MIB = 1 << 20;
let token = 100;

function ask(node: TestNode, request: NodeRequest) {
  token += 1;
  node.turn({ type: 'RequestReceived', token, request });
  while (node.underWay.length > 0) node.complete();
  return node.answers.get(token);
}

function report(node: TestNode, freeMib: number, totalMib = 10_000): void {
  ask(node, { admin: { type: 'ReportSpace', freeBytes: freeMib * MIB, totalBytes: totalMib * MIB } });
}

it('with little space on its disk a leader refuses new writes, and does what frees something', () => {
  const node = startReadyNode({ minFreeDiskBytes: 256 * MIB });
  ask(node, set('k', 'v'));
  ask(node, acquire('me'));

  report(node, 255);
  const refused = ask(node, set('other', 'v'));

  expect(refused?.code).toBe(KeyValueCode.errored);
  expect(refused?.reason).toContain('minFreeDiskBytes');
  expect(ask(node, get('k'))?.code).toBe(KeyValueCode.got);
  expect(ask(node, release('me'))?.reason).toBeUndefined();
  expect(ask(node, remove('k'))?.code).toBe(KeyValueCode.deleted);
});

it('a write that was done before is still told its outcome', () => {
  const node = startReadyNode({ minFreeDiskBytes: 256 * MIB });
  const first = ask(node, set('k', 'v', 'id'));
  report(node, 10);

  expect(ask(node, set('k', 'v', 'id'))).toEqual(first);
});

it('a new leader refuses no write that an earlier one may have put into its log', () => {
  const earlier = startReadyNode({ minFreeDiskBytes: 256 * MIB });
  const first = ask(earlier, set('k', 'v', 'id'));
  const node = restartNode(earlier);
  report(node, 10);
  node.now += 2000;
  node.turn({ type: 'TimerFired' });
  while (node.group().role !== 'leader') node.complete();

  token += 1;
  node.turn({ type: 'RequestReceived', token, request: set('k', 'v', 'id') });
  while (node.underWay.length > 0) node.complete();
  node.now += 1000;
  node.turn({ type: 'TimerFired' });

  expect(node.answers.get(token)).toEqual(first);
});

it('a refusal is not final for a node that had no answer to an earlier attempt', () => {
  const cluster = startReadyCluster(3, { minFreeDiskBytes: 256 * MIB });
  const { id: leader } = cluster.leader();
  const [asked = 0] = cluster.ids.filter((id) => id !== leader);
  const space = { type: 'ReportSpace', freeBytes: 0, totalBytes: 10_000 * MIB } as const;
  cluster.ask(leader, 1, { admin: space });

  cluster.ask(asked, 2, set('a', 'v', 'once'));
  cluster.settle();
  cluster.ask(asked, 3, set('b', 'v', 'twice'));
  // The attempt is on its way for longer than the node waits.
  const late = cluster.network;
  cluster.network = [];
  cluster.pass(1000);

  expect(late.map(({ message }) => message.type)).toContain('Forward');
  const { answers } = cluster.node(asked);
  expect(answers.get(2)?.code).toBe(KeyValueCode.errored);
  expect(answers.get(3)?.code).toBe(KeyValueCode.mustRetry);
  expect(answers.get(3)?.reason).toContain('minFreeDiskBytes');
});

it('writes are taken again when there is clearly more space', () => {
  const node = startReadyNode({ minFreeDiskBytes: 256 * MIB });
  report(node, 10);
  report(node, 257);
  const soon = ask(node, set('k', 'v'));
  report(node, 300);

  expect(soon?.code).toBe(KeyValueCode.errored);
  expect(ask(node, set('k', 'v'))?.code).toBe(KeyValueCode.set);
});

it('a small disk is not refused for a threshold that was made for large ones', () => {
  const node = startReadyNode({ minFreeDiskBytes: 256 * MIB });
  report(node, 10, 40);

  expect(ask(node, set('k', 'v'))?.code).toBe(KeyValueCode.set);
});

it('a late copy of a forwarded write that was refused has no effect, although there is room again', () => {
  const cluster = startReadyCluster(3, { partitions: 1, minFreeDiskBytes: 256 * MIB });
  const leader = cluster.leader().id;
  const follower = (leader % 3) + 1;
  const tellFree = (mib: number): void => {
    cluster.ask(leader, (token += 1), {
      admin: { type: 'ReportSpace', freeBytes: mib * MIB, totalBytes: 10_000 * MIB },
    });
    cluster.settle();
  };
  tellFree(10);
  cluster.ask(follower, 1, set('k', 'v'));
  const copies = [...cluster.network];
  cluster.settle();
  expect(cluster.node(follower).answers.get(1)?.reason).toContain('minFreeDiskBytes');

  tellFree(5_000);
  cluster.network.push(...copies);
  cluster.settle();
  cluster.ask(leader, 2, get('k'));
  cluster.settle();

  expect(cluster.node(leader).answers.get(2)?.code).toBe(KeyValueCode.doesNotExist);
});
