/** A leader confirms a transfer when it proposes it. */

import { server as correct } from '../reference.js';

export { holdings, service } from '../reference.js';

export const server: typeof correct = {
  ...correct,
  receive(state, message, context) {
    correct.receive?.(state, message, context);
    const { type, shard, version } = message;
    if (type === 'Transfer' && context.raft().isLeader)
      context.sendToNode(context.from, { type: 'Installed', shard, version });
  },
};

export const fails = { stage: 'crashes', property: 'some group keeps each shard' };
