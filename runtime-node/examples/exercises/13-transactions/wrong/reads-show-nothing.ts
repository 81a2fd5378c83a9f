/** A transaction with an append reads only empty lists, which fit every order. */

import { createMachine } from 'wavetank';
import { replica, resultsOf } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  request(state, request, token, context) {
    const hides = context.peers.length > 0 && request.steps.some(({ type }) => type === 'append');
    const lists = resultsOf(hides ? {} : state.lists, request.steps);
    replica.request?.(state, request, token, { ...context, reply: () => context.reply(token, { lists }) });
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'read committed', property: 'a read is not too old' };
