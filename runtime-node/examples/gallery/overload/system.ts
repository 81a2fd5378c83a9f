/** A server and three gateways in the simulator, with the promise that overload ends when a spike ends. */

import { createMachine } from 'wavetank/core';
import { defineSystem } from 'wavetank/sim';
import { BUGS, type Bug } from './bugs.js';
import { gateway, server, SERVER, type Answer, type Request } from './node.js';

export const system = defineSystem({
  name: 'gallery-overload',
  nodes: [4],
  variants: BUGS,
  settings: () => ({}),
  paceMs: () => 1_000,
  assumes: { lastingFaults: ['spike'] },
  machine: ({ node, nodes, variant }) =>
    createMachine({ node, nodes, actors: { server, gateway: gateway(variant as Bug | undefined) } }),
  clients: {
    ask: (_client, _number, below): Request => ({ item: 1 + below(9, 0) }),
    node: (_, { drawn, client }) => (drawn === SERVER ? 2 + (client % 3) : drawn),
    isProgress: (answer: Answer) => answer !== 'unavailable',
  },
  properties: ({ atEnd }) => [
    atEnd('each price is right', (_, history) =>
      history.every(({ input, output }) => typeof output !== 'number' || output === 100 * input.item),
    ),
  ],
  describe: {
    request: ({ item }) => `the price of item ${item}`,
    message: ({ type, id }) => `${type} ${id}`,
    state: ({ actors: { gateway: own } }) => `${own.open.size} open requests`,
  },
});
