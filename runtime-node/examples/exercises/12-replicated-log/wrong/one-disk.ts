/** Node 1 answers when only its own disk has the value. */

import { createMachine } from 'wavetank';
import { answerBelow, replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  settle: (state, context) => answerBelow(Infinity, state, context),
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'a node is lost', property: 'the other nodes have each answered value' };
