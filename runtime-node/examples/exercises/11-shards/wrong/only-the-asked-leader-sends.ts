/** Only the node that got a move sends the shard. A new leader does not go on. */

import { server as correct } from '../reference.js';

export { holdings, service } from '../reference.js';

export const server: typeof correct = {
  ...correct,
  start: () => undefined,
  request(state, request, token, context) {
    if (request.type === 'move' && context.raft().isLeader && !Object.hasOwn(state, 'isSending')) {
      Object.assign(state, { isSending: true });
      correct.start?.(state, context);
    }
    correct.request(state, request, token, context);
  },
};

export const fails = { stage: 'crashes', property: 'each move ends' };
