/**
 * Undoing a change of members that waits for a node that never arrives.
 *
 * `replace 2 --with 6` leaves node 2 in every group until node 6 has caught up. Removing node 6 before it votes anywhere cancels
 * the change, and node 2 is a member as before. After that point it is an ordinary removal.
 */

import type { ChangeMembers } from '../../messages/admin.js';
import { nodeOfMember } from '../../placement/member-id.js';
import { memberOf, nameNodes, type Roster } from '../../placement/roster.js';
import type { PartitionState } from '../../partition/partition.js';
import { isAsWanted, membersWanted } from '../../placement/members.js';
import type { NodeOptions } from '../../settings/options.js';
import { newestReports, type Judged } from './admin-rules.js';
import { rosterOfVersion } from './former-members.js';
import type { MemberSurvey } from './state.js';

/**
 * If the command cancels an unfinished change of members, returns the roster without that change. Undefined if the command is an
 * ordinary change.
 *
 * @param state the state of the meta partition, whose history has the earlier rosters.
 */
export function undoneChange(
  roster: Roster,
  { add, promote, remove, priorities }: ChangeMembers,
  surveys: readonly MemberSurvey[],
  state: PartitionState,
  options: NodeOptions,
): Judged | undefined {
  if (remove.length === 0 || add.length + promote.length + priorities.length > 0) return undefined;
  const since = Math.min(...remove.map((node) => memberOf(roster, node)?.since ?? 0));
  const newest = roster.members.filter((member) => member.since >= since);
  if (since === 0 || !newest.every(({ node }) => remove.includes(node))) return undefined;
  const before = rosterOfVersion(state, since - 1, options);
  if (before === undefined) return undefined;
  const back = before.members.filter(({ node }) => memberOf(roster, node) === undefined);
  if (back.length === 0) return undefined;
  // A node that lost its storage has a new member id: its old one must never vote again.
  const leaving = new Set(remove.map(nodeOfMember));
  if (back.some(({ node }) => leaving.has(nodeOfMember(node)))) return undefined;
  const stay = roster.members.filter(({ node }) => !remove.includes(node));
  const members = [...stay, ...back].sort((a, b) => a.node - b.node);
  const next: Roster = { ...roster, version: roster.version + 1, members };
  if (!isStillSo(next, remove, surveys)) return undefined;
  const summary = `the change is called off: ${nameNodes(remove)} will not join, and ${nameNodes(back.map(({ node }) => node))} will stay`;
  return { type: 'Change', roster: next, summary };
}

/** Whether every group still matches this roster, apart from new learners. */
function isStillSo(
  roster: Roster,
  newcomers: ChangeMembers['remove'],
  surveys: readonly MemberSurvey[],
): boolean {
  const wanted = membersWanted(roster);
  return [...newestReports(surveys).values()].every(({ report }) =>
    isAsWanted(
      {
        voters: report.voters,
        outgoing: report.outgoing,
        learners: report.learners.filter((node) => !newcomers.includes(node)),
        learnersNext: [],
      },
      wanted,
    ),
  );
}
