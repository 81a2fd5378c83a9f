/** A leader counts the confirmations of a read, and not their senders. */

import { server as correct } from '../reference.js';

export { service } from '../reference.js';

export const server: typeof correct = {
  ...correct,
  receive(state, message, context) {
    const count = state.reads[message.id]?.confirmed.length ?? 0;
    correct.receive?.(
      state,
      message,
      message.type === 'Confirmed' ? { ...context, from: 100 + count } : context,
    );
  },
};

export const fails = { stage: 'a deposed leader', property: 'linearizability' };
