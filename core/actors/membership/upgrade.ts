/**
 * Finalizing an upgrade: a cluster that an earlier release created begins to use the current formats.
 *
 * The node that is asked makes sure that every member runs the current code, and then finalizes itself. From then on all its
 * messages say so (`node/upgrade-mail.ts`), and a node that gets such a message finalizes too. So no node accepts data in a new
 * format before the write that makes earlier releases refuse its data folder. This needs no entry in a log, and holds whichever
 * nodes crash.
 */

import { writeNumber, type NodeId, type WriteNumber } from '../../machine/units.js';
import type { StoredRecord } from '../../machine/machine.js';
import type { MembersReport, MemberUpgrade } from '../../messages/admin.js';
import {
  beganAtFirstVersion,
  CLUSTER_VERSION,
  CLUSTER_VERSION_RECORD,
  versionInUse,
  type ClusterVersion,
  type Upgrade,
} from '../../versions/cluster-version.js';
import { CHANGE_UNDER_WAY, finalizedAnswer, whyNotFinalizable } from '../../versions/finalizing.js';
import type { Stored } from '../../messages/disk.js';
import { nodeOfMember } from '../../placement/member-id.js';
import { memberOf, nameNodes } from '../../placement/roster.js';
import type { NodeOptions } from '../../settings/options.js';
import { store } from '../outbox.js';
import { type Turn } from '../turn.js';
import { rosterOf } from '../views.js';
import type { AdminTask, MembershipActor, MemberSurvey } from './state.js';
import { finish, keep, refusedAnswer } from './tasks.js';

/** The cluster version that a member uses, and the newest that its program knows. */
export interface Versions {
  readonly clusterVersion: number;
  readonly newestVersion: number;
}

/** The upgrade state of a node at its start; undefined in a cluster that began at the current version. */
export function recoverUpgrade(
  { clusterVersion = CLUSTER_VERSION }: Pick<NodeOptions, 'clusterVersion'>,
  stored: readonly StoredRecord<Stored>[],
): Upgrade | undefined {
  const write = writeNumber(0);
  const record = stored.find(({ key }) => key === CLUSTER_VERSION_RECORD)?.value;
  if (record?.type !== 'ClusterVersion')
    return clusterVersion === CLUSTER_VERSION ? undefined : upgradeAt(clusterVersion, true, write);
  const version = record.version >= CLUSTER_VERSION ? CLUSTER_VERSION : clusterVersion;
  return upgradeAt(version, record.beganLater === true, write);
}

function upgradeAt(version: ClusterVersion, beganLater: boolean, write: WriteNumber): Upgrade {
  const phase = version === CLUSTER_VERSION ? 'finalized' : 'pending';
  return { phase, write, version, ...(beganLater && { beganLater }) };
}

/**
 * Switches this node to the formats of the cluster version `heard`, and stores that. A node that joins also hears the previous
 * version, and so learns when its cluster began.
 *
 * @param beganLater whether the cluster was created at a version after the first.
 */
export function finalize(turn: Turn, own: MembershipActor, heard: ClusterVersion, beganLater: boolean): void {
  const known = own.state.upgrade;
  const before = versionInUse(own.state);
  const version = heard > before ? heard : before;
  if (known !== undefined && version === before && beganLater !== beganAtFirstVersion(own.state)) return;
  own.state = { ...own.state, upgrade: { ...upgradeAt(version, beganLater, turn.write), before } };
  const value = { type: 'ClusterVersion', version, ...(beganLater && { beganLater }) } as const;
  store(turn, { type: 'Put', key: CLUSTER_VERSION_RECORD, value });
}

/** The versions that this node reports in a survey. The cluster version is the durable one. */
export function reportedVersions({ published, durableWrite }: Turn): Versions {
  const { state } = published.membership;
  const unsaved =
    state.upgrade !== undefined && state.upgrade.write > durableWrite ? state.upgrade : undefined;
  return { clusterVersion: unsaved?.before ?? versionInUse(state), newestVersion: CLUSTER_VERSION };
}

/** The versions of a member, from its answer to a survey; undefined if it has not told them. */
function versionsOf(surveys: readonly MemberSurvey[], node: NodeId): Versions | undefined {
  const { clusterVersion, newestVersion } =
    surveys.find((one) => nodeOfMember(one.node) === nodeOfMember(node)) ?? {};
  return clusterVersion === undefined || newestVersion === undefined
    ? undefined
    : { clusterVersion, newestVersion };
}

