/**
 * Judges a change of members: returns the new roster, or the reason for a refusal as text for the operator.
 *
 * A refusal rests on a survey, in which every member reports on the groups that it leads. It only helps the operator. Safety
 * rests on each group's leader and on Raft, which decide by their own state.
 */

import type { GroupId, NodeId } from '../../machine/units.js';
import { isAsWanted, membersWanted } from '../../placement/members.js';
import type {
  AdminRefusal,
  ChangeMembers,
  GroupReport,
  MemberReport,
  MembersReport,
} from '../../messages/admin.js';
import { nodeOfMember } from '../../placement/member-id.js';
import type { MemberSurvey } from './state.js';
import {
  DEFAULT_PRIORITY,
  listedNodes,
  memberOf,
  memberOfNode,
  nameNodes,
  problemWithRoster,
  rosterOfNodes,
  rosterVoters,
  type Member,
  type Roster,
} from '../../placement/roster.js';
import { listed } from '../../machine/listed.js';

export type Judged =
  | { readonly type: 'Change'; readonly roster: Roster; readonly summary: string }
  | { readonly type: 'Unchanged' }
  | { readonly type: 'Refused'; readonly refusal: AdminRefusal; readonly reason: string };

function refused(refusal: AdminRefusal, reason: string): Judged {
  return { type: 'Refused', refusal, reason };
}

/** The error in the command itself, independent of the roster; undefined for none. */
export function problemWithChange({ add, promote, remove, priorities }: ChangeMembers): string | undefined {
  if (add.length + promote.length + remove.length + priorities.length === 0) {
    return 'nothing is asked for: name nodes to add, to promote or to remove, or a priority';
  }
  const membership = [...add.map(({ node }) => node), ...promote, ...remove];
  for (const node of [...membership, ...priorities.map((each) => each.node)]) {
    if (!Number.isSafeInteger(node) || node < 1)
      return `a node id is a whole number of 1 or more, but one is ${node}`;
  }
  const twice = membership.find((node, i) => membership.indexOf(node) !== i);
  return twice === undefined ? undefined : `node ${twice} is named twice; name each node once`;
}

/** Converts the node ids of a request into member ids. */
export function changeOfMembers(roster: Roster, change: ChangeMembers): ChangeMembers {
  const memberId = (node: NodeId): NodeId => memberOfNode(roster, node)?.node ?? node;
  return {
    type: 'ChangeMembers',
    add: change.add.map((one) => ({ ...one, node: memberId(one.node) })),
    promote: change.promote.map(memberId),
    remove: change.remove.map(memberId),
    priorities: change.priorities.map((one) => ({ ...one, node: memberId(one.node) })),
  };
}

/** The roster after the change, or a refusal. Uses only the roster, without asking the members about their state. */
export function changedRoster(roster: Roster, change: ChangeMembers): Judged {
  const version = roster.version + 1;
  let members: readonly Member[] = roster.members;
  for (const { node, address, role } of change.add) {
    const known = memberOf(roster, node);
    if (known !== undefined && known.address === address && (known.role === role || role === 'learner'))
      continue;
    if (known !== undefined && known.address !== address) {
      const reason = `node ${nodeOfMember(node)} is a member already, at ${known.address}; remove it first, or give the new one an id of its own`;
      return refused('AlreadyMember', reason);
    }
    if (known !== undefined) {
      return refused(
        'AlreadyMember',
        `node ${nodeOfMember(node)} is a member already, as a learner; promote it`,
      );
    }
    const other = members.find((each) => address !== '' && each.address === address);
    if (other !== undefined && !change.remove.includes(other.node)) {
      return refused('AddressTaken', `${address} is the address of node ${nodeOfMember(other.node)}`);
    }
    members = [...members, { node, address, role, priority: DEFAULT_PRIORITY, since: version }];
  }
  for (const node of change.promote) {
    if (memberOf(roster, node) === undefined) return unknownNode(roster, node);
    members = members.map((each) => (each.node === node ? { ...each, role: 'voter' as const } : each));
  }
  // Removing a node that is already gone succeeds.
  members = members.filter(({ node }) => !change.remove.includes(node));
  for (const { node, priority } of change.priorities) {
    if (!members.some((each) => each.node === node)) return unknownNode(roster, node);
    members = members.map((each) => (each.node === node ? { ...each, priority } : each));
  }
  const next: Roster = { version, members: [...members].sort((a, b) => a.node - b.node) };
  if (rosterVoters(next).length === 0) {
    const reason = `removing ${nameNodes(change.remove)} would leave no voter; add or promote another one in the same step`;
    return refused('LastVoter', reason);
  }
  const problem = problemWithRoster(next);
  if (problem !== undefined) return refused('InvalidInput', `the roster would not be sound: ${problem}`);
  if (isEqual(next.members, roster.members)) return { type: 'Unchanged' };
  return { type: 'Change', roster: next, summary: summaryOf(roster, next) };
}

