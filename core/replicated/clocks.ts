/** Compares the wall clocks of the nodes with each other, and with the service's `now`. */

import type { Clocks } from '../machine/machine.js';
import { reachedByQuorum } from '../raft/configuration.js';
import { nodeOf } from './roster.js';
import type { ReplicatedState } from './state.js';

type Known = Pick<ReplicatedState, 'heard' | 'replica'>;
type Members = Pick<ReplicatedState['raft'], 'config' | 'self'>;

/** The time that the clocks of a majority have reached, if a node that was never heard has this one. */
export function wallOfQuorum(
  { heard }: Known,
  { config, self }: Members,
  now: Clocks,
  ofUnheard: number,
): number {
  return reachedByQuorum(config, (member) => {
    if (member === self) return now.wall;
    const last = heard[nodeOf(member)];
    return last === undefined ? ofUnheard : last.wall + now.monotonic - last.at;
  });
}

/** How far the service's `now` is ahead of the clocks of a majority. It is 0 while too few of them are known. */
export function aheadMsOf(state: Known, raft: Members, now: Clocks): number {
  const wall = wallOfQuorum(state, raft, now, 0);
  return wall === 0 ? 0 : Math.max(0, (state.replica?.now ?? 0) - wall);
}

/** How far this node's clock is ahead of those of a majority, or behind them if negative. The clocks that it does not know count for it. */
export function ownErrorMsOf(state: Known, raft: Members, now: Clocks): number {
  return raft.config.voters.length === 0 ? 0 : now.wall - wallOfQuorum(state, raft, now, now.wall);
}
