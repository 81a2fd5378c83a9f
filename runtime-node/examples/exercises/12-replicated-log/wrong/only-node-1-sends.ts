/** Entries come only from node 1. When it is lost, the other logs stay different. */

import { createMachine } from 'wavetank';
import { replica, SEQUENCER } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  receive(state, message, context) {
    const isIgnored = message.type === 'Entries' && context.from !== SEQUENCER;
    replica.receive?.(state, isIgnored ? { ...message, values: [] } : message, context);
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'a node is lost', property: 'the nodes converge' };
