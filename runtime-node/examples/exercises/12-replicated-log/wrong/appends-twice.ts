/** Node 1 gives a position to each message, also to a repeated one. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  receive(state, message, context) {
    if (message.type === 'Append') state.log.push(message.value);
    else replica.receive?.(state, message, context);
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'lost and repeated messages', property: 'no value appears twice' };
