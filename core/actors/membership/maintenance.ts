/**
 * Background maintenance of the membership: a node learns newer rosters, moves the groups that it leads towards the roster,
 * distributes leadership, and hands all of it over before it stops.
 *
 * Only groups that differ from the roster are on the work list, and the alarm is set only while there is one. So a cluster
 * without changes pays nothing, however many groups it has.
 */

import { withFields } from '../../collections/with-fields.js';
import {
  radixDelete,
  radixForEach,
  radixGet,
  radixSet,
  type RadixArray,
} from '../../collections/radix-array.js';
import { groupId, monotonicMs, NO_NODE, type GroupId, type NodeId } from '../../machine/units.js';
import type { RosterAsk, RosterNews } from '../../messages/node-message.js';
import { META_GROUP, type Roster } from '../../placement/roster.js';
import { isMisplaced, isOutranked } from '../../placement/leaders.js';
import { leavingVoters, withLeavingLearners } from '../../placement/leaving.js';
import { membersOf } from '../../raft/configuration.js';
import { sendAtOnce } from '../outbox.js';
import { send, type Turn } from '../turn.js';
import { groupView, isMemberHere, leaderOf, leads, mapOf, rosterOf } from '../views.js';
import { tasksDue } from './admin.js';
import { maintainAt, takeRoster } from './groups-to-reconcile.js';
import { unwantedLeaders } from '../../health/verdict.js';
import { relieve } from './node-health.js';
import { rosterIn } from './roster-in-log.js';
import { isDraining, type GroupWork, type MembershipActor } from './state.js';
import { mapVersion } from '../../placement/partition-map.js';
import { isPlaced, membersOfGroup, rosterOfGroup } from '../group-rosters.js';
import { hasEphemeral } from '../group-contents.js';

// Learning and spreading the roster.

/** The meta partition may have applied a new roster. Its leader notifies all affected nodes, including the ones that leave. */
export function metaApplied(turn: Turn, own: MembershipActor): void {
  const { partition, raft } = groupView(turn, META_GROUP);
  const roster = rosterIn(partition);
  if (roster === undefined || roster.version <= (own.state.roster?.version ?? 0)) return;
  const before = rosterOf(turn);
  rosterLearnt(turn, own, roster);
  if (raft.role !== 'leader') return;
  const everybody = new Set([...before.members, ...roster.members].map(({ node }) => node));
  for (const node of everybody) {
    if (node !== turn.options.node) sendAtOnce(turn, node, { type: 'RosterNews', roster });
  }
}

export function rosterNews(turn: Turn, own: MembershipActor, { roster }: RosterNews): void {
  if (!turn.options.meta || roster.version <= (own.state.roster?.version ?? 0)) return;
  rosterLearnt(turn, own, roster);
}

function rosterLearnt(turn: Turn, own: MembershipActor, roster: Roster): void {
  takeRoster(turn, own, roster);
  send(turn, { to: 'identity', type: 'RosterChanged' });
}

export function rosterAsked(
  turn: Turn,
  own: MembershipActor,
  from: NodeId,
  { version, draining }: RosterAsk,
): void {
  if (draining) noteLeaving(turn, own, from);
  const { roster } = own.state;
  if (roster !== undefined && roster.version > version)
    sendAtOnce(turn, from, { type: 'RosterNews', roster });
}

/** Another node reports that it is draining. No leadership is handed to it for a while. */
function noteLeaving({ now, options }: Turn, own: MembershipActor, who: NodeId): void {
  const until = monotonicMs(now.monotonic + 4 * options.electionTimeoutMs);
  const others = own.state.leaving.filter((one) => one.node !== who && one.until > now.monotonic);
  own.state = { ...own.state, leaving: [...others, { node: who, until }] };
}

/**
 * A draining node announces that it drains, also without a meta partition. Otherwise the others would hand its groups back to it
 * for ever, and no leader would last long enough to finish abandoned transactions.
 */
function reportDraining(turn: Turn, own: MembershipActor): void {
  const { options, now } = turn;
  if (!isDraining(own.state)) return;
  // The node may run on for longer than the other nodes remember this announcement, so repeat it.
  maintainAt(own, monotonicMs(now.monotonic + options.electionTimeoutMs));
  const version = own.state.roster?.version ?? 0;
  for (const member of rosterOf(turn).members) {
    if (member.node === options.node) continue;
    sendAtOnce(turn, member.node, { type: 'RosterAsk', version, draining: true });
  }
}

