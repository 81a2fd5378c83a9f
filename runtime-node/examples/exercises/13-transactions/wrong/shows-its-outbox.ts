/** A node shows its own appends before they have a place. Other nodes put them elsewhere. */

import { createMachine } from 'wavetank';
import { replica, resultsOf } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  request(state, request, token, context) {
    const pending = state.outbox.flatMap(({ appends }) => appends);
    const lists = resultsOf(state.lists, [...pending, ...request.steps]);
    replica.request?.(state, request, token, { ...context, reply: () => context.reply(token, { lists }) });
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'read committed', property: 'read-committed' };
