/** A leader answers a read without asking whether it still leads. */

import { server as correct } from '../reference.js';

export { service } from '../reference.js';

export const server: typeof correct = {
  ...correct,
  request(_state, request, token, context) {
    const { isLeader, data } = context.raft();
    if (request.type === 'read' && isLeader)
      context.reply(token, { type: 'Done', value: data.values[request.key] ?? null });
    else context.propose(request, token);
  },
};

export const fails = { stage: 'a deposed leader', property: 'linearizability' };
