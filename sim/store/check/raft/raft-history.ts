/**
 * Checks one node in one group against the messages that it receives and sends: when it campaigns, what a message of an older
 * term may change, which evidence an acceptance, a match index or a commit has, and whether a leader keeps serving its followers.
 *
 * There is one history for each node and group, and a restart begins a new one. Times are the node's own monotonic milliseconds,
 * so that no clock fault makes a correct node look wrong.
 */

import type { NodeId } from '../../../../core/machine/units.js';
import type { PartitionState } from '../../../../core/partition/partition.js';
import type { RaftMessage } from '../../../../core/raft/messages.js';
import { broken } from './broken.js';
import type { Raft } from './group-history.js';
import { isQuorum } from './quorum.js';
import type { GroupLimits } from './state-rules.js';

type Message = RaftMessage<PartitionState>;

export interface RaftHistory {
  /** The term of the leader that this node last heard from. `heardAtMs` is the time of that contact. */
  heardTerm: number;
  heardAtMs: number;
  /** For the newest few terms: the nodes that granted a pre-vote. */
  readonly preVotes: Map<number, Set<number>>;
  /** For the newest few terms: the configuration with which this node began its campaign. */
  readonly campaigns: Map<number, Raft['config']>;
  /** The newest few terms whose leaders asked this node to campaign. */
  readonly askedTo: Set<number>;
  /** The newest term in which the node got a vote. `votes` has the voters. */
  votesTerm: number;
  readonly votes: Set<number>;
  /** When each peer was last asked for a pre-vote. */
  readonly askedAtMs: Map<number, number>;
  /**
   * `provenIndex` is the highest index up to which the leader of `provenTerm` has sent this node entries or a snapshot. The node
   * may acknowledge no more.
   */
  provenTerm: number;
  provenIndex: number;
  /** For a leader: `accepted` has the highest index that each peer has acknowledged in the term `acceptedTerm`. */
  acceptedTerm: number;
  readonly accepted: Map<number, number>;
  /** For a leader: `care` has the times at which it last sent to and heard from each peer in the term `ledTerm`. */
  ledTerm: number;
  readonly care: Map<number, Care>;
}

const NOBODY: ReadonlySet<number> = new Set();

interface Care {
  heartbeatAtMs: number;
  slept: boolean;
  /** Since this time the peer has been behind, has made no progress, and has been sent no entries. */
  neglectedSinceMs: number;
  match: number;
  /** When the peer first answered after the leader last sent it entries or a snapshot. `lastHeardMs` is when it last answered. */
  firstHeardMs: number | undefined;
  lastHeardMs: number;
  /** When the leader's timer last fired. Time in which the process was paused does not count as neglect. */
  timerFiredMs: number;
}

export function createRaftHistory(): RaftHistory {
  return {
    heardTerm: -1,
    heardAtMs: 0,
    preVotes: new Map(),
    campaigns: new Map(),
    askedTo: new Set(),
    votesTerm: 0,
    votes: new Set(),
    askedAtMs: new Map(),
    provenTerm: 0,
    provenIndex: 0,
    acceptedTerm: 0,
    accepted: new Map(),
    ledTerm: 0,
    care: new Map(),
  };
}

/** One message of a turn, with its sender. */
export interface Heard {
  readonly from: NodeId;
  readonly message: Message;
}

/** Checks that the messages received in a turn justify its changes. Called before the turn's effects are checked. */
export function checkHeard(
  raftHistory: RaftHistory,
  before: Raft,
  after: Raft,
  heard: readonly Heard[],
  turn: {
    readonly events: number;
    readonly timerFired: boolean;
    readonly restartedMs: number | undefined;
    /** The highest index that a peer has applied, according to its messages in this turn about repairing a damaged replica. */
    readonly appliedByPeer?: number;
  },
  nowMs: number,
  limits: GroupLimits,
): void {
  const only = heard[0];
  // Quiescent groups are exempt: any message may make such a group catch up on the heartbeats that its node got meanwhile, or
  // wake it.
  if (turn.events === 1 && only !== undefined && only.message.term < before.term && !before.rest.asleep) {
    checkOlderTerm(before, after, only.message);
  }
  checkFollowed(after, heard);
  // A leader whose timer fires may find that it has lost its majority, and may then accept candidates in the same turn.
  if (!turn.timerFired) checkUnseated(raftHistory, before, after, heard, nowMs, limits);
  checkPromise(raftHistory, before, after, heard, nowMs, turn.restartedMs, limits);
  for (const { from, message } of heard) noteEvidence(raftHistory, from, message);
  noteCampaign(raftHistory, after);
  checkVotes(raftHistory, before, after);
  checkCommit(before, after, heard, turn.appliedByPeer ?? 0);
  if (after.role === 'leader') checkMatches(raftHistory, before, after);
}

