/** A snapshot has the data at the commit index, but the index of the entry before it. */

import type { Service } from '../../given/contract.js';
import { raft as correctRaft } from '../../given/raft.js';

export { status } from '../../given/raft.js';

export function raft(service: Service, limit: number): ReturnType<typeof correctRaft> {
  const correct = correctRaft(service, limit);
  return {
    ...correct,
    receive(state, message, context) {
      const { snapshot, log } = state;
      correct.receive?.(state, message, context);
      const { index } = state.snapshot;
      if (message.type !== 'Matched' || index === snapshot.index) return;
      state.log = log.slice(index - snapshot.index - 1);
      state.snapshot = { ...state.snapshot, index: index - 1 };
    },
  };
}

export const fails = { stage: 'short logs', property: 'the data is the result of the entries' };
