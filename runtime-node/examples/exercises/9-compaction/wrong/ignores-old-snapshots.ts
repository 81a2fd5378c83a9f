/** A follower ignores a snapshot that it does not need. If its first answer was lost, it gets nothing else, and deposes the leader. */

import type { Service } from '../../given/contract.js';
import { raft as correctRaft } from '../../given/raft.js';

export { status } from '../../given/raft.js';

export function raft(service: Service, limit: number): ReturnType<typeof correctRaft> {
  const correct = correctRaft(service, limit);
  return {
    ...correct,
    receive(state, message, context) {
      const isOld = message.type === 'Install' && message.snapshot.index <= state.commit;
      if (!isOld || message.term > state.term) correct.receive?.(state, message, context);
    },
  };
}

export const fails = { stage: 'a repeated snapshot', property: 'the leader stays' };
