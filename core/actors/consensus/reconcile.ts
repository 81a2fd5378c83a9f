/**
 * How a group follows the roster: its leader changes the members, and then the leadership, towards the roster.
 *
 * A new member is a learner first and votes once it has caught up, so that it never costs a group its quorum. A leaving member
 * stays until every new one has caught up, and then the change is one step (a joint configuration, when more than one vote
 * changes). So a replacement never makes the group smaller in between. A leader that leaves hands over first.
 *
 * The leader of each group reconciles it. If it fails in the middle, the next leader sees the same roster and the same
 * configuration, and continues. No progress needs to be stored.
 */

import type { Relief } from '../../health/verdict.js';
import type { NodeId } from '../../machine/units.js';
import { nodeOfMember } from '../../placement/member-id.js';
import type { Roster } from '../../placement/roster.js';
import type { ToConsensus } from '../../messages/to-consensus.js';
import { isAsWanted, membersWanted, sameNodes } from '../../placement/members.js';
import { bestLeader } from '../../placement/leaders.js';
import { hasVote, isJoint, membersOf, type Configuration } from '../../raft/configuration.js';
import { hasHeardFrom, placeOf } from '../../raft/progress.js';
import { reconfigure, type Members } from '../../raft/reconfigure.js';
import { newestOf } from '../../raft/state.js';
import { transferLeadership } from '../../raft/transfer.js';
import type { RaftTurn } from '../../raft/turn.js';
import { send, type Turn } from '../turn.js';
import type { OpenGroup } from './state.js';
import { mapVersion } from '../../placement/partition-map.js';
import { mapOf } from '../views.js';

export function reconcile(turn: Turn, { raftTurn, raft }: OpenGroup, roster: Roster): void {
  const isSettled = reconcileGroup(raftTurn, roster, mayPurge(turn)) === 'settled';
  send(turn, { to: 'membership', type: 'Reconciled', group: raft.group, roster, isSettled });
}

/** Hands over the leadership of a group to any node that is fit for it. */
export function handOver(
  turn: Turn,
  { raftTurn }: OpenGroup,
  { roster, leaving, avoided }: Extract<ToConsensus, { readonly type: 'HandOver' }>,
): void {
  const target = healthiestTarget(raftTurn, roster, avoided, (node) => !leaving.includes(node));
  if (target !== undefined) transferLeadership(raftTurn, target);
  // No node can take over yet. The intended leader may still lack a vote, and only this leader can give it one, so continue to
  // change the members.
  else if (turn.options.meta) reconcileGroup(raftTurn, roster, mayPurge(turn));
}

export function relieve({ raftTurn }: OpenGroup, roster: Roster, { targets, extraMs }: Relief): void {
  const target = bestTarget(raftTurn, roster, (node) => targets.includes(node));
  if (target !== undefined) transferLeadership(raftTurn, target, extraMs);
}

function healthiestTarget<Image>(
  turn: RaftTurn<Image>,
  roster: Roster,
  avoided: readonly NodeId[],
  isFit: (node: NodeId) => boolean = () => true,
): NodeId | undefined {
  return (
    bestTarget(turn, roster, (node) => isFit(node) && !avoided.includes(node)) ??
    bestTarget(turn, roster, isFit)
  );
}

function mayPurge(turn: Turn): boolean {
  return turn.shared?.hasMap ?? mapVersion(mapOf(turn)) > 0;
}

/** Hands over the leadership of a group, if another node should lead it. */
export function moveLeader(
  turn: Turn,
  { raftTurn, raft }: OpenGroup,
  roster: Roster,
  leaving: readonly NodeId[],
): void {
  const better = betterLeader(raftTurn, roster, (node) => !leaving.includes(node));
  const isStarted = better !== undefined && transferLeadership(raftTurn, better).type === 'Started';
  send(turn, { to: 'membership', type: 'LeaderMoved', group: raft.group, isStarted });
}

/** Hands over the leadership of a group as an operator asks. */
export function transfer(
  turn: Turn,
  { raftTurn }: OpenGroup,
  { target: named, roster, avoided, task }: Extract<ToConsensus, { readonly type: 'Transfer' }>,
): void {
  const target = named ?? healthiestTarget(raftTurn, roster, avoided);
  const start = target === undefined ? undefined : transferLeadership(raftTurn, target);
  send(turn, { to: 'membership', type: 'TransferStarted', task, target, start });
}

/**
 * The next configuration on the way to the wanted one. Undefined if there is none now: the goal is reached, the configuration is
 * joint, or new members are still catching up.
 */
