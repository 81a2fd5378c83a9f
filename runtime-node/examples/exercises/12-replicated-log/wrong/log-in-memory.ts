/** The log is not on the disk. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  durableFields: [],
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'restarts', property: 'a position keeps its value' };
