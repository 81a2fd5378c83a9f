// The machine of `own.mjs`, for two nodes of the second release 0.1.0. That stored an actor whole, and had no `durableFields`.
import { createMachine, defineSystem } from 'wavetank';

const keeper = {
  initial: { numbers: [] },
  durable: true,
  request(own, number, token, { node, sendToNode, reply }) {
    if (number === 'list') return reply(token, [...own.numbers]);
    if (!own.numbers.includes(number)) own.numbers.push(number);
    sendToNode(3 - node, { to: 'keeper', type: 'Copy', number, token });
  },
  receive(own, { type, number, token }, { from, sendToNode, reply }) {
    if (type === 'Copied') return reply(token, 'stored');
    if (!own.numbers.includes(number)) own.numbers.push(number);
    sendToNode(from, { to: 'keeper', type: 'Copied', token });
  },
};

export const system = defineSystem({
  name: 'numbers',
  nodes: [2],
  settings: () => ({}),
  paceMs: () => 100,
  clients: { ask: (client, number) => 1000 * client + number },
  machine: ({ node, nodes }) => createMachine({ node, nodes, actors: { keeper } }),
  properties: () => [],
});
