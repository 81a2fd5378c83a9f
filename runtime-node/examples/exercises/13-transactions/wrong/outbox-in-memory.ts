/** Only the log is on the disk. A crash loses the transactions that node 1 does not have yet. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  durableFields: ['log'],
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'restarts', property: 'no acknowledged value is lost' };