/**
 * Asks the other nodes for a newer roster while this node knows no leader of the meta partition. It may have been removed without
 * having heard of it.
 */
function askForNews(turn: Turn, own: MembershipActor): void {
  const { options, now } = turn;
  if (!options.meta || leaderOf(turn, META_GROUP) !== NO_NODE) return;
  const { roster, book, work } = own.state;
  const draining = isDraining(own.state);
  // A node that the committed roster has removed stops asking, unless it still has groups to reconcile as a leader. Such a node
  // may have been added and removed again by rosters that it never saw committed. A restarted node without a committed roster
  // keeps asking too, because it may have been removed and still lead a group.
  if (roster !== undefined && !isMemberHere(turn) && !isBusy(work)) return;
  const members = [...(book?.members ?? []), ...rosterOf(turn).members].map((member) => member.node);
  const known = [...new Set(members)].toSorted((a, b) => a - b);
  const others = (known.length > 0 ? known : companions(turn)).filter((other) => other !== options.node);
  if (others.length === 0) return;
  const version = roster?.version ?? 0;
  for (const other of others) sendAtOnce(turn, other, { type: 'RosterAsk', version, draining });
  maintainAt(own, monotonicMs(now.monotonic + options.electionTimeoutMs));
}

function isBusy(work: RadixArray<GroupWork>): boolean {
  let busy = false;
  radixForEach(work, () => {
    busy = true;
  });
  return busy;
}

/**
 * All nodes that share a group with this node. It asks them for a roster if it knows none. That happens if it joined other groups
 * before it received any entry of the meta partition, and was then removed.
 */
function companions({ published }: Turn): readonly NodeId[] {
  const met = new Set<NodeId>();
  radixForEach(published.consensus.groups, ({ raft }) => {
    for (const other of membersOf(raft.config)) met.add(other);
  });
  return [...met].toSorted((a, b) => a - b);
}

// The work of the maintenance alarm.

/** The alarm for maintenance went off. */
export function maintain(turn: Turn, own: MembershipActor): void {
  own.state = withFields(own.state, { maintenanceAt: undefined });
  tasksDue(turn, own);
  send(turn, { to: 'holds', type: 'TimerDue' });
  reportDraining(turn, own);
  askForNews(turn, own);
  lookAtGroups(turn, own);
}

function lookAtGroups(turn: Turn, own: MembershipActor): void {
  const { options, now } = turn;
  const { work, placedAt } = own.state;
  const groups: GroupId[] = [];
  radixForEach(work, (_, group) => groups.push(groupId(group)));
  if (groups.length === 0) return;
  const mayPlace = options.placementIntervalMs > 0 && now.monotonic - placedAt >= options.placementIntervalMs;
  own.state = withFields(own.state, { movesLeft: mayPlace ? options.placementTransfers : 0 });
  const leaving = options.meta ? leavingVoters(turn.published.consensus.groups, rosterOf(turn)) : [];
  for (const group of groups) lookAtGroup(turn, own, group, leaving);
}

function lookAtGroup(turn: Turn, own: MembershipActor, group: GroupId, leaving: readonly NodeId[]): void {
  const { options, now } = turn;
  if (!leads(turn, group)) return forget(own, group);
  const { raft } = groupView(turn, group);
  const roster = rosterOfGroup(turn, group);
  const { book } = own.state;
  const soon = monotonicMs(now.monotonic + options.heartbeatIntervalMs);
  if (raft.transfer !== undefined) return maintainAt(own, soon);
  if (isDraining(own.state)) {
    maintainAt(own, soon);
    return handOver(turn, own, group, roster);
  }
  if (own.state.health?.isAvoided === true) {
    // The wait lets an operator's transfer to this node be confirmed.
    const dueAt = (radixGet(own.state.work, group)?.since ?? 0) + options.electionTimeoutMs;
    if (now.monotonic >= dueAt) relieve(turn, own, group);
    maintainAt(own, monotonicMs(now.monotonic + options.electionTimeoutMs));
  }
  if (!options.meta) return forgetIfWell(own, group);
  // Wait if the log had a newer roster at the start, committed or not. With the older roster a group might return to members that
  // are gone.
  if ((book?.version ?? 0) > roster.version) return maintainAt(own, soon);
  if (isAheadOfMap(turn, group)) return maintainAt(own, soon);
  // This node has left the cluster, so it gets no newer partition map and would never see the record that replaces it. It also
  // knows no leader of the groups that have removed it, so it could not finish transactions with them. Hand the group over.
  if (group !== META_GROUP && !isMemberHere(turn)) {
    maintainAt(own, soon);
    return handOver(turn, own, group, roster);
  }
  // A node finds a placed group by its route, and need not be a member for that.
  const wanted = isPlaced(turn, group) ? roster : withLeavingLearners(roster, raft.config, leaving);
  send(turn, { to: 'consensus', type: 'Reconcile', group, roster: wanted });
}

