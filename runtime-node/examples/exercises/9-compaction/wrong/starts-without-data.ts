/** After a restart, a node goes on at the index of its snapshot, but with the initial data. */

import type { Service } from '../../given/contract.js';
import { raft as correctRaft } from '../../given/raft.js';

export { status } from '../../given/raft.js';

export function raft(service: Service, limit: number): ReturnType<typeof correctRaft> {
  const correct = correctRaft(service, limit);
  return {
    ...correct,
    start(state, context) {
      correct.start?.(state, context);
      state.data = service.initial;
    },
  };
}

export const fails = { stage: 'restarts', property: 'the data is the result of the entries' };