function unknownNode({ members }: Roster, node: NodeId): Judged {
  const known = members.map((member) => member.node);
  return refused('UnknownNode', `node ${node} is no member; the members are ${nameNodes(known)}`);
}

function isEqual(some: readonly Member[], others: readonly Member[]): boolean {
  return (
    some.length === others.length &&
    some.every(({ node, address, role, priority }, i) => {
      const other = others[i] as Member;
      return (
        node === other.node && address === other.address && role === other.role && priority === other.priority
      );
    })
  );
}

function summaryOf(before: Roster, after: Roster): string {
  const come = after.members.filter(({ node }) => memberOf(before, node) === undefined);
  const go = before.members.filter(({ node }) => memberOf(after, node) === undefined);
  const changed = after.members.filter(({ node, role }) => {
    const known = memberOf(before, node);
    return known !== undefined && known.role !== role;
  });
  const parts = [
    sentence(come, 'joins', 'join'),
    sentence(changed, 'is to vote', 'are to vote'),
    sentence(go, 'leaves', 'leave'),
  ].filter((part) => part !== '');
  return parts.length === 0 ? 'the priorities are changed' : listed(parts);
}

function sentence(members: readonly Member[], one: string, many: string): string {
  if (members.length === 0) return '';
  return `${nameNodes(members.map(({ node }) => node))} ${members.length === 1 ? one : many}`;
}

/** The newest report on each group, by group. */
export function newestReports(surveys: readonly MemberSurvey[]): ReadonlyMap<GroupId, Led> {
  const newest = new Map<GroupId, Led>();
  for (const { node, groups } of surveys) {
    for (const report of groups) {
      const known = newest.get(report.group);
      if (known === undefined || known.report.term < report.term)
        newest.set(report.group, { leader: node, report });
    }
  }
  return newest;
}

export interface Led {
  readonly leader: NodeId;
  readonly report: GroupReport;
}

/**
 * The refusal of a valid change because of the cluster's current state: another change is in progress, a node has not caught up,
 * or a quorum would be lost. Undefined if nothing is in the way.
 */
export function obstacleTo(
  roster: Roster,
  next: Roster,
  change: ChangeMembers,
  surveys: readonly MemberSurvey[],
  maxLag: number,
): Judged | undefined {
  const led = newestReports(surveys);
  return (
    changeInProgress(roster, change, led) ??
    notCaughtUp(change, led, maxLag) ??
    wouldLoseQuorum(roster, next, surveys, led)
  );
}

/**
 * Refuses a change if a group's members are still changing from an earlier change. An earlier change that waits only for nodes
 * that are now to be removed does not count.
 */
