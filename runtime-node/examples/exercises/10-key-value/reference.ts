/** Sessions and reads as in section 8 of the Raft paper. */

import type { KeyAnswer as Answer, KeyRequest as Request } from '../given/key-value-clients.js';
import type { ReplicatedService, Server, ServerContext } from '../given/server.js';

/** After this time, no client waits for a read any more. */
const READ_MS = 500;

export interface Data {
  values: Record<string, number>;
  /** By client: its last update. */
  sessions: Record<number, { number: number; answer: Answer }>;
}

export const service: ReplicatedService<Data, Request, Answer> = {
  initial: { values: {}, sessions: {} },
  apply({ values, sessions }, request) {
    const value = values[request.key] ?? null;
    if (request.type === 'read') return { type: 'Done', value };
    const { client, number } = request;
    const last = sessions[client] ?? { number: 0, answer: { type: 'Outdated' } };
    if (number < last.number) return { type: 'Outdated' };
    if (number === last.number) return last.answer;
    const isSet = request.type === 'write' || request.from === value;
    if (isSet) values[request.key] = request.value;
    const answer: Answer = { type: 'Done', isSet };
    sessions[client] = { number, answer };
    return answer;
  },
};

/** `id` has the leader's term, because tokens begin anew after a restart. */
export type Message = { type: 'Confirm'; id: string; term: number } | { type: 'Confirmed'; id: string };

export interface State {
  /** Each read has the value at its arrival, and the other nodes that were in no later term after that. */
  reads: Record<string, { token: number; value: number | null; confirmed: number[] }>;
}

export type Context = ServerContext<Data, Request, Answer, Message>;

export const server: Server<State, Request, Message, Context> = {
  initial: { reads: {} },
  request({ reads }, request, token, context) {
    const { isLeader, term, snapshot, log, commit, data } = context.raft();
    // A new leader may lack answered updates in its data, until it has committed an entry of its own term.
    const isCurrent = isLeader && (log[commit - snapshot.index - 1] ?? snapshot).term === term;
    if (request.type !== 'read' || !isCurrent) return context.propose(request, token);
    const id = `${term}:${token}`;
    reads[id] = { token, value: data.values[request.key] ?? null, confirmed: [] };
    context.setTimer(id, READ_MS);
    for (const peer of context.peers) context.sendToNode(peer, { type: 'Confirm', id, term });
  },
  receive({ reads }, message, context) {
    const { id } = message;
    if (message.type === 'Confirm') {
      if (context.raft().term <= message.term) context.sendToNode(context.from, { type: 'Confirmed', id });
      return;
    }
    const read = reads[id];
    if (read === undefined || read.confirmed.includes(context.from)) return;
    read.confirmed.push(context.from);
    if (2 * read.confirmed.length < context.peers.length) return;
    context.reply(read.token, { type: 'Done', value: read.value });
    context.cancelTimer(id);
    Reflect.deleteProperty(reads, id);
  },
  timeout({ reads }, id) {
    Reflect.deleteProperty(reads, id);
  },
};
