/**
 * How much a replicated state may hold, by the heaps and the disks of the nodes.
 *
 * Every member must apply all that the leader commits. So each message says whether its sender's heap or disk is full, and the leader writes
 * the resulting limits into each entry. All replicas then refuse the same commands, whatever their own heaps are.
 *
 * The size of a heap alone only causes a warning: a state may run well with less room than it would need at worst. But it bounds what
 * one command writes, because no node can report a full heap in the middle of a command.
 */

import type { Code } from './code.js';
import type { Heap } from './host-facts.js';
import type { ReplicatedState } from './state.js';

/** A snapshot keeps the entries that were replaced since, and a follower that catches up has its old state too. */
const STATE_SHARE = 1 / 4;
/** The log that is kept for a follower gets this. So do the replies that are kept for retries, even in a full heap. */
export const SIDE_SHARE: number = 1 / 8;
/** The keys whose replies were dropped get this of a full heap. Their short rows take several times what they count. */
const KEY_SHARE = 1 / 64;
/** In election timeouts: how long the full heap or disk of a silent member counts. */
const FULL_FOR = 15;

export interface Room {
  readonly maxBytes: number;
  readonly maxSessionBytes: number;
  readonly maxKeyBytes: number;
  /** The largest state with which the member with the smallest heap can always catch up. */
  readonly safeBytes: number;
  /** A node whose disk has lowered `maxBytes`. 0 stands for this one. */
  readonly fullDisk: number | undefined;
}

type Known = Pick<ReplicatedState, 'host' | 'heard' | 'replica' | 'tuning'>;

/** The limits by all that this node knows. Only the leader hears every member. */
export function roomOf({ maxBytes }: Code, state: Known, now: number): Room {
  const { maxSessionBytes } = state.tuning;
  const room = {
    maxBytes,
    maxSessionBytes,
    maxKeyBytes: maxSessionBytes,
    safeBytes: Infinity,
    fullDisk: undefined as number | undefined,
  };
  const fitDisk = (node: number, fullAtBytes: number = Infinity): void => {
    if (fullAtBytes >= room.maxBytes) return;
    room.maxBytes = fullAtBytes;
    room.fullDisk = node;
  };
  const fit = ({ limitBytes, fullAtBytes, replyBytes = 0 }: Heap, isRecent: boolean): void => {
    room.safeBytes = Math.min(room.safeBytes, Math.floor(STATE_SHARE * limitBytes));
    if (fullAtBytes === undefined || !isRecent) return;
    room.maxBytes = Math.min(room.maxBytes, fullAtBytes);
    // The replies only stop growing, because a retry whose reply is dropped cannot be answered.
    const keptBytes = Math.max(replyBytes, Math.floor(SIDE_SHARE * limitBytes));
    room.maxSessionBytes = Math.min(room.maxSessionBytes, keptBytes);
    room.maxKeyBytes = Math.min(room.maxKeyBytes, Math.floor(KEY_SHARE * limitBytes));
  };
  fit(state.host.heap, true);
  fitDisk(0, state.host.diskFullAtBytes);
  for (const { node } of state.replica?.roster ?? []) {
    const heard = state.heard[node];
    if (heard === undefined) continue;
    const isRecent = now - heard.at < FULL_FOR * state.tuning.electionTimeoutMs;
    fit(heard.heap, isRecent);
    if (isRecent) fitDisk(node, heard.diskFullAtBytes);
  }
  return room;
}
