/** What `GET /v1/cluster/upgrade` says of a cluster and its members. */

import type { MemberReport, MembersReport } from '../../core/messages/admin.js';
import { CLUSTER_VERSION } from '../../core/versions/cluster-version.js';

export interface UpgradeReport {
  /** Of the node that answers; null when it can say nothing. */
  readonly clusterVersion: number | null;
  /** The highest that the program of that node knows. */
  readonly newestVersion: number;
  readonly members: readonly MemberVersion[];
}

/** Both versions are null for a member that does not answer. */
export interface MemberVersion {
  readonly nodeId: number;
  readonly endpoint: string;
  /** The highest cluster version that its program knows. */
  readonly newestVersion: number | null;
  /** The one that it uses. */
  readonly clusterVersion: number | null;
}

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