function changeInProgress(
  roster: Roster,
  change: ChangeMembers,
  led: ReadonlyMap<GroupId, Led>,
): Judged | undefined {
  if (change.add.length + change.promote.length + change.remove.length === 0) return undefined;
  const wanted = membersWanted(roster);
  const without = (nodes: readonly NodeId[]): readonly NodeId[] =>
    nodes.filter((node) => !change.remove.includes(node));
  const rest = { voters: without(wanted.voters), learners: without(wanted.learners) };
  for (const [group, { report }] of led) {
    const { voters, outgoing, learners } = report;
    const config = {
      voters: without(voters),
      outgoing,
      learners: without(learners),
      learnersNext: [],
    };
    if (report.committed && isAsWanted(config, rest)) continue;
    const others = [...led.values()].filter((each) => !isDone(each.report, roster)).length - 1;
    const more = others > 0 ? `, and ${others} more` : '';
    const now =
      outgoing.length > 0
        ? `${listedNodes(outgoing)} to ${listedNodes(voters)}`
        : `voters ${listedNodes(voters)}`;
    const reason =
      `a change is in progress: group ${group} is not yet where the roster wants it (${now}` +
      `${learners.length > 0 ? `, learners ${listedNodes(learners)}` : ''}${more}). Wait for it, or remove the node that it waits for`;
    return refused('ChangeInProgress', reason);
  }
  return undefined;
}

/** Whether a group has committed the configuration that the roster wants. */
export function isDone({ committed, voters, outgoing, learners }: GroupReport, roster: Roster): boolean {
  return committed && isAsWanted({ voters, outgoing, learners, learnersNext: [] }, membersWanted(roster));
}

/** Whether each leader has the wanted members, although it may not have committed them, or anything else in its term. */
export function lacksOnlyCommits(surveys: readonly MemberSurvey[], roster: Roster): boolean {
  return [...newestReports(surveys).values()].every(({ report }) =>
    isDone({ ...report, committed: true }, roster),
  );
}

/** Checks only the nodes to be promoted now. A node that is added as a voter becomes one when it has caught up. */
function notCaughtUp(
  change: ChangeMembers,
  led: ReadonlyMap<GroupId, Led>,
  maxLag: number,
): Judged | undefined {
  for (const node of change.promote) {
    let worst = -1;
    let where: GroupId | undefined;
    for (const [group, { leader, report }] of led) {
      if (leader === node || report.voters.includes(node)) continue;
      const lag = lagIn(report, node);
      if (lag > worst) {
        worst = lag;
        where = group;
      }
    }
    if (worst > maxLag && where !== undefined) {
      const reason =
        `node ${nodeOfMember(node)} is not caught up: it is ${withCommas(worst)} entries behind in group ${where}, and ` +
        `${withCommas(maxLag)} are the most. Wait; \`members list\` shows how far it is`;
      return refused('NotCaughtUp', reason);
    }
  }
  return undefined;
}

function lagIn(report: GroupReport, node: NodeId): number {
  const peer = report.peers.find((each) => each.node === node);
  return peer === undefined ? report.lastIndex : Math.max(0, report.lastIndex - peer.match);
}

function wouldLoseQuorum(
  roster: Roster,
  next: Roster,
  surveys: readonly MemberSurvey[],
  led: ReadonlyMap<GroupId, Led>,
): Judged | undefined {
  const gone = rosterVoters(roster).filter((node) => memberOf(next, node) === undefined);
  if (gone.length === 0) return undefined;
  const voters = rosterVoters(next);
  // A new voter votes only when it has caught up, and no node leaves before that. So the quorum does not depend on it yet.
  const isNew = (node: NodeId): boolean => memberOf(roster, node)?.role !== 'voter';
  const surveyOf = (node: NodeId): MemberSurvey | undefined => surveys.find((survey) => survey.node === node);
  // A node that has lost its data answers, but cannot vote before it has rejoined as a new member.
  const answers = (node: NodeId): boolean => isNew(node) || surveyOf(node)?.isMuted === false;
  const alive = voters.filter(answers);
  if (alive.length > voters.length >>> 1) return undefined;
  const silent = voters
    .filter((node) => !answers(node))
    .map((node) =>
      surveyOf(node) === undefined
        ? describeSilence(node, led)
        : `node ${nodeOfMember(node)} takes no part yet`,
    );
  const reason =
    `removing ${nameNodes(gone)} would lose quorum: of the voters that would remain, ${listedNodes(voters)}, ` +
    `${listed(silent)}. Bring ${silent.length === 1 ? 'it' : 'them'} back, or remove ${silent.length === 1 ? 'it' : 'them'} first`;
  return refused('WouldLoseQuorum', reason);
}

