/** The members of a cluster, from the status reports of some of its nodes. */

import type { MemberStatus } from '../../adapter/support/member-answers.js';
import type { NodeReport } from '../../store/client/status-client.js';
import type { ServerStatus } from '../../store/protocol/server-status.js';

/** The newest list that a node has. A member is connected if any node of that cluster says so. */
export function viewMembers(reports: readonly NodeReport[]): readonly MemberStatus[] {
  const reached = statusesIn(reports);
  const takesPart = ({ identity }: ServerStatus): number =>
    Number((identity?.phase ?? 'running') === 'running');
  const [newest] = reached.toSorted(
    (a, b) => takesPart(b) - takesPart(a) || (b.membershipVersion ?? 0) - (a.membershipVersion ?? 0),
  );
  const said = reached
    .filter(({ identity }) => identity?.cluster === newest?.identity?.cluster)
    // A node of the previous release has no list, but it has answered.
    .flatMap(({ node, members }) => members?.flatMap((one) => (one.isConnected ? one.node : [])) ?? node);
  return (newest?.members ?? []).map((member) => ({ ...member, isConnected: said.includes(member.node) }));
}

/** The ids of the clusters to which the nodes belong. */
export function clustersIn(reports: readonly NodeReport[]): readonly string[] {
  return [...new Set(statusesIn(reports).flatMap(({ identity }) => identity?.cluster || []))];
}

function statusesIn(reports: readonly NodeReport[]): readonly ServerStatus[] {
  return reports.flatMap((report) => (report.type === 'Reached' ? report.status : []));
}
