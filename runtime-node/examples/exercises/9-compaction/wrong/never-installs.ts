/** A follower ignores the snapshots of its leader, so one that is far behind stays there. */

import type { Service } from '../../given/contract.js';
import { raft as correctRaft } from '../../given/raft.js';

export { status } from '../../given/raft.js';

export function raft(service: Service, limit: number): ReturnType<typeof correctRaft> {
  const correct = correctRaft(service, limit);
  return {
    ...correct,
    receive(state, message, context) {
      const ignored = message.type === 'Install' ? { ...message, snapshot: state.snapshot } : message;
      correct.receive?.(state, ignored, context);
    },
  };
}

export const fails = {
  stage: 'a follower returns',
  property: 'one node leads, and all commit the same entries',
};
