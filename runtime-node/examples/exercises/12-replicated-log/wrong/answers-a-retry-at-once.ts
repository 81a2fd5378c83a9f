/** A node answers a repeated append as soon as it finds the value in its log. No other disk may have it. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  request(state, request, token, context) {
    const position = request.type === 'append' ? state.log.indexOf(request.value) : -1;
    if (position >= 0) context.reply(token, { type: 'Appended', position });
    else replica.request?.(state, request, token, context);
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'retries before a loss', property: 'the other nodes have each answered value' };
