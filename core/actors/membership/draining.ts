/** A node that is to be removed hands over its replicas first, if it can. */

import type { GroupId, NodeId } from '../../machine/units.js';
import type { AdminAnswer, ChangeMembers } from '../../messages/admin.js';
import { memberOf, nameNodes } from '../../placement/roster.js';
import { sameNodes } from '../../placement/members.js';
import { partitionsOn, wantedVoters } from '../cluster-load.js';
import { isPlaced } from '../group-rosters.js';
import { send, type Turn } from '../turn.js';
import { mapOf, rosterOf } from '../views.js';
import { newestReports } from './admin-rules.js';
import type { MemberSurvey } from './state.js';
import { refusedAnswer } from './tasks.js';
import { isRemoved } from '../../placement/partition-map.js';

/** Reduces the reports to the groups that have a replica on every member. A change of the roster affects only those groups. */
export function withoutPlaced(turn: Turn, reports: readonly MemberSurvey[]): readonly MemberSurvey[] {
  return reports.map((report) => ({
    ...report,
    groups: report.groups.filter(({ group }) => !isPlaced(turn, group) && !isRemoved(mapOf(turn), group)),
  }));
}

/**
 * Begins or continues to move the replicas off the nodes that a change removes (a drain). Returns a refusal that reports the
 * progress; undefined when the change may be made.
 *
 * A node that does not answer, or is replaced, is not drained: its replicas are rebuilt after its removal. But a partition whose
 * other replicas are no majority must move first.
 */
export function drainFor(
  turn: Turn,
  { add, remove }: ChangeMembers,
  reports: readonly MemberSurvey[],
): AdminAnswer | undefined {
  const members = remove.filter((node) => memberOf(rosterOf(turn), node) !== undefined).sort((a, b) => a - b);
  const answering = members.filter((node) =>
    reports.some((report) => report.node === node && !report.isMuted),
  );
  const left = partitionsLeft(turn, members, add.length > 0 ? [] : answering, reports);
  if (left.size === 0) return undefined;
  const other = turn.published.placement.state?.survey?.drain;
  const isOther =
    other !== undefined &&
    turn.now.monotonic < other.until &&
    !sameNodes(other.members, members) &&
    other.members.some((node) => memberOf(rosterOf(turn), node) !== undefined);
  if (isOther)
    return refusedAnswer(
      turn,
      'DrainInProgress',
      `the replicas of ${nameNodes(other.members)} are being moved away, and one drain runs at a time; try again later`,
    );
  send(turn, { to: 'placement', type: 'Drain', members });
  const count = `${left.size} partition${left.size === 1 ? '' : 's'}`;
  const reason = `the replicas of ${nameNodes(members)} are being moved away first, with ${count} to go; ask again. The report of placement shows moves that are blocked`;
  return refusedAnswer(turn, 'Draining', reason);
}

/**
 * The partitions that must move before `members` can be removed.
 *
 * @param drained those of the members that are to hand over all their replicas.
 */
function partitionsLeft(
  turn: Turn,
  members: readonly NodeId[],
  drained: readonly NodeId[],
  reports: readonly MemberSurvey[],
): ReadonlySet<GroupId> {
  const left = new Set<GroupId>();
  if (members.length === 0) return left;
  const needsThem = (voters: readonly NodeId[]): boolean =>
    voters.some((node) => drained.includes(node)) ||
    (voters.length > 0 && 2 * voters.filter((node) => members.includes(node)).length >= voters.length);
  for (const record of partitionsOn(turn, members))
    if (needsThem(wantedVoters(turn, record))) left.add(record.id);
  for (const [group, { report }] of newestReports(reports))
    if ((needsThem(report.voters) || needsThem(report.outgoing)) && isPlaced(turn, group)) left.add(group);
  return left;
}
