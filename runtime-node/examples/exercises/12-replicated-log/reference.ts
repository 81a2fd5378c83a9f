/**
 * Node 1 gives the positions, and never takes one back: nothing leaves a node before it is on its disk. So every log is a prefix of
 * node 1's, and any node can send the rest of its log to any other.
 */

import { createMachine, type Actor, type ProtocolContext } from 'wavetank';
import type { Answer, Request } from './exercise.js';

export const SEQUENCER = 1;
const GOSSIP_MS = 100;

export type Message =
  | { to: 'replica'; type: 'Append'; value: number }
  /** The sender's log from the position `first` on, and its whole length. */
  | { to: 'replica'; type: 'Entries'; first: number; values: number[]; length: number };

export interface State {
  log: number[];
  /** By node: how many entries are known to be on its disk. */
  lengths: Record<number, number>;
  /** The appends that await their answer: the value for each token. */
  waiting: Map<number, number>;
}

export type Context = ProtocolContext<Message, Answer, 'gossip'>;

export const replica: Actor<State, Message, Request, Answer, 'gossip'> = {
  initial: { log: [], lengths: {}, waiting: new Map() },
  durableFields: ['log'],
  start: (_state, { setTimer }) => setTimer('gossip', GOSSIP_MS),
  request(state, request, token, context) {
    if (request.type === 'read') return context.reply(token, { type: 'Values', values: state.log });
    state.waiting.set(token, request.value);
    submit(request.value, context);
  },
  receive({ log, lengths }, message, { from }) {
    if (message.type === 'Append') {
      if (!log.includes(message.value)) log.push(message.value);
      return;
    }
    lengths[from] = Math.max(lengths[from] ?? 0, message.length);
    // `first` is a length that this node has reported, so there is no gap.
    log.push(...message.values.slice(log.length - message.first));
  },
  timeout({ log, lengths, waiting }, _name, context) {
    for (const value of waiting.values()) submit(value, context);
    for (const peer of context.peers) {
      const first = lengths[peer] ?? 0;
      context.sendToNode(peer, {
        to: 'replica',
        type: 'Entries',
        first,
        values: log.slice(first),
        length: log.length,
      });
    }
    context.setTimer('gossip', GOSSIP_MS);
  },
  settle(state, context) {
    const copied = context.peers.length === 0 ? Infinity : Math.max(0, ...Object.values(state.lengths));
    answerBelow(copied, state, context);
  },
};

function submit(value: number, context: Context): void {
  const message: Message = { to: 'replica', type: 'Append', value };
  if (context.node === SEQUENCER) context.send(message);
  else context.sendToNode(SEQUENCER, message);
}

/** Answers the appends that this node has at a position below `end`. */
export function answerBelow(end: number, { log, waiting }: State, context: Context): void {
  for (const [token, value] of waiting) {
    const position = log.indexOf(value);
    if (position < 0 || position >= end) continue;
    context.reply(token, { type: 'Appended', position });
    waiting.delete(token);
  }
}

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica } });
}
