/** A node takes the entries that it lacks in the order of their arrival, and node 1 sends each new one at once. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  receive(state, message, context) {
    const { log, lengths } = state;
    const values = message.type === 'Append' ? [message.value] : message.values;
    log.push(...values.filter((value) => !log.includes(value)));
    if (message.type === 'Entries') lengths[context.from] = message.length;
    else
      for (const peer of context.peers)
        context.sendToNode(peer, {
          to: 'replica',
          type: 'Entries',
          first: log.length - 1,
          values,
          length: log.length,
        });
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'several nodes', property: 'a position keeps its value' };
