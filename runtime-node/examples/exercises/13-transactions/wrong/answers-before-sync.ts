/** A node answers before the transaction is on its disk. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  request: (state, request, token, context) =>
    replica.request?.(state, request, token, {
      ...context,
      reply: (_token, answer) => context.reply(token, answer, 'now'),
    }),
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'lost writes', property: 'no acknowledged value is lost' };
