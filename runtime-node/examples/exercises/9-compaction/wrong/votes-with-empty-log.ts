/** A voter takes its last term from the log alone. With an empty log, it votes for any candidate. */

import type { Service } from '../../given/contract.js';
import { raft as correctRaft } from '../../given/raft.js';

export { status } from '../../given/raft.js';

export function raft(service: Service, limit: number): ReturnType<typeof correctRaft> {
  const correct = correctRaft(service, limit);
  return {
    ...correct,
    receive(state, message, context) {
      const isFooled = message.type === 'RequestVote' && state.log.length === 0;
      correct.receive?.(state, isFooled ? { ...message, lastTerm: Infinity } : message, context);
    },
  };
}

export const fails = { stage: 'an empty log', property: 'a leader has all committed entries' };
