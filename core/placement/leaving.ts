/**
 * Members that the roster no longer has, but that still vote. A replaced node is one until its successor has caught up in every
 * partition, which may take long. It serves and is listed for that time. So the groups in which it has lost its vote keep it as a
 * learner, until it votes nowhere (`membership/maintenance.ts`).
 */

import { radixForEach, radixGet, type RadixArray } from '../collections/radix-array.js';
import { NO_NODE, type NodeId } from '../machine/units.js';
import { hasVote, isMember, membersOf, votersOf, type Configuration } from '../raft/configuration.js';
import { newestOf, type RaftState } from '../raft/state.js';
import { nodeOfMember } from './member-id.js';
import { memberOfNode, META_GROUP, type Member, type Roster } from './roster.js';

type Groups = RadixArray<{ readonly raft: RaftState<unknown> }>;

/** Whether the group still has this node, as far as it knows. Otherwise its configuration here is out of date. */
export function isInGroup({ config, configs, self, leftOutAt }: RaftState<unknown>): boolean {
  return isMember(config, self) && leftOutAt <= newestOf(configs).index;
}

/** The members that vote in a group of this node, although the roster does not have their nodes. */
export function leavingVoters(groups: Groups, roster: Roster): readonly NodeId[] {
  const voters = new Set<NodeId>();
  radixForEach(groups, ({ raft }) => {
    if (isInGroup(raft)) for (const voter of votersOf(raft.config)) voters.add(voter);
  });
  return [...voters].filter((voter) => memberOfNode(roster, nodeOfMember(voter)) === undefined);
}

export function votesAnywhere(groups: Groups): boolean {
  let votes = false;
  radixForEach(groups, ({ raft }) => (votes ||= isInGroup(raft) && hasVote(raft.config, raft.self)));
  return votes;
}

/** Whether a node that the roster no longer has still serves clients. It needs the meta partition for that, which has the map. */
export function servesWhileLeaving(groups: Groups): boolean {
  const meta = radixGet(groups, META_GROUP)?.raft;
  if (meta === undefined || !isInGroup(meta)) return false;
  return hasVote(meta.config, meta.self) || (meta.leader !== NO_NODE && votesAnywhere(groups));
}

/** A leaving member in the form of the roster. It is the last choice as a leader. */
export function leavingMember(node: NodeId, role: Member['role']): Member {
  return { node, address: '', role, priority: -1, since: 0 };
}

/** The members that a group should have now: those of `roster`, and as learners the leaving ones that it still has. */
export function withLeavingLearners(
  roster: Roster,
  config: Configuration,
  leaving: readonly NodeId[],
): Roster {
  const kept = membersOf(config).filter(
    (node) => leaving.includes(node) && memberOfNode(roster, nodeOfMember(node)) === undefined,
  );
  if (kept.length === 0) return roster;
  const members = [...roster.members, ...kept.map((node) => leavingMember(node, 'learner'))];
  return { ...roster, members: members.sort((a, b) => a.node - b.node) };
}
