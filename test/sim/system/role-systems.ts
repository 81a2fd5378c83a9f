/** A server behind proxies, for the tests of roles. */

import { createMachine, type Actor } from '../../../core/index.js';
import { defineSystem, type AnySystem } from '../../../sim/index.js';

type Message =
  { to: 'server'; type: 'Take'; token: number } | { to: 'proxy'; type: 'Given'; token: number; id: number };

const server: Actor<{ last: number }, Message, never, number> = {
  initial: { last: 0 },
  durable: true,
  receive(own, { token }, { from, sendToNode }) {
    own.last += 1;
    sendToNode(from, { to: 'proxy', type: 'Given', token, id: own.last });
  },
};

const proxy = (of: number): Actor<{ open: number[]; seen: number }, Message, 'id', number> => ({
  initial: { open: [], seen: 0 },
  request(own, _request, token, { sendToNode }) {
    own.open.push(token);
    sendToNode(of, { to: 'server', type: 'Take', token });
  },
  receive(own, message, { reply }) {
    if (message.type !== 'Given' || !own.open.includes(message.token)) return;
    own.open = own.open.filter((token) => token !== message.token);
    own.seen = message.id;
    reply(message.token, message.id);
  },
});

export const AHEAD = 'no proxy is ahead';
type Assumes = { readonly maxDown?: number | 'minority'; readonly disks?: 'empty' };

/** Node 1 is a proxy and node 2 the server. The larger size adds the proxies 3 and 4. */
export function proxied(ofServer: Assumes = {}, ofProxy: Assumes = {}, assumes: Assumes = {}) {
  return defineSystem({
    name: 'proxied',
    settings: (below) => ({ unused: below('unused', 2) }),
    paceMs: () => 20,
    assumes,
    roles: {
      proxy: {
        count: [1, 3],
        assumes: ofProxy,
        machine: ({ roles }) => createMachine({ actors: { proxy: proxy(roles.server[0]) } }),
      },
      server: {
        count: 1,
        takesRequests: false,
        assumes: ofServer,
        machine: () => createMachine({ actors: { server } }),
      },
    },
    leads: { server: ({ actors }) => actors.server.last > 0 },
    clients: { ask: () => 'id' as const, workload: { clients: 2, operationsPerClient: 6 } },
    properties: ({ always }) => [
      always(
        AHEAD,
        ({
          up,
          roles: {
            server: [one],
          },
        }) =>
          up.every(
            (each) =>
              each.role !== 'proxy' ||
              each.state.actors.proxy.seen <= (one?.state.actors.server.last ?? Infinity),
          ),
      ),
    ],
    describe: {
      state: { server: ({ actors }) => `at ${actors.server.last}` },
      draw: { proxy: () => ({ role: 'waits' }) },
    },
  });
}

export const anyOf = (system: unknown): AnySystem => system as AnySystem;
