/** A confirmation counts for all reads that wait, also for those that came after it was sent. */

import { server as correct } from '../reference.js';

export { service } from '../reference.js';

export const server: typeof correct = {
  ...correct,
  receive(state, message, context) {
    if (message.type === 'Confirm') return correct.receive?.(state, message, context);
    const isOfTerm = message.id.startsWith(`${context.raft().term}:`);
    for (const id of isOfTerm ? Object.keys(state.reads) : [])
      correct.receive?.(state, { ...message, id }, context);
  },
};

export const fails = { stage: 'late confirmations', property: 'linearizability' };
