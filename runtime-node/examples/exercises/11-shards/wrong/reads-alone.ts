/** A leader answers reads from its own data. After an election, that data may lack committed writes. */

import { server as correct } from '../reference.js';

export { holdings, service } from '../reference.js';

export const server: typeof correct = {
  ...correct,
  request(state, request, token, context) {
    const { isLeader, data } = context.raft();
    const shard = data[request.shard];
    if (request.type === 'read' && isLeader && shard?.owner === context.group)
      context.reply(token, { type: 'Done', value: shard.contents?.values[request.key] ?? null });
    else correct.request(state, request, token, context);
  },
};

export const fails = { stage: 'crashes', property: 'linearizability' };
