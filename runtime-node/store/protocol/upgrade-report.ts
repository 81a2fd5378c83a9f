/** The store's answer to `GET /v1/cluster/upgrade`. */

import type { MemberReport, MembersReport } from '../../../core/messages/admin.js';
import { CLUSTER_VERSION } from '../../../core/versions/cluster-version.js';
import type { MemberVersion, UpgradeReport } from '../../adapter/support/member-answers.js';

export function upgradeReport(report: MembersReport | undefined): UpgradeReport {
  const own = report?.clusterVersion ?? CLUSTER_VERSION;
  return {
    clusterVersion: report === undefined ? null : own,
    newestVersion: CLUSTER_VERSION,
    members: (report?.members ?? []).map(memberVersion),
  };
}

function memberVersion(member: MemberReport): MemberVersion {
  const { node, address, alive, newestVersion = CLUSTER_VERSION, clusterVersion = CLUSTER_VERSION } = member;
  return {
    nodeId: node,
    endpoint: address,
    newestVersion: alive ? newestVersion : null,
    clusterVersion: alive ? clusterVersion : null,
  };
}
