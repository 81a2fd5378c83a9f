/** A follower keeps the entries after a snapshot without comparing the terms. */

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
      if (message.type === 'Install' && state.snapshot.index > snapshot.index)
        state.log = log.slice(state.snapshot.index - snapshot.index);
    },
  };
}

export const fails = {
  stage: 'a deposed leader',
  property: 'a new snapshot keeps the entries that continue it, and no others',
};