function describeSilence(node: NodeId, led: ReadonlyMap<GroupId, Led>): string {
  const heard = heardMsAgo(node, led);
  return heard === undefined
    ? `node ${nodeOfMember(node)} does not answer`
    : `node ${nodeOfMember(node)} has not answered for ${Math.max(1, Math.round(heard / 1_000))} s`;
}

function heardMsAgo(node: NodeId, led: ReadonlyMap<GroupId, Led>): number | undefined {
  let least: number | undefined;
  for (const { report } of led.values()) {
    const heard = report.peers.find((peer) => peer.node === node)?.heardMsAgo;
    if (heard !== undefined && (least === undefined || heard < least)) least = heard;
  }
  return least;
}

/**
 * The members and their status, assembled from their surveys.
 *
 * @param membersOf the members that a group should have.
 * @param leaving the voters that the roster no longer has.
 */
export function membersReport(
  roster: Roster,
  surveys: readonly MemberSurvey[],
  groups: readonly GroupId[],
  membersOf: (group: GroupId) => Roster = () => roster,
  leaving: readonly Member[] = [],
): MembersReport {
  const led = newestReports(surveys);
  // Report only the given groups as unsettled. A node may still lead a partition that was removed from the partition map.
  const known = new Set(groups);
  return {
    roster: rosterOfNodes(roster),
    members: [
      ...roster.members.map((member) => describeMember(member, surveys, led, membersOf)),
      ...leaving.map((member) => ({
        ...describeMember(member, surveys, led, membersOf),
        isLeaving: true as const,
      })),
    ].sort((a, b) => a.node - b.node),
    groups: groups.length,
    leaderless: groups.filter((group) => !led.has(group)),
    unsettled: [...led]
      .filter(([group, { report }]) => known.has(group) && !isDone(report, membersOf(group)))
      .map(([group]) => group),
  };
}

function describeMember(
  member: Member,
  surveys: readonly MemberSurvey[],
  led: ReadonlyMap<GroupId, Led>,
  membersOf: (group: GroupId) => Roster,
): MemberReport {
  const { node } = member;
  let leads = 0;
  let votesIn = 0;
  let learnsIn = 0;
  let lag: number | undefined;
  let lagGroup: GroupId | undefined;
  let hasConfirmed = true;
  for (const [group, { leader, report }] of led) {
    if (leader === node) leads += 1;
    if (report.voters.includes(node)) votesIn += 1;
    if (report.learners.includes(node)) learnsIn += 1;
    if (memberOf(membersOf(group), node) === undefined && !report.voters.includes(node)) continue;
    const behind = leader === node ? 0 : lagIn(report, node);
    hasConfirmed &&= behind < report.lastIndex;
    if (lag === undefined || behind > lag) {
      lag = behind;
      lagGroup = group;
    }
  }
  const alive = surveys.some((survey) => survey.node === node);
  // A new leader does not know how many entries a silent member has.
  const isLagKnown = alive || hasConfirmed;
  return {
    ...member,
    node: nodeOfMember(node),
    alive,
    heardMsAgo: heardMsAgo(node, led),
    leads,
    votesIn,
    learnsIn,
    lag: isLagKnown ? lag : undefined,
    lagGroup: isLagKnown ? lagGroup : undefined,
  };
}

/** Formats 5210 as "5,210". */
function withCommas(number: number): string {
  return String(number).replace(/\B(?=(\d{3})+$)/g, ',');
}
