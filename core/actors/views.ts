/** Queries on the published state of other actors: groups and their leaders, the roster, and when a node was heard. */

import { radixForEach, radixGet } from '../collections/radix-array.js';
import { present } from '../machine/assert.js';
import { logIndex, NO_NODE, type GroupId, type LogIndex, type NodeId } from '../machine/units.js';
import { foundingRoster, memberOf, META_GROUP, type Roster } from '../placement/roster.js';
import { isInGroup, servesWhileLeaving } from '../placement/leaving.js';
import type { RaftState } from '../raft/state.js';
import { hasVote, isMember } from '../raft/configuration.js';
import { isStateUnusable } from './damage.js';
import { send, type GroupView, type HostingView, type Route, type StoredView, type Turn } from './turn.js';
import { mapIn, type PartitionMap } from '../placement/partition-map.js';

/** This turn's working copy of a group; undefined if the turn has not touched the group. */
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
  return isHosted(turn, group)
    ? groupView(turn, group).raft.leader
    : (confirmedRoute(turn, group)?.leader ?? NO_NODE);
}

/** Whether this node leads the group. */
export function leads(turn: Turn, group: GroupId): boolean {
  return hasGroup(turn, group) && groupView(turn, group).raft.role === 'leader';
}

/** The newest roster that this node knows to be committed, or else the roster of the founding members. */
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

/** Whether this node takes the requests of clients. A node that leaves the cluster does so for as long as it votes. */
export function servesClients(turn: Turn): boolean {
  return isMemberHere(turn) || (!turn.isMuted && servesWhileLeaving(turn.published.consensus.groups));
}

/** Whether that node may have sessions: it is a member, or it leaves, or it has left and was heard just now. */
export function mayServe(turn: Turn, node: NodeId): boolean {
  if (memberOf(rosterOf(turn), node) !== undefined) return true;
  if (turn.options.meta && isMember(groupView(turn, META_GROUP).raft.config, node)) return true;
  const since = turn.now.monotonic - 2 * turn.options.electionTimeoutMs;
  return turn.published.heard.some((heard) => heard.node === node && heard.at > since);
}

/** When a member of a group was last heard. While the group is quiescent, the link between the nodes counts instead. */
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

/** Whether this node leads the meta partition and has applied all that earlier leaders may have committed. */
export function leadsMeta(turn: Turn): boolean {
  const { raft, partition } = groupView(turn, META_GROUP);
  return raft.role === 'leader' && partition.applied >= raft.termStart;
}

/** The partition map as far as this node has applied the meta partition. */
export function mapOf(turn: Turn): PartitionMap {
  const { partitions, meta } = turn.options;
  return mapIn(partitions, meta ? groupView(turn, META_GROUP).partition : undefined);
}

/** Whether this node has the group at all. The replica may be empty, or about to be purged. */
export function hasGroup({ published }: Turn, group: GroupId): boolean {
  return radixGet(published.consensus.groups, group) !== undefined;
}

/** Whether a worker thread has the group, so that this one has only its summary. */
export function isAway({ published }: Turn, group: GroupId): boolean {
  return radixGet(published.consensus.groups, group)?.away !== undefined;
}

/** Whether this node has a replica of the group that can be read, and that knows the leader. */
export function isHosted(turn: Turn, group: GroupId): boolean {
  const { consensus, hosting } = turn.published;
  const stored = radixGet(consensus.groups, group);
  if (stored === undefined || hasLostKeys(stored) || isLeaving(turn, stored)) return false;
  if (hosting.state === undefined) return true;
  return isServing(hosting.state, openView(consensus, group) ?? stored);
}

/**
 * Whether this node has left the roster and lost its vote in a data partition. Its replica may then be cut off at any time. By a route
 * it still finds the leader, and can finish its requests and sessions.
 */
function isLeaving({ published, options }: Turn, { raft }: StoredView): boolean {
  const { reluctant, roster } = published.membership.state;
  if (!reluctant || roster === undefined || raft.group === META_GROUP || raft.role === 'leader') return false;
  // A node that has just joined applies the earlier rosters too.
  if (roster.version <= (published.identity.state?.since ?? 0)) return false;
  return (
    memberOf(roster, options.node) === undefined && !(isInGroup(raft) && hasVote(raft.config, raft.self))
  );
}

/** Whether this node's replica may serve. If the map names the replicas of the partition, only the leader and the wanted voters do. */
export function isServing(
  hosting: Pick<HostingView, 'placed'> | undefined,
  view: Pick<GroupView, 'raft' | 'comparison'>,
): boolean {
  if (hasLostKeys(view)) return false;
  const { raft } = view;
  const isWanted = hosting === undefined ? undefined : radixGet(hosting.placed, raft.group);
  return isWanted === undefined || raft.role === 'leader' || (isWanted && hasVote(raft.config, raft.self));
}

/**
 * Whether the state of a data partition's replica is lost or differs, so that requests must go to other replicas. The meta
 * partition is exempt, because there are no routes to it.
 */
function hasLostKeys(view: Pick<GroupView, 'raft' | 'comparison'>): boolean {
  return view.raft.group !== META_GROUP && isStateUnusable(view);
}

function routeOf({ published }: Turn, group: GroupId): Route | undefined {
  const { state } = published.routing;
  return state === undefined ? undefined : radixGet(state.routes, group);
}

/** The number of heartbeat intervals for which a route stays valid after its leader has answered. */
const ROUTE_LIFE = 4;

function confirmedRoute(turn: Turn, group: GroupId): Route | undefined {
  const route = routeOf(turn, group);
  const since = turn.now.monotonic - ROUTE_LIFE * turn.options.heartbeatIntervalMs;
  return (route?.confirmedAt ?? since) > since ? route : undefined;
}

/** Starts or refreshes the route to a group that is not hosted here. Call it for each message to that group. */
export function useRoute(turn: Turn, group: GroupId): void {
  const usedAt = routeOf(turn, group)?.usedAt;
  if (usedAt !== undefined && turn.now.monotonic - usedAt < turn.options.heartbeatIntervalMs) return;
  send(turn, { to: 'routing', type: 'RouteNeeded', group });
}

/** A node that can answer stale reads of a group that is not hosted here; 0 when none is known. */
export function replicaOf(turn: Turn, group: GroupId): NodeId {
  const leader = leaderOf(turn, group);
  return leader === NO_NODE ? (routeOf(turn, group)?.replica ?? NO_NODE) : leader;
}

/**
 * A log index that the group had applied before now, for `Command.basis`. An old index is safe, but the request may be refused as
 * too old. The index is recent whenever `leaderOf` knows a leader.
 */
export function basisOf(turn: Turn, group: GroupId): LogIndex {
  if (isHosted(turn, group)) return groupBefore(turn, group).partition.applied;
  return routeOf(turn, group)?.applied ?? logIndex(0);
}

export function hasRecentIndex(turn: Turn, group: GroupId): boolean {
  return isHosted(turn, group) || confirmedRoute(turn, group) !== undefined;
}
