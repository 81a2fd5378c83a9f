/** A read does not show the earlier appends of its own transaction. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  request(state, request, token, context) {
    const steps = request.steps.toSorted((a, b) => Number(a.type === 'append') - Number(b.type === 'append'));
    replica.request?.(state, { ...request, steps }, token, context);
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'one node', property: 'strict-serializable' };
