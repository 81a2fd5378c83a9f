/** Each node appends to its own log, so two nodes give the same position. */

import { createMachine } from 'wavetank';
import { replica, SEQUENCER } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  request: (state, request, token, context) =>
    replica.request?.(state, request, token, { ...context, node: SEQUENCER }),
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'several nodes', property: 'a position keeps its value' };
