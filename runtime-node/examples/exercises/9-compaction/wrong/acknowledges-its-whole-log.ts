/** A follower answers a snapshot with the last index of its log. But the entries after the snapshot may differ from the leader's. */

import type { Service } from '../../given/contract.js';
import { raft as correctRaft } from '../../given/raft.js';

export { status } from '../../given/raft.js';

export function raft(service: Service, limit: number): ReturnType<typeof correctRaft> {
  const correct = correctRaft(service, limit);
  return {
    ...correct,
    receive(state, message, context) {
      const sendToNode: typeof context.sendToNode = (node, answer) => {
        const index = state.snapshot.index + state.log.length;
        context.sendToNode(node, answer.type === 'Matched' ? { ...answer, index } : answer);
      };
      correct.receive?.(state, message, message.type === 'Install' ? { ...context, sendToNode } : context);
    },
  };
}

export const fails = { stage: 'an old term', property: 'a committed entry is on a majority of disks' };