export function nextMembers(
  config: Configuration,
  wanted: Members,
  isLevel: (node: NodeId) => boolean,
): Members | undefined {
  if (isJoint(config)) return undefined;
  const stays = (node: NodeId): boolean => wanted.voters.includes(node) || wanted.learners.includes(node);
  const present = membersOf(config);
  const strangers = [...wanted.voters, ...wanted.learners].filter((node) => !present.includes(node));
  const newcomers = wanted.voters.filter((node) => !hasVote(config, node));
  const level = newcomers.filter((node) => present.includes(node) && isLevel(node));
  const next: Members =
    level.length === newcomers.length
      ? { voters: wanted.voters, learners: wanted.learners }
      : {
          // A voter on the same node as a newcomer has lost its storage, and will never vote again.
          voters: inOrder([...config.voters.filter((node) => !hasSuccessor(node, level)), ...level]),
          learners: inOrder([
            ...config.learners.filter((node) => stays(node) && !level.includes(node)),
            ...strangers,
          ]),
        };
  const isReached = sameNodes(next.voters, config.voters) && sameNodes(next.learners, config.learners);
  return isReached ? undefined : next;
}

/** Transfers the leadership to that node, unless it is silent or behind: writes wait during a transfer. */
export function yieldTo({ raftTurn }: OpenGroup, target: NodeId): void {
  if (isLevel(raftTurn, target)) transferLeadership(raftTurn, target);
}

function hasSuccessor(member: NodeId, newcomers: readonly NodeId[]): boolean {
  return newcomers.some((one) => one !== member && nodeOfMember(one) === nodeOfMember(member));
}

function inOrder(nodes: readonly NodeId[]): readonly NodeId[] {
  return [...nodes].sort((a, b) => a - b);
}

/** The result of one step of the reconciliation. */
export type Looked =
  /** The members are as they should be. */
  | 'settled'
  /** A change of members has begun, or must wait for a condition. */
  | 'under way';

/**
 * Takes the next possible step that brings the members of a group that this node leads closer to the roster.
 *
 * @param isPurging true if nodes delete (purge) the replicas that were removed from their groups. A learner then gets a vote only
 * when it has the entry that added it. Until then the confirmation of an earlier removal could still make the learner delete its
 * replica, and the group would wait for it for ever.
 */
export function reconcileGroup<Image>(turn: RaftTurn<Image>, roster: Roster, isPurging = false): Looked {
  const { raft } = turn;
  const wanted = membersWanted(roster);
  const { index, config } = newestOf(raft.configs);
  if (index > raft.commit || raft.transfer !== undefined) return 'under way';
  if (isAsWanted(config, wanted)) return 'settled';
  const isAdded = (node: NodeId): boolean =>
    !isPurging || (raft.peers[placeOf(raft.peers, node)]?.match ?? 0) >= index;
  const next = nextMembers(config, wanted, (node) => isLevel(turn, node) && isAdded(node));
  if (next === undefined) return 'under way';
  // A new leader assumes at first that every peer is alive. So require that a majority of the new voters has really answered: the
  // change must not remove a live voter and keep a dead voter.
  const isUp = (node: NodeId): boolean => isLevel(turn, node);
  if (isPurging && 2 * next.voters.filter(isUp).length <= next.voters.length) return 'under way';
  if (!next.voters.includes(raft.self) && hasVote(config, raft.self)) {
    // A leaving leader would lead without being counted, and then leave the group leaderless. A member that stays is a better
    // leader.
    const target = bestTarget(turn, roster, (node) => next.voters.includes(node));
    if (target !== undefined) {
      transferLeadership(turn, target);
      return 'under way';
    }
  }
  reconfigure(turn, next);
  return 'under way';
}

/** The best transfer target: the first by the roster that votes, has caught up, and answers. */
export function bestTarget<Image>(
  turn: RaftTurn<Image>,
  roster: Roster,
  isFit: (node: NodeId) => boolean = () => true,
): NodeId | undefined {
  const { raft } = turn;
  const canLead = (node: NodeId): boolean =>
    node !== raft.self && hasVote(raft.config, node) && isFit(node) && isLevel(turn, node);
  return bestLeader(roster, raft.group, canLead);
}

/** Whether a member answers, and has all but the newest entries. */
export function isLevel<Image>(turn: RaftTurn<Image>, node: NodeId): boolean {
  const { raft, context } = turn;
  if (node === raft.self) return true;
  const progress = raft.peers[placeOf(raft.peers, node)];
  if (progress === undefined) return false;
  // A follower that has the whole log counts even in probe mode, because in an idle group it may stay in that mode.
  if (progress.mode !== 'replicate' && progress.match < raft.log.lastIndex) return false;
  if (!hasHeardFrom(turn, node)) return false;
  return raft.log.lastIndex - progress.match <= context.options.maxPromotionLag;
}

/** The node that should lead the group in place of this one; undefined when this one should. */
export function betterLeader<Image>(
  turn: RaftTurn<Image>,
  roster: Roster,
  isFit: (node: NodeId) => boolean = () => true,
): NodeId | undefined {
  const { raft } = turn;
  const best = bestLeader(
    roster,
    raft.group,
    (node) => node === raft.self || (hasVote(raft.config, node) && isFit(node) && isLevel(turn, node)),
  );
  return best === raft.self ? undefined : best;
}
