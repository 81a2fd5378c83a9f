/** The system of the simulator's rows: two desks get tickets from one office, which may keep a record of each. */

import { createMachine, defineSystem, type Actor } from '../../../../runtime-node/wavetank.js';

type Message =
  | { to: 'office'; type: 'Take'; token: number }
  | { to: 'desk'; type: 'Given'; token: number; ticket: number };

interface Sale {
  readonly desk: number;
  readonly ticket: number;
}

interface Office {
  last: number;
  list: Sale[];
  object: Record<string, Sale>;
  map: Map<string, Sale>;
}

export const KEEPERS = {
  nothing: (): void => undefined,
  'a list': (own: Office, sale: Sale): void => void own.list.push(sale),
  'a plain object': (own: Office, sale: Sale): void => void (own.object[`ticket-${sale.ticket}`] = sale),
  'a Map': (own: Office, sale: Sale): void => void own.map.set(`ticket-${sale.ticket}`, sale),
};

/** @param most a run that sells more tickets fails. */
export function ticketSystem(keeps: keyof typeof KEEPERS, most = Infinity) {
  const office: Actor<Office, Message, never, number> = {
    initial: { last: 0, list: [], object: {}, map: new Map() },
    durableFields: ['last', 'list', 'object', 'map'],
    receive(own, { token }, { from, sendToNode }) {
      own.last += 1;
      KEEPERS[keeps](own, { desk: from, ticket: own.last });
      sendToNode(from, { to: 'desk', type: 'Given', token, ticket: own.last });
    },
  };
  const desk: Actor<{ served: number }, Message, 'ticket', number> = {
    initial: { served: 0 },
    request: (_own, _request, token, { sendToNode }) => sendToNode(1, { to: 'office', type: 'Take', token }),
    receive(own, message, { reply }) {
      own.served += 1;
      if (message.type === 'Given') reply(message.token, message.ticket);
    },
  };
  return defineSystem({
    name: 'tickets',
    settings: () => ({}),
    paceMs: () => 100,
    roles: {
      office: { count: 1, takesRequests: false, machine: () => createMachine({ actors: { office } }) },
      desk: { count: 2, machine: () => createMachine({ actors: { desk } }) },
    },
    clients: { ask: () => 'ticket' as const },
    properties: ({ always }) => [
      always('not too many are sold', ({ roles }) =>
        roles.office.every(({ state }) => state.actors.office.last <= most),
      ),
    ],
  });
}

export const system = ticketSystem('nothing');

/** Four clients buy so many tickets, without faults. */
export function scenarioOf(tickets: number) {
  const { linger: _, ...drawn } = system.storm(5);
  const workload = { clients: 4, operationsPerClient: Math.ceil(tickets / 4), thinkMs: 1, giveUpChance: 0 };
  return {
    ...drawn,
    faults: [],
    minimumMs: 0,
    network: { ...drawn.network, slowChance: 0, lossChance: 0, duplicateChance: 0, corruptChance: 0 },
    disk: { ...drawn.disk, slowChance: 0, failChance: 0, readFailChance: 0 },
    calm: { ...drawn.calm, atMs: 0, limitMs: 3_600_000 },
    workload: { ...workload, clientTimeoutMs: 10_000, skip: [] },
  };
}
