/** Uses roles in a test that is written step by step, durable fields, an entity with collections, a mirror and a lock. */

import fc from 'fast-check';
import { createMachine, defineEntity, defineSystem, startEmbedded, type Actor } from 'wavetank';
import { drive } from 'wavetank/test';

type Message = { to: 'server'; token: number } | { to: 'proxy'; token: number; id: number };

const server: Actor<{ last: number; askers: Set<number> }, Message, never, number> = {
  initial: { last: 0, askers: new Set() },
  durableFields: ['last', 'askers'],
  receive(own, { token }, { from, sendToNode }) {
    own.last += 1;
    own.askers.add(from);
    sendToNode(from, { to: 'proxy', token, id: own.last });
  },
};

function proxy(serverNode: number): Actor<object, Message, 'id', number> {
  return {
    initial: {},
    request: (_own, _request, token, { sendToNode }) => sendToNode(serverNode, { to: 'server', token }),
    receive: (_own, message, { reply }) =>
      message.to === 'proxy' ? reply(message.token, message.id) : undefined,
  };
}

const system = defineSystem({
  name: 'ids',
  settings: () => ({}),
  paceMs: () => 100,
  roles: {
    server: { count: 1, takesRequests: false, machine: () => createMachine({ actors: { server } }) },
    proxy: { count: 2, machine: ({ roles }) => createMachine({ actors: { proxy: proxy(roles.server[0]) } }) },
  },
  clients: { ask: fc.constant('id' as const) },
  properties: () => [],
});

const ids: unknown[] = [];
await drive(system, (run) => {
  for (const node of [2, 3]) {
    const call = run.ask(node, 'id');
    run.deliverAll();
    ids.push(call.answer);
  }
});

const cart = defineEntity<{ items: Map<string, Date> }, string, number>({
  name: 'cart',
  initial: { items: new Map() },
  receive(state, item, { now, reply }) {
    state.items.set(item, new Date(now));
    reply(state.items.size);
  },
});

const node = await startEmbedded({ entities: [cart] });
const count = await node.entity(cart, 'ada').ask('tea');
await node.script('set "config/max" 10').run();
const config = await node.keys.mirror('config/');
const lock = await node.locks.acquireOrThrow('report', { expiresMs: 120_000 });
console.log(...ids, count, config.getJson('config/max'));
await lock.release();
await config.close();
await node.close();
