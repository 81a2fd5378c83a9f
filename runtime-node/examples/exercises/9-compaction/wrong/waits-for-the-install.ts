/** A leader takes no requests while a follower needs its snapshot. So a follower that stays down stops the cluster. */

import type { Service } from '../../given/contract.js';
import { raft as correctRaft } from '../../given/raft.js';

export { status } from '../../given/raft.js';

export function raft(service: Service, limit: number): ReturnType<typeof correctRaft> {
  const correct = correctRaft(service, limit);
  return {
    ...correct,
    request(state, request, token, context) {
      const isBusy =
        state.role === 'leader' && Object.values(state.match).some((index) => index < state.snapshot.index);
      if (isBusy) context.reply(token, { type: 'NoLeader' });
      else correct.request?.(state, request, token, context);
    },
  };
}

export const fails = { stage: 'a fault that lasts', property: 'a healthy majority is ready' };
