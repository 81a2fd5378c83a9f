// A machine of release 0.4.0. Each node keeps a list. A number is acknowledged when another node has it too.
import { createMachine, defineSystem } from 'wavetank';

const keeper = {
  initial: { numbers: [] },
  durableFields: ['numbers'],
  request(own, number, token, { peers, sendToNode, reply }) {
    if (number === 'list') return reply(token, [...own.numbers]);
    if (!own.numbers.includes(number)) own.numbers.push(number);
    for (const peer of peers) sendToNode(peer, { to: 'keeper', type: 'Copy', number, token });
  },
  receive(own, { type, number, token }, { from, sendToNode, reply }) {
    if (type === 'Copied') return reply(token, 'stored');
    if (!own.numbers.includes(number)) own.numbers.push(number);
    sendToNode(from, { to: 'keeper', type: 'Copied', token });
  },
};

export const systemOf = (wrap) =>
  defineSystem({
    name: 'numbers',
    nodes: [2],
    settings: () => ({}),
    paceMs: () => 100,
    clients: { ask: (client, number) => 1000 * client + number },
    machine: ({ node, nodes }) => wrap(createMachine({ node, nodes, actors: { keeper } })),
    properties: ({ always }) => [
      always('a list is short', ({ up }) => up.every(({ state }) => state.actors.keeper.numbers.length <= 20)),
    ],
  });

export const system = systemOf((machine) => machine);