/**
 * Records that the node heard from a leader. Called after the turn's sent messages are checked, because the node may have sent
 * them before it handled the leader's message.
 */
export function noteLeaders(
  raftHistory: RaftHistory,
  after: Raft,
  heard: readonly Heard[],
  nowMs: number,
): void {
  for (const { message } of heard) {
    if (!comesFromLeader(message) || message.term !== after.term) continue;
    raftHistory.heardTerm = message.term;
    raftHistory.heardAtMs = nowMs;
  }
}

function comesFromLeader({ type }: Message): boolean {
  return type === 'Append' || type === 'Heartbeat' || type === 'InstallSnapshot';
}

/**
 * A message of an older term changes nothing. The exception is `NotMember`: a committed removal stays valid, so the node stops
 * campaigning.
 */
function checkOlderTerm(before: Raft, after: Raft, message: Message): void {
  const gaveUp =
    message.type === 'NotMember' &&
    after.leftOutAt >= message.index &&
    (before.role === 'precandidate' || before.role === 'candidate') &&
    after.role === 'follower' &&
    after.votes.length === 0;
  const sameRole =
    before.role === after.role &&
    before.votes === after.votes &&
    before.electionDeadline === after.electionDeadline;
  // In any turn, a leader may append what has become due, such as the expiry of a key.
  const hasProposed = before.role === 'leader' && after.log.lastIndex > before.log.lastIndex;
  const same =
    (gaveUp || sameRole) &&
    before.term === after.term &&
    before.leader === after.leader &&
    (hasProposed || (before.log === after.log && before.peers === after.peers)) &&
    before.commit === after.commit &&
    before.readRounds === after.readRounds &&
    before.rest === after.rest;
  if (!same)
    broken('older terms mean nothing', after, `${message.type} of term ${message.term} changed its state`);
}

/**
 * A node that learns of a later term moves to it. A request for a vote or a pre-vote does not force that, except in a leadership
 * transfer.
 */
function checkFollowed(after: Raft, heard: readonly Heard[]): void {
  for (const { from, message } of heard) {
    const { type, term } = message;
    if (term <= after.term || type === 'PreVoteRequest') continue;
    if (type === 'VoteRequest' && !message.handedOver) continue;
    if (type === 'PreVoteAnswer' && message.granted) continue;
    broken('later terms are followed', after, `node ${from} told it of term ${term} (${type})`);
  }
}

/**
 * Checks that a vote request does not raise the term of a leader, or of a follower that has recently heard from its leader. A
 * leadership transfer is the exception.
 */
function checkUnseated(
  raftHistory: RaftHistory,
  before: Raft,
  after: Raft,
  heard: readonly Heard[],
  nowMs: number,
  limits: GroupLimits,
): void {
  if (
    after.term === before.term ||
    after.vote === after.self ||
    !hearsLeader(raftHistory, before, nowMs, limits)
  )
    return;
  const asked = heard.some(
    ({ message }) => message.type === 'VoteRequest' && !message.handedOver && message.term === after.term,
  );
  const told = heard.some(({ message }) => {
    if (message.type === 'PreVoteRequest' || (message.type === 'VoteRequest' && !message.handedOver))
      return false;
    return message.term > before.term && !(message.type === 'PreVoteAnswer' && message.granted);
  });
  if (asked && !told) broken('leaders are left alone', after, 'a candidate was heard although a leader is');
}

/**
 * A node that has heard from a leader grants no vote for an election timeout, unless that leader is transferring its leadership.
 * That also holds in later terms, and after a restart, because the node may have heard from a leader just before it.
 */
