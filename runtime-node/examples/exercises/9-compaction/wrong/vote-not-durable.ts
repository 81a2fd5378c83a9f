/** The snapshot has taken the place of the vote among the stored fields. */

import type { Service } from '../../given/contract.js';
import { raft as correctRaft } from '../../given/raft.js';

export { status } from '../../given/raft.js';

export function raft(service: Service, limit: number): ReturnType<typeof correctRaft> {
  const correct = correctRaft(service, limit);
  return { ...correct, durableFields: ['term', 'snapshot', 'log'] };
}

export const fails = { stage: 'still Raft', property: 'a node keeps its term and its vote' };
