/** What every kind of node tells its operator about an upgrade: lines of the log, and metrics. */

import { CLUSTER_VERSION, releaseOf, type ClusterVersion } from '../../../core/versions/cluster-version.js';
import { gauge, type MetricFamily } from '../support/exposition.js';
import type { Log } from '../support/log.js';

export function warnIfPending(clusterVersion: ClusterVersion, log: Log): void {
  if (clusterVersion === CLUSTER_VERSION) return;
  log.warn(
    { event: 'upgrade-pending', clusterVersion },
    `this node uses the formats of ${releaseOf(clusterVersion)}, so that release can still run in the cluster. ` +
      'When every node runs this version, enable the new formats and features with `wavetank upgrade finalize`',
  );
}

export function logFinalized(
  { before, clusterVersion }: { readonly before: ClusterVersion; readonly clusterVersion: ClusterVersion },
  log: Log,
): void {
  log.info(
    { event: 'upgrade-finalized', clusterVersion },
    `the upgrade to cluster version ${clusterVersion} is finalized: ${releaseOf(before)} can no longer run in the cluster or on this folder`,
  );
}

export function upgradeFamilies(clusterVersion: ClusterVersion): readonly MetricFamily[] {
  return [
    gauge(
      'wavetank_cluster_version',
      'The cluster version, which says which formats and features this node uses.',
      clusterVersion,
    ),
    gauge(
      'wavetank_upgrade_pending',
      'Whether this node waits for `wavetank upgrade finalize`.',
      clusterVersion < CLUSTER_VERSION ? 1 : 0,
    ),
  ];
}
