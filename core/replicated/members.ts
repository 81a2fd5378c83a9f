/** The leader brings Raft's configuration into line with the roster. A new folder is a learner until it has caught up. */

import { unwantedLeaders } from '../health/verdict.js';
import type { NodeId } from '../machine/units.js';
import {
  hasVote,
  isJoint,
  isMember,
  membersOf,
  votersOf,
  type Configuration,
} from '../raft/configuration.js';
import { hasHeardFrom, placeOf } from '../raft/progress.js';
import { isLevel, reconfigure } from '../raft/reconfigure.js';
import { newestOf } from '../raft/state.js';
import { transferLeadership } from '../raft/transfer.js';
import type { Answer } from './protocol.js';
import type { Replica } from './replica.js';
import { nodeOf } from './roster.js';
import { post, type Work } from './state.js';

/** The member id of the folder that a node has now, as far as it is known. */
function memberAt({ state, group: { raft } }: Work, node: number): NodeId | undefined {
  if (node === nodeOf(raft.self)) return raft.self;
  const heard = state.heard[node];
  if (heard !== undefined && (heard.cluster === 0 || heard.cluster === state.cluster)) return heard.from;
  return membersOf(raft.config).find((member) => nodeOf(member) === node);
}

export function followRoster(work: Work, { roster }: Replica): void {
  const { group } = work;
  const { config } = group.raft;
  const members: NodeId[] = [];
  const ready: NodeId[] = [];
  const awaited: number[] = [];
  for (const { node, role } of roster) {
    if (role === 'leaving') continue;
    const member = memberAt(work, node);
    if (member === undefined) post(work, node, { type: 'Identify' });
    else members.push(member);
    if (role !== 'voter') continue;
    if (member !== undefined && (hasVote(config, member) || isLevel(group, member))) ready.push(member);
    else awaited.push(node);
  }
  // Old voters stay until all new ones can vote, so that the cluster tolerates as many failures as before.
  const kept =
    awaited.length === 0 ? [] : config.voters.filter((voter) => !ready.map(nodeOf).includes(nodeOf(voter)));
  const voters = [...ready, ...kept];
  // Raft refuses a change that is unsafe now. The next heartbeat tries again.
  if (haveAnswered(work, voters)) reconfigure(group, { voters, learners: members });
}

/**
 * Whether a majority of these voters has taken entries in this term. Raft counts every member as alive when a term begins. So a new
 * leader could leave the majority to a dead node, and the cluster would stop.
 */
function haveAnswered(work: Work, voters: readonly NodeId[]): boolean {
  const { self, peers } = work.group.raft;
  const answered = voters.filter((voter) => voter === self || (peers[placeOf(peers, voter)]?.match ?? 0) > 0);
  return 2 * answered.length > voters.length;
}

/** A node that leaves is listed for as long as it votes. */
export function listedMembers(roster: Replica['roster'], config: Configuration): Replica['roster'] {
  const voters = votersOf(config).map(nodeOf);
  return roster.filter(({ node, role }) => role !== 'leaving' || voters.includes(node as NodeId));
}

export function describeMembers(work: Work, { roster, rosterVersion }: Replica): Answer {
  const { group, state, now } = work;
  const { config, configs, commit, peers, log, self } = group.raft;
  const members = listedMembers(roster, config).map((listed) => {
    const member = memberAt(work, listed.node) ?? nodeOf(listed.node);
    const match = member === self ? log.lastIndex : peers[placeOf(peers, member)]?.match;
    const heardAt = member === self ? now.monotonic : state.heard[listed.node]?.at;
    const isAlive = heardAt !== undefined && isMember(config, member) && hasHeardFrom(group, member);
    return {
      ...listed,
      votes: hasVote(config, member),
      isAlive,
      heardMsAgo: heardAt === undefined ? null : now.monotonic - heardAt,
      // A new leader does not know how many entries a silent member has.
      lag: match === undefined || (match === 0 && !isAlive) ? null : log.lastIndex - match,
    };
  });
  const isSettled =
    !isJoint(config) &&
    newestOf(configs).index <= commit &&
    config.voters.length === members.filter(({ votes }) => votes).length &&
    members.every(({ role, votes }) => votes === (role === 'voter'));
  return { type: 'Members', members, leader: work.node, rosterVersion, isSettled };
}

/** Begins to transfer the leadership. Returns false if this node does not lead, or no other can. */
export function handOver({ group, state }: Work): boolean {
  const avoided = unwantedLeaders(state.health);
  return group.raft.peers
    .toSorted(
      (a, b) => Number(avoided.includes(a.peer)) - Number(avoided.includes(b.peer)) || b.match - a.match,
    )
    .some(({ peer }) => transferLeadership(group, peer).type === 'Started');
}

/** Begins to transfer the leadership to this node, if it can lead. */
export function handOverTo(work: Work, node: number): void {
  const member = memberAt(work, node);
  if (member !== undefined) transferLeadership(work.group, member);
}
