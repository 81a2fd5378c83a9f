/** A follower empties its log for each snapshot that it installs, although it may have acknowledged later entries. */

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
      if (message.type === 'Install' && state.snapshot.index > index) state.log = [];
    },
  };
}

export const fails = {
  stage: 'an unheard follower',
  property: 'a new snapshot keeps the entries that continue it, and no others',
};
