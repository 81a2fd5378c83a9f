/** Node 1 takes each transaction that it gets, also a repeated one. */

import { createMachine } from 'wavetank';
import { extend, replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  receive(state, message, context) {
    if (message.type === 'Sync') extend(state, message.entries);
    replica.receive?.(state, message, context);
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'lost and repeated messages', property: 'read-committed' };
