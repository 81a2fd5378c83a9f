/** A follower installs each snapshot that is not older than its own. A late one takes its commit index and its data back. */

import type { Service } from '../../given/contract.js';
import { raft as correctRaft } from '../../given/raft.js';

export { status } from '../../given/raft.js';

export function raft(service: Service, limit: number): ReturnType<typeof correctRaft> {
  const correct = correctRaft(service, limit);
  return {
    ...correct,
    receive(state, message, context) {
      if (
        message.type === 'Install' &&
        message.term >= state.term &&
        message.snapshot.index >= state.snapshot.index
      )
        state.commit = -1;
      correct.receive?.(state, message, context);
    },
  };
}

export const fails = { stage: 'late snapshots', property: 'the commit index never goes back' };
