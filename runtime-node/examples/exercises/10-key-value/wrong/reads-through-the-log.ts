/** Each read is an entry. That is correct, but costs a write on each node. */

import { server as correct } from '../reference.js';

export { service } from '../reference.js';

export const server: typeof correct = {
  ...correct,
  request: (_state, request, token, { propose }) => propose(request, token),
};

export const fails = { stage: 'cheap reads', property: 'reads add no entries' };
