/**
 * How much a replicated state may hold, by the heaps of the nodes.
 *
 * Every member must apply all that the leader commits. So each message says how large its sender's heap is, and the leader writes the
 * limits of the smallest one into each entry. All replicas then refuse the same commands, whatever their own heaps are.
 */

import type { Code } from './code.js';
import type { Heap } from './host-facts.js';
import type { ReplicatedState } from './state.js';

/** A snapshot keeps the entries that were replaced since, and a follower that catches up has its old state too. */
const STATE_SHARE = 1 / 4;
/** The replies that are kept for retries, and the log that is kept for a follower, each get this. */
export const SIDE_SHARE: number = 1 / 8;
/** In election timeouts: how long the full heap of a silent member counts. Its size counts while it is a member. */
const FULL_FOR = 15;

export interface Room {
  readonly maxBytes: number;
  readonly maxSessionBytes: number;
}

type Known = Pick<ReplicatedState, 'host' | 'heard' | 'replica' | 'tuning'>;

/** The limits by all that this node knows. Only the leader hears every member. */
export function roomOf({ maxBytes }: Code, state: Known, now: number): Room {
  const room = { maxBytes, maxSessionBytes: state.tuning.maxSessionBytes };
  const fit = ({ limitBytes, fullAtBytes = Infinity }: Heap, isRecent: boolean): void => {
    room.maxBytes = Math.min(
      room.maxBytes,
      Math.floor(STATE_SHARE * limitBytes),
      isRecent ? fullAtBytes : Infinity,
    );
    room.maxSessionBytes = Math.min(room.maxSessionBytes, Math.floor(SIDE_SHARE * limitBytes));
  };
  if (state.host !== undefined) fit(state.host.heap, true);
  for (const { node } of state.replica?.roster ?? []) {
    const heard = state.heard[node];
    if (heard?.heap !== undefined)
      fit(heard.heap, now - heard.at < FULL_FOR * state.tuning.electionTimeoutMs);
  }
  return room;
}
