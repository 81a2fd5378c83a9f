/** An operator asks for the reports behind `status`, `may-stop`, `placement`, `ranges` and `upgrade`, in any state of the cluster. */

import { isAdminAnswer, type NodeRequest } from '../../../core/messages/admin.js';
import { PropertyBroken } from '../../world/state.js';
import type { SideClient } from './round.js';

const INQUIRIES: readonly NodeRequest[] = [
  { admin: { type: 'ListMembers' } },
  { admin: { type: 'ListMembers' } },
  { admin: { type: 'FinalizeUpgrade' } },
  { admin: { type: 'ReportPlacement', isDryRun: false } },
  { admin: { type: 'ReportPlacement', isDryRun: true } },
  { ranges: { type: 'MeasureRanges' } },
];

const TRUE = 'reports are true';

export const inquiries: SideClient = {
  workers: 2,
  requests: 10,
  pauses: 3,
  *round({ oneOf, reach }) {
    const answer = yield oneOf(INQUIRIES);
    const report = answer !== undefined && isAdminAnswer(answer) ? answer.report : undefined;
    if (report === undefined) return;
    const { members, groups, leaderless, unsettled } = report;
    const silent = members.find(({ leads, alive }) => leads > 0 && !alive);
    if (silent !== undefined) throw new PropertyBroken(TRUE, `node ${silent.node} leads, but did not answer`);
    if (leaderless.length + unsettled.length > groups)
      throw new PropertyBroken(
        TRUE,
        `of ${groups} groups, ${leaderless.length} have no leader and ${unsettled.length} change their members`,
      );
    reach('the members were listed');
  },
};
