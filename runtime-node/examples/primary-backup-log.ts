/** A log with a fixed primary, node 1. An append is answered with its index when a majority has it. */

import { createMachine, defineSystem, type Actor } from 'wavetank';

/** The bug: the primary sends entries before they are on its disk, and gives their places to others after a crash. */
const PLANTED_BUG: boolean = true;

const PRIMARY = 1;

type Entry = { readonly id: string; readonly text: string };
type Message =
  | { readonly to: 'log'; readonly type: 'Append'; readonly entry: Entry }
  | { readonly to: 'log'; readonly type: 'Copy'; readonly from: number; readonly entries: readonly Entry[] }
  | { readonly to: 'log'; readonly type: 'Has'; readonly length: number }
  | { readonly to: 'log'; readonly type: 'Tick' }
  | { readonly to: 'front'; readonly type: 'Stored'; readonly id: string; readonly index: number };

const log: Actor<Entry[], Message> = {
  initial: [],
  durable: true,
  start: (_entries, { send }) => send({ to: 'log', type: 'Tick' }),
  receive(entries, message, { node, nodes, from, sendToNode, after }) {
    const copy = (to: number, first: number): void =>
      sendToNode(
        to,
        { to: 'log', type: 'Copy', from: first, entries: entries.slice(first) },
        PLANTED_BUG ? 'now' : 'durable',
      );
    if (message.type === 'Tick' && node !== PRIMARY) {
      sendToNode(PRIMARY, { to: 'log', type: 'Has', length: entries.length });
      after(1_000, message);
    } else if (message.type === 'Has' && message.length < entries.length) {
      copy(from, message.length);
    } else if (message.type === 'Append' && !entries.some(({ id }) => id === message.entry.id)) {
      entries.push(message.entry);
      for (const to of nodes) copy(to, entries.length - 1);
    } else if (message.type === 'Copy' && message.from <= entries.length) {
      entries.push(...message.entries.slice(entries.length - message.from));
      // An id begins with the node that the client asked.
      message.entries.forEach(({ id }, i) =>
        sendToNode(parseInt(id), { to: 'front', type: 'Stored', id, index: message.from + i }),
      );
    }
  },
};

const front: Actor<Map<string, { token: number; holders: Set<number> }>, Message, string, number> = {
  initial: new Map(),
  request(waiting, text, token, { node, incarnation, sendToNode }) {
    const id = `${node}/${incarnation}/${token}`;
    waiting.set(id, { token, holders: new Set() });
    sendToNode(PRIMARY, { to: 'log', type: 'Append', entry: { id, text } });
  },
  receive(waiting, message, { from, nodes, reply }) {
    if (message.type !== 'Stored') return;
    const open = waiting.get(message.id);
    if (open === undefined || open.holders.add(from).size <= nodes.length / 2) return;
    reply(open.token, message.index);
    waiting.delete(message.id);
  },
};

export const system = defineSystem({
  name: 'primary-backup-log',
  nodes: [3],
  settings: () => ({}),
  paceMs: () => 300,
  machine: ({ node, nodes }) => createMachine({ node, nodes, actors: { log, front } }),
  clients: {
    ask: (client, number) => `${client}:${number}`,
    accepts: (request) => typeof request === 'string',
  },
  properties: ({ always }) => [
    always('logs agree where they overlap', ({ up }) => {
      const logs = up.map(({ state }) => state.actors.log);
      return logs.every((a) => logs.every((b) => a.every(({ id }, i) => (b[i]?.id ?? id) === id)));
    }),
  ],
});
