/** The short log is stored, but the snapshot is not. */

import type { Service } from '../../given/contract.js';
import { raft as correctRaft } from '../../given/raft.js';

export { status } from '../../given/raft.js';

export function raft(service: Service, limit: number): ReturnType<typeof correctRaft> {
  const correct = correctRaft(service, limit);
  return { ...correct, durableFields: ['term', 'votedFor', 'log'] };
}

export const fails = { stage: 'restarts', property: 'log matching' };