function handOver(turn: Turn, own: MembershipActor, group: GroupId, roster: Roster): void {
  const leaving = leavingNow(turn, own);
  send(turn, {
    to: 'consensus',
    type: 'HandOver',
    group,
    roster,
    leaving,
    avoided: unwantedLeaders(own.state.health),
  });
}

/**
 * Whether this node's replica was stored under a newer partition map than the node has now. That happens after a restart, until
 * the meta partition has applied its log again.
 */
function isAheadOfMap(turn: Turn, group: GroupId): boolean {
  const { state } = turn.published.hosting;
  return (
    state !== undefined && (radixGet(state.replicas, group)?.record.mapVersion ?? 0) > mapVersion(mapOf(turn))
  );
}

function leavingNow({ now }: Turn, { state }: MembershipActor): readonly NodeId[] {
  return state.leaving.filter(({ until }) => until > now.monotonic).map(({ node }) => node);
}

/**
 * Handles the result of `Reconcile`. Once a group has the members that the roster wants, moves its leadership to a better node if
 * that is due.
 */
export function reconciled(
  turn: Turn,
  own: MembershipActor,
  group: GroupId,
  asked: Roster,
  isSettled: boolean,
): void {
  const { options, now } = turn;
  const known = radixGet(own.state.work, group);
  if (known === undefined) return;
  const inMs = (ms: number): void => maintainAt(own, monotonicMs(now.monotonic + ms));
  if (!isSettled) return inMs(options.heartbeatIntervalMs);
  const roster = rosterOfGroup(turn, group);
  if (!hasSameMembers(asked, roster)) return inMs(options.heartbeatIntervalMs);
  const self = options.node;
  if (options.placementIntervalMs === 0 || !isMisplaced(roster, group, self)) return forgetIfWell(own, group);
  const settledAt = monotonicMs(known.since + options.placementSettleMs);
  if (now.monotonic < settledAt && known.isUrgent !== true) return maintainAt(own, settledAt);
  // An even distribution alone does not justify the loss of ephemeral keys or locks.
  const stored = radixGet(turn.published.consensus.groups, group);
  if (!isOutranked(membersOfGroup(turn, group), self) && stored !== undefined && hasEphemeral(stored)) {
    return inMs(Math.max(options.placementSettleMs, options.placementIntervalMs));
  }
  inMs(options.placementIntervalMs);
  const { movesLeft } = own.state;
  if (movesLeft === 0) return;
  own.state = withFields(own.state, { movesLeft: movesLeft - 1 });
  const leaving = [...leavingNow(turn, own), ...unwantedLeaders(own.state.health)];
  send(turn, { to: 'consensus', type: 'MoveLeader', group, roster, leaving });
}

function hasSameMembers({ members: a }: Roster, { members: b }: Roster): boolean {
  return a.length === b.length && a.every(({ node, role }, i) => b[i]?.node === node && b[i].role === role);
}

export function leaderMoved({ now }: Turn, own: MembershipActor, group: GroupId, isStarted: boolean): void {
  const { state } = own;
  const since = now.monotonic;
  own.state = isStarted
    ? { ...state, placedAt: since, work: radixSet(state.work, group, { since }) }
    : withFields(state, { movesLeft: state.movesLeft + 1 });
}

/** A node that is avoided looks at its groups until it has handed them over. */
function forgetIfWell(own: MembershipActor, group: GroupId): void {
  if (own.state.health?.isAvoided !== true) forget(own, group);
}

function forget(own: MembershipActor, group: GroupId): void {
  own.state = withFields(own.state, { work: radixDelete(own.state.work, group) });
}
