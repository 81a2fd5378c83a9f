/** A node moves the entries of a snapshot out of its log, but keeps them. */

import type { Service } from '../../given/contract.js';
import { raft as correctRaft } from '../../given/raft.js';

export { status } from '../../given/raft.js';

export function raft(service: Service, limit: number): ReturnType<typeof correctRaft> {
  const correct = correctRaft(service, limit);
  const initial = { ...correct.initial, archive: {} };
  return {
    ...correct,
    initial,
    settle(state) {
      const { archive } = state as typeof state & { archive: Record<number, unknown> };
      for (const [i, entry] of state.log.entries()) archive[state.snapshot.index + i + 1] = { ...entry };
    },
  };
}

export const fails = { stage: 'short logs', property: 'the state stays small' };