function checkPromise(
  raftHistory: RaftHistory,
  before: Raft,
  after: Raft,
  heard: readonly Heard[],
  nowMs: number,
  restartedMs: number | undefined,
  limits: GroupLimits,
): void {
  const { vote, term, self } = after;
  if (vote === 0 || vote === self || (vote === before.vote && term === before.term)) return;
  const handedOver = heard.some(
    ({ message }) => message.type === 'VoteRequest' && message.handedOver && message.term === term,
  );
  if (handedOver) return;
  const sinceMs =
    nowMs - Math.max(raftHistory.heardTerm > 0 ? raftHistory.heardAtMs : NEVER_MS, restartedMs ?? NEVER_MS);
  if (sinceMs >= limits.electionTimeoutMs) return;
  broken(
    'promises are kept',
    after,
    `it votes for node ${vote} ${sinceMs} ms after it heard, or may have heard, from a leader`,
  );
}

const NEVER_MS = Number.NEGATIVE_INFINITY;

function hearsLeader(raftHistory: RaftHistory, raft: Raft, nowMs: number, limits: GroupLimits): boolean {
  if (raft.role === 'leader') return true;
  return (
    raft.role === 'follower' &&
    raftHistory.heardTerm === raft.term &&
    nowMs - raftHistory.heardAtMs < limits.electionTimeoutMs
  );
}

function noteEvidence(raftHistory: RaftHistory, from: NodeId, message: Message): void {
  const { term } = message;
  switch (message.type) {
    case 'PreVoteAnswer':
      if (message.granted) notePreVote(raftHistory.preVotes, term, from);
      return;
    case 'VoteAnswer':
      if (!message.granted || term < raftHistory.votesTerm) return;
      if (term > raftHistory.votesTerm) raftHistory.votes.clear();
      raftHistory.votesTerm = term;
      raftHistory.votes.add(from);
      return;
    case 'CampaignNow':
      raftHistory.askedTo.add(term);
      if (raftHistory.askedTo.size > 8)
        for (const old of raftHistory.askedTo) if (old < term - 4) raftHistory.askedTo.delete(old);
      return;
    case 'Append':
      return noteProven(raftHistory, term, message.previousIndex + message.entries.length);
    case 'InstallSnapshot':
      return noteProven(raftHistory, term, message.snapshot.index);
    case 'AppendAccepted': {
      if (term < raftHistory.acceptedTerm) return;
      if (term > raftHistory.acceptedTerm) raftHistory.accepted.clear();
      raftHistory.acceptedTerm = term;
      raftHistory.accepted.set(from, Math.max(raftHistory.accepted.get(from) ?? 0, message.index));
      return;
    }
    default:
      return;
  }
}

function noteCampaign({ campaigns }: RaftHistory, { role, term, config }: Raft): void {
  if (role !== 'candidate' || campaigns.has(term)) return;
  campaigns.set(term, config);
  for (const old of campaigns.keys()) if (old < term - 32) campaigns.delete(old);
}

function notePreVote(preVotes: RaftHistory['preVotes'], term: number, from: NodeId): void {
  const known = preVotes.get(term);
  if (known !== undefined) known.add(from);
  else preVotes.set(term, new Set([from]));
  // Keep many terms: on a slow disk, a vote request may be sent (and checked) many terms after its pre-votes.
  if (preVotes.size > 64) for (const old of preVotes.keys()) if (old < term - 32) preVotes.delete(old);
}

function noteProven(raftHistory: RaftHistory, term: number, index: number): void {
  if (term < raftHistory.provenTerm) return;
  raftHistory.provenIndex = term > raftHistory.provenTerm ? index : Math.max(raftHistory.provenIndex, index);
  raftHistory.provenTerm = term;
}

/** A new leader has received votes of this term from a majority, including itself. */
function checkVotes(raftHistory: RaftHistory, before: Raft, after: Raft): void {
  if (after.role !== 'leader' || (before.role === 'leader' && before.term === after.term)) return;
  if (after.log.lastTerm !== after.term) {
    broken('leaders open their term', after, `the log of the new leader ends in term ${after.log.lastTerm}`);
  }
  const votes = raftHistory.votesTerm === after.term ? raftHistory.votes : NOBODY;
  // The configuration after the election is the one that the candidate had, because a leader's first entry changes no members.
  if (isQuorum(after.config, (node) => node === after.self || votes.has(node))) return;
  broken(
    'leaders are elected',
    after,
    `it leads, but was told of only ${votes.size} votes of others in this term`,
  );
}

