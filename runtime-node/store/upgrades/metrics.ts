/** The metrics of an upgrade. */

import { isUpgradePending } from '../../../core/versions/cluster-version.js';
import type { NodeState } from '../../../core/node/state.js';
import { gauge, type MetricFamily } from '../../support/exposition.js';
import { clusterVersionOf } from './node-upgrade.js';

export function upgradeFamilies(state: NodeState): readonly MetricFamily[] {
  return [
    gauge(
      'wavetank_cluster_version',
      'The cluster version, which says which formats and features this node uses.',
      clusterVersionOf(state),
    ),
    gauge(
      'wavetank_upgrade_pending',
      'Whether this node waits for `wavetank upgrade finalize`.',
      isUpgradePending(state) ? 1 : 0,
    ),
  ];
}
