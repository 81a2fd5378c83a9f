/** The id of a request has no incarnation. Tokens begin anew after a restart, so an old confirmation counts for a new request. */

import { createMachine } from 'wavetank';
import { server } from '../reference.js';

const changed: typeof server = {
  ...server,
  request: (state, request, token, context) =>
    server.request?.(state, request, token, { ...context, incarnation: '' }),
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { server: changed } });
}

export const fails = { stage: 'late confirmations', property: 'no acknowledged value is lost' };
