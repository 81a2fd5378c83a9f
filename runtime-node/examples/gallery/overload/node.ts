/** Node 1 is a server that knows prices. The other nodes are gateways, which ask it for their clients, and ask again if it is late. */

import { nodeId, type Actor, type ProtocolContext } from 'wavetank/core';
import type { Bug } from './bugs.js';

export const SERVER = nodeId(1);
const RETRY_MS = 300;
const ATTEMPTS = 4;
/** Each request earns one credit, and a retry costs this many. */
const RETRY_COST = 10;
const MAX_CREDITS = 50;

export type Request = { item: number };
export type Answer = number | 'unavailable';
export type Message =
  | { to: 'server'; type: 'Query'; id: string; item: number }
  | { to: 'gateway'; type: 'Price'; id: string; cents: number };

export const server: Actor<object, Message, never, Answer> = {
  initial: {},
  receive(_, message, { from, sendToNode }) {
    if (message.type === 'Query')
      sendToNode(from, { to: 'gateway', type: 'Price', id: message.id, cents: 100 * message.item });
  },
};

export interface Gateway {
  /** The open requests. Each has a timer with the name of its id. */
  open: Map<string, { token: number; item: number; attempts: number }>;
  credits: number;
}

type Context = ProtocolContext<Message, Answer>;

export function gateway(bug?: Bug): Actor<Gateway, Message, Request, Answer, string> {
  function mayRetry(state: Gateway): boolean {
    if (bug === 'retry-storm') return true;
    if (state.credits < RETRY_COST) return false;
    state.credits -= RETRY_COST;
    return true;
  }

  return {
    initial: { open: new Map(), credits: MAX_CREDITS },

    request(state, { item }, token, context) {
      // An answer to another request with this id has the same price.
      const id = `${token}:${item}`;
      state.open.set(id, { token, item, attempts: 1 });
      state.credits = Math.min(MAX_CREDITS, state.credits + 1);
      query(id, item, context);
    },

    timeout(state, id, context) {
      const request = state.open.get(id);
      if (request === undefined) return;
      if (request.attempts === ATTEMPTS || !mayRetry(state)) return finish(state, id, 'unavailable', context);
      request.attempts += 1;
      query(id, request.item, context);
    },

    receive(state, message, context) {
      if (message.type === 'Price') finish(state, message.id, message.cents, context);
    },
  };
}

function query(id: string, item: number, { sendToNode, setTimer }: Context): void {
  sendToNode(SERVER, { to: 'server', type: 'Query', id, item });
  setTimer(id, RETRY_MS);
}

function finish({ open }: Gateway, id: string, answer: Answer, { reply, cancelTimer }: Context): void {
  const request = open.get(id);
  if (request === undefined) return;
  reply(request.token, answer);
  cancelTimer(id);
  open.delete(id);
}
