/**
 * Whom a leader asks to confirm a round of reads. A majority is enough, and the other followers would only do the same work again.
 *
 * The first round in a heartbeat interval goes to all followers. Those that complete its majority first get the further rounds of that
 * interval alone. If such a round is not confirmed within about `readFallbackMs`, the leader asks all again. Only answers confirm a round
 * (`read-index.ts`), so a bad choice costs time and no guarantee.
 */

import { EMPTY_LIST } from '../collections/list.js';
import { monotonicMs, type MonotonicMs } from '../machine/units.js';
import { hasQuorum, hasVote } from './configuration.js';
import { sendHeartbeats } from './heartbeat-round.js';
import { readFallbackAt } from './read-state.js';
import type { RaftTurn } from './turn.js';

/**
 * Sends the newest round. Returns when all must be asked; undefined if they have been.
 *
 * @param isForAll followers wait for the round, and need the commit index that its heartbeats carry.
 */
export function askForRound<Image>(turn: RaftTurn<Image>, isForAll: boolean): MonotonicMs | undefined {
  const { raft, context } = turn;
  const { readFallbackMs = 0, heartbeatIntervalMs } = context.options;
  const { now } = context;
  const quorum = raft.readQuorum;
  if (quorum === undefined || now >= quorum.until) {
    const until = monotonicMs(now + heartbeatIntervalMs);
    if (readFallbackMs > 0 && raft.peers.length > 1)
      raft.readQuorum = { round: raft.round, peers: EMPTY_LIST, until };
    else raft.readQuorum = undefined;
  } else if (
    !isForAll &&
    hasQuorum(raft.config, (node) => node === raft.self || quorum.peers.includes(node))
  ) {
    sendHeartbeats(turn, quorum.peers);
    // A multiple, so that the groups of a node share their timer.
    return monotonicMs(Math.ceil(now / readFallbackMs + 0.5) * readFallbackMs);
  }
  sendHeartbeats(turn);
  return undefined;
}

/** A majority has answered the rounds up to this one. */
export function noteFastest<Image>({ raft }: RaftTurn<Image>, confirmed: number): void {
  const quorum = raft.readQuorum;
  if (quorum === undefined || quorum.peers.length > 0 || confirmed < quorum.round) return;
  const { round, until } = quorum;
  const fastest = raft.peers.filter((one) => one.round >= round && hasVote(raft.config, one.peer));
  raft.readQuorum = { round, peers: fastest.map(({ peer }) => peer), until };
}

/** Asks all followers if the chosen ones are late. */
export function readFallbackTick<Image>(turn: RaftTurn<Image>): void {
  const { raft, context } = turn;
  if (context.now < (readFallbackAt(raft) ?? Infinity)) return;
  raft.readQuorum = undefined;
  sendHeartbeats(turn);
}
