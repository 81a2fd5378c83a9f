/** Each message has the whole log. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  timeout: (state, name, context) => replica.timeout?.({ ...state, lengths: {} }, name, context),
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'small messages', property: 'atMost.bytesPerOperation' };
