import { expect, it } from 'vitest';

import { openMachineNodes } from '../../../runtime-node/client/machines/machine-nodes.js';
import { AVOID_HEADER } from '../../../runtime-node/support/avoid-header.js';
import { fakeNode, type FakeNode } from '../support/fake-node.js';
import { useTurnClock } from '../support/turn-clock.js';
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

  await nodes.ask(nodes.preferred(), '{}', 60_000);
  const next = nodes.preferred();
  await nodes.close();

  expect(next).toBe(endpoints[1]);
});
