/** A node puts its own appends into its lists at once, and the others later. So each node has another order. */

import { createMachine } from 'wavetank';
import { replica, SEQUENCER } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  request(state, request, token, context) {
    replica.request?.(state, request, token, context);
    for (const step of context.node === SEQUENCER ? [] : request.steps)
      if (step.type === 'append') (state.lists[step.key] ??= []).push(step.value);
  },
  receive(state, message, context) {
    replica.receive?.(state, message, context);
    if (message.entries.length === 0) return;
    for (const [key, list] of Object.entries(state.lists)) state.lists[key] = [...new Set(list)];
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'read uncommitted', property: 'the nodes converge' };
