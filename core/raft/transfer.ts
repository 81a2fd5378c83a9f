/**
 * Transfer of leadership: thesis, section 3.10.
 *
 * The leader refuses proposals, replicates its whole log to the target, and then asks the target to campaign at once.
 * The other voters accept this candidate although they hear from a leader. A transfer ends with the leadership, when
 * the target is no longer a voter, or after an election timeout: then the leader continues as before.
 */

import { monotonicMs, type NodeId } from '../machine/units.js';
import { hasVote } from './configuration.js';
import { hasHeardFrom, placeOf } from './progress.js';
import { wake } from './quiescence.js';
import { AT_ONCE, send, type RaftTurn } from './turn.js';

/** The answer to `Transfer`. */
export type TransferStart =
  /**
   * The transfer is in progress; a change of leader shows its success. Another request for the same target changes
   * nothing.
   */
  | { readonly type: 'Started' }
  /** The target is the leader already. */
  | { readonly type: 'Unchanged' }
  | { readonly type: 'Refused'; readonly why: TransferRefusal; readonly reason: string };

/** Why the leadership cannot move now. */
export type TransferRefusal = 'not the leader' | 'no voter' | 'not answering' | 'being transferred';

/**
 * Asks this leader to transfer its leadership to `target`.
 *
 * @param extraMs gives a transfer over slow links more time than an election timeout.
 */
export function transferLeadership<Image>(
  turn: RaftTurn<Image>,
  target: NodeId,
  extraMs: number = 0,
): TransferStart {
  const { raft, context } = turn;
  const refused = (why: TransferRefusal, reason: string): TransferStart => ({ type: 'Refused', why, reason });
  if (raft.role === 'leader') wake(turn);
  if (raft.role !== 'leader') return refused('not the leader', `node ${raft.self} does not lead the group`);
  if (target === raft.self) return { type: 'Unchanged' };
  if (!hasVote(raft.config, target)) return refused('no voter', `node ${target} has no vote in the group`);
  if (raft.transfer?.target === target) return { type: 'Started' };
  if (raft.transfer !== undefined) {
    return refused('being transferred', `leadership is being handed over to node ${raft.transfer.target}`);
  }
  const { electionTimeoutMs } = context.options;
  if (!hasHeardFrom(turn, target)) {
    return refused('not answering', `node ${target} has not answered for ${electionTimeoutMs} ms`);
  }
  raft.transfer = { target, deadline: monotonicMs(context.now + electionTimeoutMs + extraMs), told: false };
  return { type: 'Started' };
}

/** Asks the target to campaign once it has the whole log; called when the turn closes, after the appends are sent. */
export function transferTick<Image>(turn: RaftTurn<Image>): void {
  const { raft, context } = turn;
  const { transfer } = raft;
  if (transfer === undefined) return;
  if (context.now >= transfer.deadline) {
    raft.transfer = undefined;
    return;
  }
  if (transfer.told) return;
  const progress = raft.peers[placeOf(raft.peers, transfer.target)];
  if (progress === undefined || progress.match < raft.log.lastIndex) return;
  raft.transfer = { ...transfer, told: true };
  askToCampaign(turn, transfer.target);
}

/**
 * Asks a node to campaign. The message may arrive late, so an election may start at any time from now on: no lease is
 * valid any more in this term.
 */
export function askToCampaign<Image>(turn: RaftTurn<Image>, target: NodeId): void {
  turn.raft.askedToCampaign = true;
  send(turn, target, { type: 'CampaignNow', term: turn.raft.term }, AT_ONCE);
}
