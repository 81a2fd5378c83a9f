/** A node forgets a transaction when it has sent it. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  timeout(state, name, context) {
    replica.timeout?.(state, name, context);
    state.outbox = [];
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'lost and repeated messages', property: 'no acknowledged value is lost' };
