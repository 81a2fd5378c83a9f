/** Surveys: asking all members for the status of the groups that they lead. A change of members and a listing of members begin with one. */

import { monotonicMs, NO_NODE, type GroupId, type NodeId } from '../../machine/units.js';
import type { GroupReport } from '../../messages/admin.js';
import type { SurveyAnswer, SurveyAsk } from '../../messages/node-message.js';
import { listed } from '../../machine/listed.js';
import { leavingVoters } from '../../placement/leaving.js';
import { nodeOfMember } from '../../placement/member-id.js';
import { memberOfNode, META_GROUP } from '../../placement/roster.js';
import { newestOf } from '../../raft/state.js';
import { isEnabled } from '../../versions/cluster-version.js';
import { needsCopy } from '../damage.js';
import { sendAtOnce } from '../outbox.js';
import type { Turn } from '../turn.js';
import { forEachGroup, leaderOf, mapOf, memberHeardAt, rosterOf } from '../views.js';
import { newestReports } from './admin-rules.js';
import { maintainAt } from './groups-to-reconcile.js';
import type { AdminStage, AdminTask, MemberSurvey, MembershipActor } from './state.js';
import { keep, takeNumber, taskNumbered } from './tasks.js';
import { reportedVersions } from './upgrade.js';
import { partitionsOf } from '../../placement/partition-map.js';

export type SurveyStage = Extract<AdminStage, { readonly type: 'Survey' }>;

export function beginSurvey(turn: Turn, own: MembershipActor, task: AdminTask): void {
  const { options, now, isMuted } = turn;
  const number = takeNumber(own);
  const reports: readonly MemberSurvey[] = [
    {
      node: options.node,
      groups: reportLed(turn),
      isMuted,
      ...reportedVersions(turn),
      ...reportedFlags(turn),
    },
  ];
  const { monotonic } = now;
  keep(turn, own, task, { type: 'Survey', number, begunAt: monotonic, askedAt: monotonic, reports });
  askMembers(turn, task, number, reports);
}

function askMembers(turn: Turn, task: AdminTask, number: number, reports: readonly MemberSurvey[]): void {
  const name = `${task.number}:${number}:${turn.incarnation}`;
  for (const node of informed(turn, reports)) {
    if (reports.some((report) => report.node === node)) continue;
    sendAtOnce(turn, node, {
      type: 'SurveyAsk',
      survey: name,
      ...(hasUpgrade(turn) && { asksVersions: true }),
    });
  }
}

function hasUpgrade({ published }: Turn): boolean {
  return published.membership.state.upgrade !== undefined;
}

/** The members of the roster, and those that it no longer has but that still vote. */
function awaited(turn: Turn, reports: readonly MemberSurvey[]): readonly NodeId[] {
  return [...rosterOf(turn).members.map(({ node }) => node), ...leavingIn(turn, reports)];
}

/** The voters that the roster no longer has, by the groups of this node and by the reports of the leaders. */
export function leavingIn(turn: Turn, reports: readonly MemberSurvey[]): readonly NodeId[] {
  const roster = rosterOf(turn);
  const reported = [...newestReports(reports).values()]
    .flatMap(({ report }) => [...report.voters, ...report.outgoing])
    .filter((node) => memberOfNode(roster, nodeOfMember(node)) === undefined);
  return [...new Set([...leavingVoters(turn.published.consensus.groups, roster), ...reported])];
}

/** The nodes to survey. A leader that has lost its vote leads until that change is committed. */
function informed(turn: Turn, reports: readonly MemberSurvey[]): ReadonlySet<NodeId> {
  const nodes = new Set(awaited(turn, reports));
  for (const group of groupsOf(turn)) nodes.add(leaderOf(turn, group));
  nodes.delete(NO_NODE);
  return nodes;
}

export function surveyAsked(turn: Turn, from: NodeId, { survey, asksVersions }: SurveyAsk): void {
  const { isMuted } = turn;
  const { isDatabaseDamaged = false } = turn.published.membership.state;
  const damagedGroups: GroupId[] = [];
  forEachGroup(turn, (view) => {
    if (isDatabaseDamaged || needsCopy(turn, view)) damagedGroups.push(view.raft.group);
  });
  sendAtOnce(turn, from, {
    type: 'SurveyAnswer',
    survey,
    groups: reportLed(turn),
    isMuted,
    ...(asksVersions && reportedVersions(turn)),
    ...(damagedGroups.length > 0 && { damagedGroups }),
    ...(isEnabled(turn, 'reportedFounders') && reportedFlags(turn)),
  });
}

