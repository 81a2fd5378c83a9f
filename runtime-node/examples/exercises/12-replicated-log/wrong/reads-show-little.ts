/** A read shows an empty log while an append waits, which is a prefix of every log. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  request(state, request, token, context) {
    if (request.type === 'read' && state.waiting.size > 0)
      context.reply(token, { type: 'Values', values: [] });
    else replica.request?.(state, request, token, context);
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'small messages', property: 'a read is not too old' };