/** A follower's commit index rises only to where a leader showed that the logs match, or to what a peer has applied. */
function checkCommit(before: Raft, after: Raft, heard: readonly Heard[], appliedByPeer: number): void {
  if (after.commit <= before.commit || after.role === 'leader' || before.role === 'leader') return;
  let most = Math.max(before.commit, appliedByPeer);
  for (const { message } of heard) {
    if (message.term < before.term) continue;
    if (message.type === 'Append') {
      most = Math.max(most, Math.min(message.commit, message.previousIndex + message.entries.length));
    } else if (message.type === 'Heartbeat') most = Math.max(most, message.commit);
    else if (message.type === 'InstallSnapshot') most = Math.max(most, message.snapshot.index);
  }
  if (after.commit > most) {
    broken(
      'commits are proven',
      after,
      `it commits ${after.commit}, but no more than ${most} was shown to match`,
    );
  }
}

/** A leader's match index for a follower is one that the follower has acknowledged in this term. */
function checkMatches(raftHistory: RaftHistory, before: Raft, after: Raft): void {
  if (before.peers === after.peers) return;
  for (const { peer, match } of after.peers) {
    const said = raftHistory.acceptedTerm === after.term ? (raftHistory.accepted.get(peer) ?? 0) : 0;
    if (match > said) {
      broken(
        'matches were accepted',
        after,
        `node ${peer} is taken to hold index ${match}, but has accepted only ${said} in this term`,
      );
    }
  }
}

/** Checks one message that the node sends. */
export function checkSaid(
  raftHistory: RaftHistory,
  before: Raft | undefined,
  sender: Raft,
  to: NodeId,
  message: Message,
  nowMs: number,
  limits: GroupLimits,
): void {
  switch (message.type) {
    case 'PreVoteRequest': {
      const last = raftHistory.askedAtMs.get(to);
      if (last !== undefined && nowMs - last < limits.electionTimeoutMs) {
        broken('candidates wait', sender, `it asks node ${to} again after ${nowMs - last} ms`);
      }
      raftHistory.askedAtMs.set(to, nowMs);
      if (
        raftHistory.heardTerm === message.term - 1 &&
        nowMs - raftHistory.heardAtMs < limits.electionTimeoutMs
      ) {
        broken(
          'leaders are left alone',
          sender,
          `it heard from a leader ${nowMs - raftHistory.heardAtMs} ms ago`,
        );
      }
      return;
    }
    case 'PreVoteAnswer':
      if (
        message.granted &&
        message.term === sender.term + 1 &&
        before?.term === sender.term &&
        hearsLeader(raftHistory, before, nowMs, limits) &&
        hearsLeader(raftHistory, sender, nowMs, limits)
      ) {
        broken(
          'leaders are left alone',
          sender,
          `it grants node ${to} a pre-vote although it hears a leader`,
        );
      }
      return;
    case 'VoteRequest': {
      if (message.handedOver) {
        if (raftHistory.askedTo.has(message.term - 1)) return;
        broken('only leaders hand over', sender, 'it says that a leader asked it to campaign, but none did');
      }
      const grants = raftHistory.preVotes.get(message.term) ?? NOBODY;
      // Use the configuration from the start of the campaign. The request is sent only when the node's own vote is durable, and
      // the members may have changed by then.
      const config = raftHistory.campaigns.get(message.term) ?? sender.config;
      if (!isQuorum(config, (node) => node === sender.self || grants.has(node))) {
        broken('candidates ask first', sender, `it campaigns with only ${grants.size} pre-votes of others`);
      }
      return;
    }
    case 'AppendAccepted':
      if (message.term < raftHistory.provenTerm || message.index <= sender.commit) return;
      if (message.term > raftHistory.provenTerm || message.index > raftHistory.provenIndex) {
        broken(
          'acceptances are proven',
          sender,
          `it accepts index ${message.index} from node ${to}, which has shown it no more than ${raftHistory.provenIndex}`,
        );
      }
      return;
    case 'Heartbeat': {
      const care = careOf(raftHistory, sender, to, nowMs);
      if (care === undefined) return;
      care.heartbeatAtMs = nowMs;
      const known = sender.peers.find(({ peer }) => peer === to);
      if (known !== undefined && message.commit > known.match) {
        broken(
          'commits are proven',
          sender,
          `a heartbeat commits ${message.commit} at node ${to}, which matches up to ${known.match}`,
        );
      }
      return;
    }
    case 'Append':
    case 'InstallSnapshot': {
      const care = careOf(raftHistory, sender, to, nowMs);
      if (care === undefined) return;
      care.neglectedSinceMs = nowMs;
      care.firstHeardMs = undefined;
      return;
    }
    default:
      return;
  }
}

