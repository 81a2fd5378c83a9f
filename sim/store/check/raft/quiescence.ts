/**
 * The rules for quiescent groups, which are idle Raft groups without timers or heartbeats of their own. A quiescent replica is in
 * sync with its leader, its node counts it correctly, and it wakes up when the node of its leader or of a follower falls silent.
 */

import type { Link } from '../../../../core/actors/turn.js';
import { radixForEach } from '../../../../core/collections/radix-array.js';
import type { Turn } from '../../../../core/machine/machine.js';
import type { NodeId } from '../../../../core/machine/units.js';
import { groupMessagesOf } from '../../../../core/messages/group-messages.js';
import type { NodeEvent } from '../../../../core/node/host.js';
import type { NodeState } from '../../../../core/node/state.js';
import { isJoint } from '../../../../core/raft/configuration.js';
import { termAt } from '../../../../core/raft/log.js';
import type { Rest } from '../../../../core/raft/state.js';
import { PropertyBroken } from '../../../world/state.js';
import { broken } from './broken.js';
import type { Raft } from './group-history.js';
import { pauseOf, silenceCountsUntil } from './pause-rules.js';

/** A quiescent replica has no pending work, and agrees with the other quiescent replicas of its group. */
export function checkLevel(after: Raft, everywhere: readonly Raft[]): void {
  const { rest, log, commit, durable, role, term, leader, self } = after;
  if (!rest.asleep) return;
  const settled = commit === log.lastIndex && durable.lastIndex === log.lastIndex && durable.term === term;
  if (!settled) {
    broken(
      'sleepers are level',
      after,
      `it sleeps with commit ${commit} of ${log.lastIndex}, durable ${durable.lastIndex}`,
    );
  }
  if (rest.term !== term || rest.leader !== leader) {
    broken(
      'sleepers are level',
      after,
      `it sleeps in term ${rest.term} of node ${rest.leader}, and follows ${leader}`,
    );
  }
  if ((role === 'leader') !== (leader === self) || (role !== 'leader' && role !== 'follower')) {
    broken('sleepers are level', after, `it sleeps as ${role}`);
  }
  if (role === 'leader') checkAgreement(after, everywhere);
  for (const other of everywhere)
    if (other.self === leader || role === 'leader') compareSleepers(after, other);
}

function checkAgreement(leader: Raft, everywhere: readonly Raft[]): void {
  const { rest, peers, config, log } = leader;
  const left = peers.filter(({ peer }) => !rest.agreed.includes(peer) && !rest.without.includes(peer));
  if (left.length > 0 || isJoint(config) || leader.transfer !== undefined) {
    broken(
      'sleepers are level',
      leader,
      `it sleeps, but ${left.map(({ peer }) => peer).join(', ')} did not agree`,
    );
  }
  const awake = config.voters.filter((voter) => voter === leader.self || rest.agreed.includes(voter)).length;
  if (awake * 2 <= config.voters.length) {
    broken('sleepers are level', leader, `it sleeps with only ${awake} of ${config.voters.length} voters`);
  }
  for (const other of everywhere) {
    if (!rest.agreed.includes(other.self) || other.log.lastIndex < other.log.baseIndex) continue;
    const covered = other.log.baseIndex >= log.lastIndex || termAt(other.log, log.lastIndex) === log.lastTerm;
    if (!covered) {
      broken(
        'sleepers are level',
        leader,
        `it sleeps at index ${log.lastIndex}, but the log of node ${other.self} ends at ${other.log.lastIndex}`,
      );
    }
  }
}

/** A quiescent leader and a follower that has agreed to quiesce have the same log. */
function compareSleepers(one: Raft, other: Raft): void {
  if (one.self === other.self || !other.rest.asleep || one.term !== other.term) return;
  const [leader, follower] = one.role === 'leader' ? [one, other] : [other, one];
  if (leader.role !== 'leader' || !leader.rest.agreed.includes(follower.self)) return;
  if (follower.rest.leader !== leader.self) return;
  const { log, commit } = follower;
  if (
    log.lastIndex !== leader.log.lastIndex ||
    log.lastTerm !== leader.log.lastTerm ||
    commit !== leader.commit
  ) {
    broken(
      'sleepers are level',
      follower,
      `it sleeps at ${commit} of ${log.lastIndex}, its leader ${leader.self} at ${leader.commit} of ${leader.log.lastIndex}`,
    );
  }
}

/** The heartbeats and answers that a node has received for its quiescent groups since its start. Times are by its own clock. */
export interface QuiescenceHistory {
  readonly beatsMs: Map<number, number>;
  readonly answersMs: Map<number, number>;
  /** When each group became quiescent. A group that wakes and quiesces again in one turn gets a new time. */
  readonly since: Map<number, { readonly rest: Rest; readonly atMs: number }>;
  /** The node's `links` after its last turn. A link has the counts of the quiescent groups that the node shares with one peer. */
  links: readonly Link[] | undefined;
}

