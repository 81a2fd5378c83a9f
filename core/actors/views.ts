/** Reading what other actors publish: groups and their leaders, the roster, and when a node was heard. */

import { radixForEach, radixGet } from '../collections/radix-array.js';
import { present } from '../machine/assert.js';
import { logIndex, NO_NODE, type GroupId, type LogIndex, type NodeId } from '../machine/units.js';
import { foundingRoster, memberOf, META_GROUP, rosterVoters, type Roster } from '../messages/roster.js';
import type { RaftState } from '../raft/state.js';
import type { GroupView, StoredView, Turn } from './turn.js';
import { mapIn, type PartitionMap } from '../placement/partition-map.js';

/** The group as it is now, if this turn has opened it. */
export function openView<View extends GroupView>(
  {
    open,
    openById,
  }: { readonly open: readonly View[]; readonly openById: ReadonlyMap<GroupId, View> | undefined },
  id: GroupId,
): View | undefined {
  if (openById !== undefined) return openById.get(id);
  for (const opened of open) if (opened.raft.group === id) return opened;
  return undefined;
}

/** The group as it is now. */
export function groupView(turn: Turn, id: GroupId): GroupView {
  return openView(turn.published.consensus, id) ?? groupBefore(turn, id);
}

/** The group as it was when the turn began. */
export function groupBefore({ published }: Turn, id: GroupId): StoredView {
  const known = radixGet(published.consensus.groups, id);
  return present(known, () => `this node has no group ${id}`);
}

/** Visits all groups of this node as they are now. */
export function forEachGroup(turn: Turn, visit: (group: GroupView, id: GroupId) => void): void {
  const { consensus } = turn.published;
  radixForEach(consensus.groups, (stored, id) =>
    visit(openView(consensus, id as GroupId) ?? stored, id as GroupId),
  );
}

/** The leader of a group as this node knows it now; 0 when it knows none. */
export function leaderOf(turn: Turn, group: GroupId): NodeId {
  return isHosted(turn, group) ? groupView(turn, group).raft.leader : NO_NODE;
}

/** Whether this node leads the group. */
export function leads(turn: Turn, group: GroupId): boolean {
  return groupView(turn, group).raft.role === 'leader';
}

/** The roster that counts for this node. */
export function rosterOf({ published, options }: Turn): Roster {
  return published.membership.state.roster ?? foundingRoster(options);
}

/** Whether this node belongs to the cluster, as far as it knows. */
export function isMemberHere({ options, published, isMuted }: Turn): boolean {
  if (isMuted) return false;
  const { roster } = published.membership.state;
  if (roster === undefined) return options.voters.includes(options.node);
  return memberOf(roster, options.node) !== undefined;
}

/** When a member of a group was last heard. While the group is quiescent, its nodes hear of each other for it. */
export function memberHeardAt(
  { published }: Turn,
  { rest }: Pick<RaftState<unknown>, 'rest'>,
  peer: NodeId,
  heardAt: number,
): number {
  if (!rest.asleep || !rest.agreed.includes(peer)) return heardAt;
  const link = published.consensus.links.find((known) => known.peer === peer);
  return Math.max(heardAt, link?.answeredAt ?? 0);
}

/** Whether this node leads group 0 and has applied all that earlier leaders may have committed. */
export function leadsMeta(turn: Turn): boolean {
  const { raft, partition } = groupView(turn, META_GROUP);
  return raft.role === 'leader' && partition.applied >= raft.termStart;
}

/** The partition map as far as this node has applied group 0. */
export function mapOf(turn: Turn): PartitionMap {
  const { partitions, meta } = turn.options;
  return mapIn(partitions, meta ? groupView(turn, META_GROUP).partition : undefined);
}

/** Whether this node has a replica of the group. */
export function isHosted({ published }: Turn, group: GroupId): boolean {
  return radixGet(published.consensus.groups, group) !== undefined;
}

/** An index that the group had applied before now, for `Command.basis`. */
export function basisOf(turn: Turn, group: GroupId): LogIndex {
  return isHosted(turn, group) ? groupBefore(turn, group).partition.applied : logIndex(0);
}

/** The members of a partition that a split creates; see `PartitionRecord`. */
export function replicasForNew(turn: Turn): {
  readonly founders: readonly NodeId[];
  readonly replicas: readonly NodeId[];
} {
  return { founders: rosterVoters(rosterOf(turn)), replicas: [] };
}
