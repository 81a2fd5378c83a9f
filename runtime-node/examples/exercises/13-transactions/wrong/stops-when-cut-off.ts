/** A node takes no transaction while three of its own wait for node 1. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  request(state, request, token, context) {
    if (state.outbox.length < 3) replica.request?.(state, request, token, context);
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'partitions', property: 'a transaction needs no other node' };
