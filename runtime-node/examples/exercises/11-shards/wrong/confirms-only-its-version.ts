/** A group does not confirm a transfer once it has passed the shard on. So the first group keeps its copy for ever. */

import { server as correct } from '../reference.js';

export { holdings, service } from '../reference.js';

export const server: typeof correct = {
  ...correct,
  receive(state, message, context) {
    const version = context.raft().data[message.shard]?.version ?? 0;
    if (message.type !== 'Transfer' || message.version >= version) correct.receive?.(state, message, context);
  },
};

export const fails = { stage: 'lost confirmations', property: 'each move ends' };
