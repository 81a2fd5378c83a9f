/** `GET /v1/cluster/may-stop`: whether every partition keeps its quorum without this node. */

import { mayStopHandler } from '../../service/http/may-stop.js';
import type { MayStopAnswer } from '../../adapter/support/member-answers.js';
import { askAdmin } from '../service/admin-request.js';
import type { ClusterBackend } from '../service/cluster-backend.js';
import type { RestHandler } from './context.js';

export const mayStopRoute: RestHandler = ({ backend }) => mayStopHandler(() => mayStop(backend));

async function mayStop(backend: ClusterBackend): Promise<MayStopAnswer> {
  const { report, reason } = await askAdmin(backend, { type: 'ListMembers' });
  if (report === undefined) {
    const isOut = backend.health().localRole === 'NotMember' && (await backend.untilOut(100));
    return { mayStop: isOut, reason: isOut ? 'this node is no member of the cluster' : reason };
  }
  const { whyNeeded } = report;
  return {
    mayStop: whyNeeded === undefined,
    reason: whyNeeded ?? 'no partition needs this node for its quorum',
  };
}
