/**
 * Elections: Raft sections 5.2 and 5.4.1, with PreVote and CheckQuorum (thesis, sections 9.6 and 6.2).
 *
 * Decides who asks for votes, who grants them, and when a leader that lost its majority steps down. A node grants at
 * most one vote per term, and sends no answer that depends on a vote before that vote is durable.
 */

import { assert } from '../machine/assert.js';
import { logIndex, monotonicMs, NO_NODE, type NodeId, type Term } from '../machine/units.js';
import { hasQuorum, hasVote, votersOf } from './configuration.js';
import { isUpToDate } from './log.js';
import type { NotMember, PreVoteAnswer, PreVoteRequest, VoteAnswer, VoteRequest } from './messages.js';
import { becomeCandidate, becomeFollower, becomeLeader, becomePrecandidate } from './role.js';
import { busyUntil, lostAt } from './pause.js';
import { reachedByMembers } from './progress.js';
import { newestOf, type Progress, type RaftState, type VoteHeard } from './state.js';
import {
  afterEverything,
  afterHardState,
  AT_ONCE,
  restartElectionTimer,
  send,
  type RaftTurn,
} from './turn.js';

/** Checks the election timeout, or, on a leader, the time of the next CheckQuorum. */
export function electionTick<Image>(turn: RaftTurn<Image>): void {
  const { raft, context } = turn;
  if (raft.role !== 'leader') {
    if (context.now < raft.electionDeadline) return;
    if (waitsForBusyLeader(turn) || waitsAfterPause(turn)) return;
    if (context.reluctant === true && raft.leader !== NO_NODE) preferOthers(turn);
    else startPreVote(turn);
    return;
  }
  if (context.now >= raft.quorumCheckAt) checkQuorum(turn);
}

/** Postpones the election while the leader has announced a silence. Returns whether it did. */
function waitsForBusyLeader<Image>(turn: RaftTurn<Image>): boolean {
  if (turn.context.now >= busyUntil(turn.context.pause, turn.raft.leader)) return false;
  restartElectionTimer(turn);
  return true;
}

/** Postpones the election if this node stood still while it waited for its leader. Returns whether it did. */
function waitsAfterPause<Image>({ raft, context }: RaftTurn<Image>): boolean {
  const { pause, now, options } = context;
  if (pause === undefined || now >= pause.graceUntil || raft.leader === NO_NODE) return false;
  if (now >= lostAt(raft.leaderHeardAt + raft.electionPatienceMs, pause)) return false;
  // Keep a part of the random timeout, so that followers that paused together do not split the vote.
  const spreadMs = Math.max(0, raft.electionPatienceMs - options.electionTimeoutMs) >>> 2;
  raft.electionDeadline = monotonicMs(pause.graceUntil + spreadMs);
  return true;
}

/**
 * Called when the leader is silent, on a node that prefers not to lead. The node may vote for others at once, but campaigns
 * itself only after two more election timeouts without a leader.
 */
function preferOthers<Image>(turn: RaftTurn<Image>): void {
  const { raft, context } = turn;
  becomeFollower(turn, raft.term, NO_NODE);
  raft.electionDeadline = monotonicMs(context.now + 2 * context.options.electionTimeoutMs);
}

/**
 * Step one: ask whether a majority would vote for this node, without raising anybody's term. A learner does not ask,
 * nor does a node that was told that it is no longer a member.
 */
function startPreVote<Image>(turn: RaftTurn<Image>): void {
  if (!mayCampaign(turn.raft) || turn.context.purged !== undefined || turn.context.cannotLead === true) {
    // The leader has been silent for too long. This node sends it no requests until a leader is heard again.
    if (turn.raft.leader !== NO_NODE) becomeFollower(turn, turn.raft.term, NO_NODE);
    return restartElectionTimer(turn);
  }
  becomePrecandidate(turn);
  const { raft } = turn;
  for (const voter of votersOf(raft.config)) {
    if (voter === raft.self) continue;
    const { lastIndex, lastTerm } = raft.log;
    send(
      turn,
      voter,
      { type: 'PreVoteRequest', term: (raft.term + 1) as Term, lastIndex, lastTerm },
      AT_ONCE,
    );
  }
  if (isGranted(turn)) campaign(turn, false);
}

/**
 * Whether this node may ask for votes: it has a vote, and no leader has reported its removal since.
 *
 * A node whose own removal is not committed yet may campaign too, without counting itself. It may be the only one
 * that holds that entry. The remaining members need its vote, which it cannot give to a candidate with a shorter log,
 * so without this rule they could never elect a leader (thesis, section 4.2.2).
 */
export function mayCampaign<Image>(raft: RaftState<Image>): boolean {
  const { config, configs, self, leftOutAt, commit } = raft;
  const { index } = newestOf(configs);
  if (hasVote(config, self)) return leftOutAt <= index;
  const before = configs[configs.length - 2];
  return before !== undefined && index > commit && leftOutAt < index && hasVote(before.config, self);
}

/**
 * Step two: ask for votes. The request states the last entry of this node's log, so it waits until that log is
 * durable. `handedOver`: the leader asked for this election, so PreVote is not needed.
 */
function campaign<Image>(turn: RaftTurn<Image>, handedOver: boolean): void {
  becomeCandidate(turn);
  const { raft } = turn;
  for (const voter of votersOf(raft.config)) {
    if (voter === raft.self) continue;
    const { lastIndex, lastTerm } = raft.log;
    send(
      turn,
      voter,
      { type: 'VoteRequest', term: raft.term, lastIndex, lastTerm, handedOver },
      afterEverything(turn),
    );
  }
}

