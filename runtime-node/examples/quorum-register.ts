/** A register without a leader (ABD). An operation reads from a majority, then writes to a majority. */

import { createMachine, defineSystem, linearizable, type Actor } from 'wavetank';

/** The bug: a read does not write back what it found, so a later read may find an older value. */
const PLANTED_BUG: boolean = true;

type Request = { readonly write?: number };
type Version = { readonly count: number; readonly writer: string; readonly value: number };
type Message =
  | { readonly to: 'replica' | 'coordinator'; readonly round: string; readonly version: Version }
  | { readonly to: 'coordinator'; readonly round: string; readonly version?: undefined };
type Round = { token: number; request: Request; isSecond: boolean; newest: Version; heard: Set<number> };

const ZERO: Version = { count: 0, writer: '', value: 0 };
const isNewer = (a: Version, b: Version): boolean =>
  a.count > b.count || (a.count === b.count && a.writer > b.writer);

const replica: Actor<{ version: Version }, Message> = {
  initial: { version: ZERO },
  durable: true,
  receive(own, { round, version = ZERO }, { from, sendToNode }) {
    if (isNewer(version, own.version)) own.version = version;
    sendToNode(from, { to: 'coordinator', round, version: own.version });
  },
};

const coordinator: Actor<Map<string, Round>, Message, Request, number> = {
  initial: new Map(),
  request(rounds, request, token, { incarnation, send }) {
    const round = `${incarnation}/${token}`;
    rounds.set(round, { token, request, isSecond: false, newest: ZERO, heard: new Set() });
    send({ to: 'coordinator', round });
  },
  receive(rounds, { round, version }, { from, nodes, send, sendToNode, after, reply }) {
    const open = rounds.get(round);
    if (open === undefined) return;
    // A message without a version starts the round, and repeats it until a majority has answered.
    if (version === undefined) {
      for (const node of nodes)
        sendToNode(node, { to: 'replica', round, version: open.isSecond ? open.newest : ZERO }, 'now');
      return after(500, { to: 'coordinator', round });
    }
    if (!open.isSecond && isNewer(version, open.newest)) open.newest = version;
    if (open.heard.add(from).size <= nodes.length / 2) return;
    rounds.delete(round);
    const { write } = open.request;
    if (open.isSecond || (PLANTED_BUG && write === undefined))
      return reply(open.token, open.newest.value, 'now');
    const newest =
      write === undefined ? open.newest : { count: open.newest.count + 1, writer: round, value: write };
    rounds.set(`${round}+`, { ...open, isSecond: true, newest, heard: new Set() });
    send({ to: 'coordinator', round: `${round}+` });
  },
};

export const system = defineSystem({
  name: 'quorum-register',
  nodes: [3, 5],
  settings: () => ({}),
  paceMs: () => 200,
  machine: ({ node, nodes }) => createMachine({ node, nodes, actors: { replica, coordinator } }),
  clients: {
    workload: { clients: 4, operationsPerClient: 30, thinkMs: 1, clientTimeoutMs: 1_000 },
    ask: (client, number, below): Request => (below(4, 0) === 0 ? { write: 100 * client + number } : {}),
    accepts: (request) =>
      request instanceof Object && (!('write' in request) || typeof request.write === 'number'),
    judge: linearizable(0, (value, { write = value }: Request) => [write, write]),
  },
  properties: () => [],
});
