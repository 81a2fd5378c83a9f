/** A node answers no read while one of its appends waits for node 1. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  request(state, request, token, context) {
    if (request.type === 'append' || state.waiting.size === 0)
      replica.request?.(state, request, token, context);
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'partitions', property: 'a read needs no other node' };
