/** A confirmation counts for all reads that wait, also for those that came after it was sent. */

import { createMachine } from 'wavetank';
import { server } from '../reference.js';

const changed: typeof server = {
  ...server,
  receive(state, message, context) {
    server.receive?.(state, message, context);
    if (message.type !== 'Copied' || message.length < state.list.length) return;
    for (const [id, { request }] of [...state.waiting])
      if (request.type === 'read') server.receive?.(state, { ...message, id }, context);
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { server: changed } });
}

export const fails = { stage: 'late confirmations', property: 'no acknowledged value is lost' };
