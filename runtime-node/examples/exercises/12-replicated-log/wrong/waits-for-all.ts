/** An append waits until every node has it. */

import { createMachine } from 'wavetank';
import { answerBelow, replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  settle: (state, context) =>
    answerBelow(Math.min(...context.peers.map((peer) => state.lengths[peer] ?? 0)), state, context),
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'a sick node', property: 'a healthy majority is ready' };