/** The leader of this term transfers its leadership to this node (thesis, section 3.10). */
export function campaignNow<Image>(turn: RaftTurn<Image>, from: NodeId): void {
  const { raft } = turn;
  if (raft.role === 'leader' || (raft.leader !== NO_NODE && raft.leader !== from)) return;
  if (turn.context.purged !== undefined || turn.context.cannotLead === true) return;
  if (mayCampaign(raft)) campaign(turn, true);
}

/** A leader reports that this node is not a member. The report may be old: a later configuration may include the node. */
export function leftOut<Image>(turn: RaftTurn<Image>, { index }: NotMember): void {
  const { raft } = turn;
  if (raft.role === 'leader') return;
  raft.leftOutAt = logIndex(Math.max(raft.leftOutAt, index));
  if (!mayCampaign(raft)) becomeFollower(turn, raft.term, raft.leader);
}

export function preVoteRequested<Image>(turn: RaftTurn<Image>, from: NodeId, request: PreVoteRequest): void {
  const { raft } = turn;
  const granted =
    request.term > raft.term &&
    !hearsFromLeader(turn) &&
    isUpToDate(raft.log, request.lastIndex, request.lastTerm);
  const term = granted ? request.term : raft.term;
  // A refusal carries this node's term, which the receiver may adopt. So the term must be durable first.
  send(turn, from, { type: 'PreVoteAnswer', term, granted }, granted ? AT_ONCE : afterHardState(turn));
}

export function preVoteAnswered<Image>(turn: RaftTurn<Image>, from: NodeId, answer: PreVoteAnswer): void {
  const { raft } = turn;
  if (raft.role !== 'precandidate') return;
  if (answer.granted && answer.term !== raft.term + 1) return;
  countVote(turn, from, answer.granted);
  if (isGranted(turn)) campaign(turn, false);
}

/** The request has this node's term: a request of a later term has already made the node a follower in that term. */
export function voteRequested<Image>(turn: RaftTurn<Image>, from: NodeId, request: VoteRequest): void {
  const { raft } = turn;
  const free =
    raft.vote === from ||
    (raft.vote === NO_NODE && raft.leader === NO_NODE && (request.handedOver || !hearsFromLeader(turn)));
  const granted = free && isUpToDate(raft.log, request.lastIndex, request.lastTerm);
  if (granted) {
    if (raft.vote !== from) {
      assert(
        raft.role === 'follower' || raft.role === 'precandidate',
        () => `${raft.role} ${raft.self} had not voted in its own term ${raft.term}`,
      );
      raft.vote = from;
      turn.hardChanged = true;
    }
    raft.electionDeadline = monotonicMs(
      Math.max(raft.electionDeadline, turn.context.now + turn.context.options.electionTimeoutMs),
    );
  }
  send(turn, from, { type: 'VoteAnswer', term: raft.term, granted }, afterHardState(turn));
}

export function voteAnswered<Image>(turn: RaftTurn<Image>, from: NodeId, answer: VoteAnswer): void {
  if (turn.raft.role !== 'candidate') return;
  countVote(turn, from, answer.granted);
  winIfElected(turn);
}

/** Becomes leader once a majority has granted its vote. The node's own vote counts only when it is durable. */
export function winIfElected<Image>(turn: RaftTurn<Image>): void {
  const { raft } = turn;
  if (raft.role !== 'candidate') return;
  if (raft.durable.term !== raft.term || raft.durable.vote !== raft.self) return;
  if (isGranted(turn)) becomeLeader(turn);
}

function countVote<Image>(turn: RaftTurn<Image>, voter: NodeId, granted: boolean): void {
  const { raft } = turn;
  if (raft.votes.some((heard) => heard.voter === voter)) return;
  raft.votes = [...raft.votes, { voter, granted }];
}

/** Whether a quorum, this node included, has granted its vote (or would grant it, in PreVote). */
function isGranted<Image>({ raft }: RaftTurn<Image>): boolean {
  return hasQuorum(raft.config, (node) => node === raft.self || isGrantedBy(raft.votes, node));
}

function isGrantedBy(votes: readonly VoteHeard[], node: NodeId): boolean {
  for (const { voter, granted } of votes) if (voter === node) return granted;
  return false;
}

/**
 * Whether a leader is alive as far as this node knows: it leads itself, or heard from a leader within the minimum
 * election timeout. Then it grants no other node a vote, so a node that returns from behind a partition does not
 * unseat a healthy leader.
 *
 * Leases depend on this promise (`lease.ts`), so it lasts beyond the leader's term and beyond a restart of this node:
 * a late answer of another node may move this node to a later term while the leader still holds its lease.
 */
export function hearsFromLeader<Image>(turn: RaftTurn<Image>): boolean {
  const { raft, context } = turn;
  if (raft.role === 'leader') return true;
  return context.now - raft.leaderHeardAt < context.options.electionTimeoutMs;
}

/** A leader that has not heard from a majority for an election timeout steps down (CheckQuorum). After a pause it asks them first. */
export function checkQuorum<Image>(turn: RaftTurn<Image>): void {
  const { raft, context } = turn;
  const { electionTimeoutMs } = context.options;
  const heardAt = (progress: Progress): number =>
    Math.max(progress.heardAt, busyUntil(context.pause, progress.peer) - electionTimeoutMs);
  const dueAt = reachedByMembers(raft, context.now, heardAt) + electionTimeoutMs;
  if (context.now < dueAt) raft.quorumCheckAt = monotonicMs(context.now + context.options.electionTimeoutMs);
  else if (context.now >= lostAt(dueAt, context.pause)) becomeFollower(turn, raft.term, NO_NODE);
}
