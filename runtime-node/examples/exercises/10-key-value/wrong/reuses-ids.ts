/** The id of a read has no term. Tokens begin anew after a restart, so an old confirmation counts for a new read. */

import { server as correct } from '../reference.js';

export { service } from '../reference.js';

export const server: typeof correct = {
  ...correct,
  receive(state, message, context) {
    const id = message.id.replace(/^\d+/, String(context.raft().term));
    correct.receive?.(state, message.type === 'Confirmed' ? { ...message, id } : message, context);
  },
};

export const fails = { stage: 'late confirmations', property: 'linearizability' };
