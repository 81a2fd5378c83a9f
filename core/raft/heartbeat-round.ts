/** A round of heartbeats: one message from the leader to each follower. */

import { logIndex, type NodeId } from '../machine/units.js';
import type { Heartbeat } from './messages.js';
import type { RaftState } from './state.js';
import { AT_ONCE, send, type RaftTurn } from './turn.js';

/**
 * Sends a heartbeat to every follower, or `only` to some. It carries the newest read round, so a later round makes up for one that was
 * lost.
 */
export function sendHeartbeats<Image>(turn: RaftTurn<Image>, only?: readonly NodeId[]): void {
  const { raft } = turn;
  for (const { peer, match } of raft.peers) {
    if (only?.includes(peer) === false) continue;
    const { term, round } = raft;
    const commit = logIndex(Math.min(raft.commit, match));
    const heartbeat: Heartbeat = asksToQuiesce(raft, peer)
      ? { type: 'Heartbeat', term, commit, round, sleep: true }
      : { type: 'Heartbeat', term, commit, round };
    send(turn, peer, heartbeat, AT_ONCE);
  }
}

/** Whether the heartbeat asks this follower to become quiescent. */
function asksToQuiesce<Image>(raft: RaftState<Image>, peer: NodeId): boolean {
  const { asleep, round, without } = raft.rest;
  return asleep ? raft.rest.agreed.includes(peer) : round > 0 && !without.includes(peer);
}
