/** A node sends entries that are not on its disk yet. After a crash, node 1 gives their positions again. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  timeout: (state, name, context) =>
    replica.timeout?.(state, name, {
      ...context,
      sendToNode: (node, message) => context.sendToNode(node, message, 'now'),
    }),
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'lost writes', property: 'a position keeps its value' };
