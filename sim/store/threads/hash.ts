/** The hash by which a replay is compared with its trace. */

import type { NodeState } from '../../../core/node/state.js';
import { hashValue } from '../../trace/state-hash.js';
import { isThreaded } from './machine.js';

/**
 * Of a node with threads, the messages that wait between them are left out. A message that a replay has decoded may have fields that are
 * undefined where the original had none. What they lead to is hashed when they arrive.
 */
export function hashOfStep(value: unknown): number {
  const state = value as NodeState;
  if (typeof value !== 'object' || value === null || !isThreaded(state)) return hashValue(value);
  const machines = state.machines.map((own) =>
    own.threads?.returning.root === undefined
      ? own
      : { ...own, threads: { ...own.threads, returning: null } },
  );
  return hashValue([
    state.groups,
    machines,
    [...state.toWorkers, ...state.toMain].map(({ length }) => length),
  ]);
}
