/**
 * Pauses: times in which this node stood still, for example in a garbage collection or on a suspended virtual machine.
 *
 * A paused node sends no heartbeats and reads no messages, so the silence of its peers means nothing. A node notices a pause by its
 * late timer, and then gives its peers a short time to be heard. Only a timeout that had not ended before the pause is extended. So
 * a node whose timer is always late still notices a dead peer.
 *
 * A peer may also announce that it stands still, because it runs a slow call of the user's code. Only that peer is then awaited longer.
 *
 * This only delays campaigns and CheckQuorum. Leases and the promises of voters count all time (`lease.ts`).
 */

import { monotonicMs, type MonotonicMs, type NodeId } from '../machine/units.js';
import type { RaftOptions } from './state.js';

export interface Pause {
  /** When the timer was due. */
  readonly from: MonotonicMs;
  /** When the node ran again. */
  readonly to: MonotonicMs;
  /** The peers have until this time to be heard. */
  readonly graceUntil: MonotonicMs;
  /** The peers that may be silent until a later time. It has each at most once. */
  readonly busy?: readonly { readonly peer: NodeId; readonly until: MonotonicMs }[];
}

/** The newest pause, at the start of a turn: a new one if the timer is late by more than a heartbeat interval, or else `known`. */
export function newestPause(
  known: Pause | undefined,
  timerAt: MonotonicMs | undefined,
  now: MonotonicMs,
  { heartbeatIntervalMs, electionTimeoutMs }: RaftOptions,
): Pause | undefined {
  if (timerAt === undefined || now - timerAt <= heartbeatIntervalMs) return known;
  // A pause counts once. The work that has piled up in it may delay the next timer, which must not end the grace.
  if (known !== undefined && (timerAt < known.to || now < known.graceUntil)) return known;
  const graceMs = Math.min(now - timerAt, electionTimeoutMs >>> 1);
  return { ...known, from: timerAt, to: now, graceUntil: monotonicMs(now + graceMs) };
}

/** Notes that these peers may be silent for `forMs`. That replaces what they have announced before. */
export function withBusyPeers(
  known: Pause | undefined,
  peers: readonly NodeId[],
  now: MonotonicMs,
  forMs: number,
): Pause {
  const others = known?.busy?.filter(({ peer, until }) => now < until && !peers.includes(peer)) ?? [];
  const until = monotonicMs(now + forMs);
  const busy = [...others, ...peers.map((peer) => ({ peer, until }))];
  return { from: now, to: now, graceUntil: now, ...known, busy };
}

/** The end of the silence that this peer has announced. */
export function busyUntil(pause: Pause | undefined, peer: NodeId): number {
  return pause?.busy?.find((each) => each.peer === peer)?.until ?? -Infinity;
}

/** When a peer counts as lost, if its timeout would end at `dueAt` without the pause. */
export function lostAt(dueAt: number, pause: Pause | undefined): number {
  return pause !== undefined && dueAt >= pause.from ? Math.max(dueAt, pause.graceUntil) : dueAt;
}