/** Whether the message shows that its sender hears the leader. A node that asks for pre-votes may be unable to receive. */
function answersLeader({ type }: Message): boolean {
  return type === 'HeartbeatAnswer' || type === 'AppendAccepted' || type === 'AppendRefused';
}

function careOf(raftHistory: RaftHistory, leader: Raft, peer: number, nowMs: number): Care | undefined {
  if (leader.role !== 'leader') return undefined;
  if (raftHistory.ledTerm !== leader.term) {
    raftHistory.care.clear();
    raftHistory.ledTerm = leader.term;
  }
  // A removed node may still answer. If it is added again, its record starts anew.
  if (!leader.peers.some((known) => known.peer === peer)) {
    raftHistory.care.delete(peer);
    return undefined;
  }
  let care = raftHistory.care.get(peer);
  if (care === undefined) {
    care = {
      heartbeatAtMs: nowMs,
      slept: false,
      neglectedSinceMs: nowMs,
      match: 0,
      firstHeardMs: undefined,
      lastHeardMs: nowMs,
      timerFiredMs: nowMs,
    };
    raftHistory.care.set(peer, care);
  }
  return care;
}

/**
 * A leader whose timer fired has recently sent a heartbeat to every peer, and has sent entries to each peer that answers and is
 * behind. Called after the effects of the turn.
 *
 * @param isSending whether the node is at its limit of concurrent snapshots, so that another follower has to wait.
 * @param isUnverified whether a peer has not shown the cluster's id yet. The leader must send it nothing until then.
 */
export function checkCare(
  raftHistory: RaftHistory,
  leader: Raft,
  heard: readonly Heard[],
  timerFired: boolean,
  nowMs: number,
  limits: GroupLimits,
  isSending = false,
  isUnverified: (peer: number) => boolean = () => false,
): void {
  if (leader.role !== 'leader') return;
  // Drop the records of nodes that are no longer members. They start anew if they are added again.
  for (const known of raftHistory.care.keys()) {
    if (!leader.peers.some(({ peer }) => peer === known)) raftHistory.care.delete(known);
  }
  for (const { from, message } of heard) {
    if (message.term !== leader.term || !answersLeader(message)) continue;
    if (!leader.peers.some(({ peer }) => peer === from)) continue;
    const care = careOf(raftHistory, leader, from, nowMs);
    if (care === undefined) continue;
    care.firstHeardMs ??= nowMs;
    care.lastHeardMs = nowMs;
  }
  if (!timerFired) return;
  const { heartbeatIntervalMs, electionTimeoutMs } = limits;
  if (raftHistory.care.size > leader.peers.length) {
    for (const peer of raftHistory.care.keys()) careOf(raftHistory, leader, peer, nowMs);
  }
  for (const { peer, match, mode } of leader.peers) {
    const care = careOf(raftHistory, leader, peer, nowMs);
    if (care === undefined) continue;
    // A quiescent group needs no heartbeats of its own, because its node sends them, and it sends no entries.
    if (leader.rest.asleep || care.slept) {
      care.heartbeatAtMs = nowMs;
      care.neglectedSinceMs = nowMs;
      care.slept = leader.rest.asleep;
    }
    if (isUnverified(peer)) care.heartbeatAtMs = nowMs;
    if (nowMs - care.heartbeatAtMs > 2 * heartbeatIntervalMs) {
      broken(
        'followers are kept',
        leader,
        `it has not spoken to node ${peer} for ${nowMs - care.heartbeatAtMs} ms`,
      );
    }
    const waitsInLine = isSending && mode === 'snapshot';
    const stoodStill = nowMs - care.timerFiredMs > electionTimeoutMs;
    care.timerFiredMs = nowMs;
    if (match >= leader.log.lastIndex || match !== care.match || waitsInLine || stoodStill) {
      care.match = match;
      care.neglectedSinceMs = nowMs;
    }
    if (care.firstHeardMs === undefined || nowMs - care.lastHeardMs >= electionTimeoutMs) {
      care.firstHeardMs = undefined;
      continue;
    }
    const idleMs = nowMs - Math.max(care.neglectedSinceMs, care.firstHeardMs);
    if (idleMs > 2 * electionTimeoutMs + 6 * heartbeatIntervalMs) {
      broken(
        'followers are kept',
        leader,
        `node ${peer} answers and is behind, at ${match} of ${leader.log.lastIndex}, but was sent nothing for ${idleMs} ms`,
      );
    }
  }
}
