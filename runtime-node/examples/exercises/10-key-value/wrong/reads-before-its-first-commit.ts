/** A new leader reads its data before it knows which entries are committed. */

import { server as correct } from '../reference.js';

export { service } from '../reference.js';

export const server: typeof correct = {
  ...correct,
  request(state, request, token, context) {
    const status = context.raft();
    const snapshot = { ...status.snapshot, term: status.term };
    correct.request(state, request, token, { ...context, raft: () => ({ ...status, snapshot, log: [] }) });
  },
};

export const fails = { stage: 'a new leader', property: 'linearizability' };
