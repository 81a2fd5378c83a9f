/** A snapshot gets the node's current term, and not that of its last entry. Its log then seems newer than it is. */

import type { Service } from '../../given/contract.js';
import { raft as correctRaft } from '../../given/raft.js';

export { status } from '../../given/raft.js';

export function raft(service: Service, limit: number): ReturnType<typeof correctRaft> {
  const correct = correctRaft(service, limit);
  return {
    ...correct,
    receive(state, message, context) {
      const { index } = state.snapshot;
      correct.receive?.(state, message, context);
      if (message.type !== 'Install' && state.snapshot.index > index)
        state.snapshot = { ...state.snapshot, term: state.term };
    },
  };
}

export const fails = { stage: 'an old term', property: 'the data is the result of the entries' };
