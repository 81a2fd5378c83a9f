/** A read shows the values that came while it waited. The backup may never get them. */

import { createMachine } from 'wavetank';
import { server } from '../reference.js';

const changed: typeof server = {
  ...server,
  receive: (state, message, context) =>
    server.receive?.(state, message, {
      ...context,
      reply: (token, answer) =>
        context.reply(token, answer.type === 'Values' ? { ...answer, values: [...state.list] } : answer),
    }),
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { server: changed } });
}

export const fails = { stage: 'retries', property: 'a position keeps its value' };
