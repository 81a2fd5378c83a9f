/** After a restart, a node takes it for granted that its stored log is on a second disk. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  start(state, context) {
    // Each of these lengths counts as a copy.
    state.lengths[context.node] = state.log.length;
    replica.start?.(state, context);
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'retries before a loss', property: 'the other nodes have each answered value' };
