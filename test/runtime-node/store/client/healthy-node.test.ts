import { expect, it } from 'vitest';

import { healthyNodes } from '../../../../runtime-node/service/client/healthy-node.js';
import { openMachineNodes } from '../../../../runtime-node/service/machine-clients/machine-nodes.js';
import { AVOID_HEADER } from '../../../../runtime-node/adapter/support/avoid-header.js';
import { fakeNode, type FakeNode } from '../../adapter/support/fake-node.js';
import { useTurnClock } from '../../adapter/support/turn-clock.js';
import { clientOf, SET } from './support.js';

async function avoidedNode(): Promise<FakeNode> {
  const node = await fakeNode(SET);
  node.headers[AVOID_HEADER] = '1';
  return node;
}

async function callsAt(nodes: readonly FakeNode[]): Promise<readonly number[]> {
  useTurnClock();
  const { keys } = clientOf(nodes.map(({ endpoint }) => endpoint));
  for (let i = 0; i < 4; i += 1) await keys.set('k', null);
  return nodes.map(({ asked }) => asked.length);
}

it('a client leaves a node that says that it is avoided', async () => {
  expect(await callsAt([await avoidedNode(), await fakeNode(SET)])).toEqual([1, 3]);
});

it('a client stays at an avoided node if the other one fails', async () => {
  expect(await callsAt([await avoidedNode(), await fakeNode('hang up')])).toEqual([4, 1]);
});

it('the client of a service leaves such a node too', async () => {
  useTurnClock();
  const endpoints = [(await avoidedNode()).endpoint, (await fakeNode(SET)).endpoint];
  const nodes = openMachineNodes({ endpoints });

  await new Promise((done) => nodes.ask(nodes.preferred(), '{}', done));
  const next = nodes.preferred();
  await nodes.close();

  expect(next).toBe(endpoints[1]);
});

it('a node that was only slow does not keep a client at an avoided one', () => {
  const healthy = healthyNodes(2, (place) => place === 0);

  healthy.failed(1);
  const afterSilence = healthy.from(0);
  healthy.answered(1);

  expect([afterSilence, healthy.from(0)]).toEqual([0, 1]);
});
