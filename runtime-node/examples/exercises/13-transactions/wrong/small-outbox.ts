/** A node takes no transaction while its outbox is full. A short partition does not fill it. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  request(state, request, token, context) {
    if (state.outbox.length < 30) replica.request?.(state, request, token, context);
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'a sick node', property: 'a healthy majority is ready' };