function reportedFlags({ published }: Turn): Pick<MemberSurvey, 'foundsWith'> {
  const { foundsWith = 0 } = published.identity.state ?? {};
  return foundsWith === 0 ? {} : { foundsWith };
}

export function surveyAnswered(turn: Turn, own: MembershipActor, from: NodeId, message: SurveyAnswer): void {
  const [text = '', survey = '', ...run] = message.survey.split(':');
  const task = taskNumbered(own, Number.parseInt(text, 10));
  if (task?.stage.type !== 'Survey' || run.join(':') !== turn.incarnation) return;
  const { stage } = task;
  if (String(stage.number) !== survey) return;
  const others = stage.reports.filter((report) => report.node !== from);
  const { groups, isMuted, clusterVersion, newestVersion, damagedGroups, foundsWith } = message;
  const versions = clusterVersion !== undefined &&
    newestVersion !== undefined && { clusterVersion, newestVersion };
  const report = {
    node: from,
    groups,
    isMuted,
    ...versions,
    ...(damagedGroups && { damagedGroups }),
    ...(foundsWith !== undefined && { foundsWith }),
  };
  keep(turn, own, task, { ...stage, reports: [...others, report] });
  // Let the maintenance alarm evaluate the answers, so that this happens in only one place.
  maintainAt(own, turn.now.monotonic);
}

/** This node's report on the groups that it leads. */
function reportLed(turn: Turn): readonly GroupReport[] {
  const reports: GroupReport[] = [];
  forEachGroup(turn, ({ raft }) => {
    if (raft.role !== 'leader') return;
    const { config, index } = newestOf(raft.configs);
    reports.push({
      group: raft.group,
      term: raft.term,
      voters: config.voters,
      outgoing: config.outgoing,
      learners: config.learners,
      committed: index <= raft.commit && raft.commit >= raft.termStart,
      lastIndex: raft.log.lastIndex,
      peers: raft.peers.map(({ peer, match, heardAt }) => ({
        node: peer,
        match,
        heardMsAgo: Math.max(0, turn.now.monotonic - memberHeardAt(turn, raft, peer, heardAt)),
      })),
    });
  });
  return reports;
}

/** Whether all members have answered, whether every group was reported by a leader, and whether the wait for the rest has timed out. */
export function progressOf(
  turn: Turn,
  { reports, begunAt }: SurveyStage,
): { readonly isComplete: boolean; readonly isCovered: boolean; readonly isOver: boolean } {
  const { options, now } = turn;
  const isComplete = awaited(turn, reports).every((node) => reports.some((report) => report.node === node));
  const isCovered = missingGroups(turn, reports).length === 0;
  // The survey must end before the client's request times out, however long an election may take.
  const timeoutMs = Math.min(options.electionTimeoutMs, options.requestTimeoutMs >>> 1);
  return { isComplete, isCovered, isOver: now.monotonic - begunAt >= timeoutMs };
}

export function askAgain(turn: Turn, own: MembershipActor, task: AdminTask, stage: SurveyStage): void {
  const { options, now } = turn;
  const again = monotonicMs(stage.askedAt + options.heartbeatIntervalMs);
  if (now.monotonic < again) return maintainAt(own, again);
  keep(turn, own, task, { ...stage, askedAt: now.monotonic });
  askMembers(turn, task, stage.number, stage.reports);
}

export function groupsOf(turn: Turn): readonly GroupId[] {
  const partitions = partitionsOf(mapOf(turn));
  return turn.options.meta ? [META_GROUP, ...partitions] : partitions;
}

function missingGroups(turn: Turn, reports: readonly MemberSurvey[]): readonly GroupId[] {
  const led = newestReports(reports);
  return groupsOf(turn).filter((group) => !led.has(group));
}

export function describeMissing(turn: Turn, reports: readonly MemberSurvey[]): string {
  const missing = missingGroups(turn, reports);
  if (missing.length === 0) return 'the leader of group 0 could not decide';
  const shown = missing.slice(0, 5);
  const more = missing.length > shown.length ? ` and ${missing.length - shown.length} more` : '';
  return `no leader of group ${listed(shown)}${more} answered`;
}