export function createQuiescenceHistory(): QuiescenceHistory {
  return { beatsMs: new Map(), answersMs: new Map(), since: new Map(), links: undefined };
}

/**
 * Records the heartbeats of a turn. Then checks that no group stays quiescent while a peer has been silent for an election
 * timeout, and that the node counts its quiescent groups correctly.
 */
export function checkQuiescenceHistory(
  quiescenceHistory: QuiescenceHistory,
  node: NodeId,
  state: NodeState,
  turn: Turn<NodeEvent>,
  electionTimeoutMs: number,
  reach: (feature: string) => void,
): void {
  const nowMs = turn.now.monotonic;
  for (const event of turn.events) {
    if (event.type !== 'MessageReceived') continue;
    const { from, message } = event;
    if (message.type === 'Heartbeats' && message.beat !== undefined) {
      quiescenceHistory.beatsMs.set(from, nowMs);
      if (message.beat.listed) reach('sleeping groups named one by one');
    }
    if (message.type === 'HeartbeatAnswers' && message.agrees !== undefined)
      quiescenceHistory.answersMs.set(from, nowMs);
  }
  const timerFired = turn.events.some(({ type }) => type === 'TimerFired');
  let haveChanged = false as boolean;
  radixForEach(state.groups, ({ raft }, group) => {
    if (!raft.rest.asleep) {
      if (quiescenceHistory.since.size > 0 && quiescenceHistory.since.delete(group)) haveChanged = true;
      return;
    }
    const known = quiescenceHistory.since.get(group);
    if (known?.rest !== raft.rest) {
      quiescenceHistory.since.set(group, { rest: raft.rest, atMs: nowMs });
      haveChanged = true;
      return;
    }
    if (!timerFired) return;
    const heard = raft.role === 'leader' ? quiescenceHistory.answersMs : quiescenceHistory.beatsMs;
    for (const peer of raft.role === 'leader' ? raft.rest.agreed : [raft.leader]) {
      const silentMs = silenceCountsUntil(pauseOf(state), nowMs) - Math.max(known.atMs, heard.get(peer) ?? 0);
      if (silentMs <= electionTimeoutMs) continue;
      broken('nobody oversleeps', raft, `it sleeps although node ${peer} has been silent for ${silentMs} ms`);
    }
  });
  // The counts of quiescent groups were checked before. Check them again only if they or the groups have changed.
  if (state.links.length > 0 && (haveChanged || state.links !== quiescenceHistory.links))
    checkCounted(node, state);
  quiescenceHistory.links = state.links;
}

/** The tallies by which two nodes compare their quiescent groups count exactly the groups that are quiescent. */
function checkCounted(node: NodeId, state: NodeState): void {
  const covers = new Map<number, number>();
  const under = new Map<number, number>();
  const lacking = new Map<number, number>();
  const count = (counts: Map<number, number>, peer: number): void =>
    void counts.set(peer, (counts.get(peer) ?? 0) + 1);
  radixForEach(state.groups, ({ raft: { rest } }) => {
    if (!rest.asleep) return;
    if (rest.leader !== node) return count(under, rest.leader);
    for (const peer of rest.agreed) count(covers, peer);
    for (const peer of rest.without) count(lacking, peer);
  });
  const wrong = (link: Link): boolean =>
    link.covers.count !== (covers.get(link.peer) ?? 0) ||
    link.under.count !== (under.get(link.peer) ?? 0) ||
    link.lacking !== (lacking.get(link.peer) ?? 0);
  for (const link of state.links) {
    if (!wrong(link)) continue;
    throw new PropertyBroken(
      'sleepers are counted',
      `node ${node}: with node ${link.peer} it counts ${link.covers.count} covered, ${link.lacking} lacking, ` +
        `${link.under.count} under it; there are ${covers.get(link.peer) ?? 0}, ${lacking.get(link.peer) ?? 0}, ${under.get(link.peer) ?? 0}`,
    );
  }
}

/** Records a coverage point if a quiescent group woke up because a peer was lost, and not for a message, a proposal or a read. */
export function noteWaking(
  before: Raft,
  after: Raft,
  turn: Turn<NodeEvent>,
  reach: (feature: string) => void,
): void {
  if (!before.rest.asleep || after.rest.asleep || after.busyAt === before.busyAt) {
    if (before.rest.asleep && !after.rest.asleep && before.role === 'follower' && after.role === 'follower') {
      if (!isNamed(turn, after.group)) reach("sleeping groups woken because their leader's node was lost");
    }
    return;
  }
  if (before.role !== 'leader' || isNamed(turn, after.group) || before.log !== after.log) return;
  if (before.readRounds === after.readRounds) reach('sleeping groups woken because a follower was lost');
}

function isNamed(turn: Turn<NodeEvent>, group: number): boolean {
  return turn.events.some(
    (event) =>
      event.type === 'MessageReceived' &&
      groupMessagesOf(event.message).some((named) => named.group === group),
  );
}
