// A machine for one node, which every release since the second 0.1.0 runs. Its records are overwritten and removed all the time: it has
// texts by name, and a queue of the newest ones.
import { createMachine, defineSystem } from 'wavetank';

const keeper = {
  initial: { changes: 0, texts: {}, queue: [] },
  request(own, request, token, { reply }) {
    if (request === 'all') return reply(token, JSON.stringify([own.changes, own.texts, own.queue]));
    own.texts[request.name] = request.text;
    delete own.texts[request.removed];
    own.queue.push(request.text);
    if (own.queue.length > 20) own.queue.shift();
    reply(token, (own.changes += 1));
  },
};

export const systemOf = (durability) =>
  defineSystem({
    name: 'shelf',
    nodes: [1],
    settings: () => ({}),
    paceMs: () => 100,
    clients: { ask: () => 'all' },
    machine: ({ node, nodes }) => createMachine({ node, nodes, actors: { keeper: { ...keeper, ...durability } } }),
    properties: () => [],
  });

export const system = systemOf({ durableFields: ['changes', 'texts', 'queue'] });