function upgradeOf({ clusterVersion, newestVersion }: Versions): MemberUpgrade {
  if (newestVersion < CLUSTER_VERSION) return 'previous release';
  return clusterVersion < CLUSTER_VERSION ? 'pending' : 'finalized';
}

/** Adds each member's upgrade state to the report, if the cluster has an upgrade. */
export function withUpgrades(
  turn: Turn,
  report: MembersReport,
  surveys: readonly MemberSurvey[],
): MembersReport {
  const { state } = turn.published.membership;
  if (state.upgrade === undefined) return report;
  const members = report.members.map((member) => {
    const versions = versionsOf(surveys, member.node);
    return versions === undefined ? member : { ...member, ...versions, upgrade: upgradeOf(versions) };
  });
  return { ...report, members, upgrade: state.upgrade.phase, clusterVersion: versionInUse(state) };
}

/**
 * Continues a request to finalize the upgrade once the members have been surveyed: refuses it, asks again, or finalizes.
 *
 * @param isCovered whether the leader of every group has answered.
 */
export function finalizeSurveyed(
  turn: Turn,
  own: MembershipActor,
  task: AdminTask,
  surveys: readonly MemberSurvey[],
  isCovered: boolean,
): void {
  if (own.state.upgrade?.phase !== 'pending') return confirm(turn, own, task, surveys);
  // If a member has not answered, repeat the survey while there is time. The member may only have been busy.
  const hasTime = task.deadline - turn.now.monotonic > turn.options.requestTimeoutMs / 2;
  if (hasTime && membersWith(turn, surveys, undefined).length > 0)
    return keep(turn, own, task, { type: 'Seek' });
  const unready = whoIsUnready(turn, surveys);
  if (unready !== undefined) return finish(turn, own, task, refusedAnswer(turn, 'NotUpgraded', unready));
  if (!isCovered) return keep(turn, own, task, { type: 'Seek' });
  if (hasOtherMembers(turn, surveys))
    return finish(turn, own, task, refusedAnswer(turn, 'ChangeInProgress', CHANGE_UNDER_WAY));
  finalize(turn, own, CLUSTER_VERSION, !beganAtFirstVersion(own.state));
  // Survey again. The survey's messages carry the new version to every member, and the answers show when they have stored it.
  keep(turn, own, { ...task, wrote: true }, { type: 'Seek' });
}

/** The members whose newest supported cluster version is `newest`. If `newest` is undefined, the members that have not answered. */
function membersWith(
  turn: Turn,
  surveys: readonly MemberSurvey[],
  newest: number | undefined,
): readonly NodeId[] {
  return rosterOf(turn)
    .members.map(({ node }) => node)
    .filter((node) => versionsOf(surveys, node)?.newestVersion === newest);
}

function whoIsUnready(turn: Turn, surveys: readonly MemberSurvey[]): string | undefined {
  return whyNotFinalizable({
    nameMembersWith: (newest) => nameAny(membersWith(turn, surveys, newest)),
    canRemoveMembers: true,
  });
}

function nameAny(members: readonly NodeId[]): string | undefined {
  return members.length === 0 ? undefined : nameNodes(members);
}

/** Whether a group has a member that the roster of this node lacks, and that was therefore not asked. */
function hasOtherMembers(turn: Turn, surveys: readonly MemberSurvey[]): boolean {
  const roster = rosterOf(turn);
  return surveys
    .flatMap(({ groups }) => groups)
    .flatMap(({ voters, outgoing, learners }) => [...voters, ...outgoing, ...learners])
    .some((node) => memberOf(roster, node) === undefined);
}

/** Answers when every member that can be reached has stored the current version. */
function confirm(turn: Turn, own: MembershipActor, task: AdminTask, surveys: readonly MemberSurvey[]): void {
  const isBehind = ({ clusterVersion = CLUSTER_VERSION }: MemberSurvey): boolean =>
    clusterVersion < CLUSTER_VERSION;
  if (surveys.some(isBehind)) return keep(turn, own, task, { type: 'Seek' });
  const silent = own.state.upgrade === undefined ? [] : membersWith(turn, surveys, undefined);
  finish(turn, own, task, {
    ...finalizedAnswer(task.wrote, nameAny(silent)),
    version: rosterOf(turn).version,
  });
}
