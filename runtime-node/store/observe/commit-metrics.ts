/** Metrics of the one-round commits that a node coordinates: how many transactions share one, and how long they wait for it. */

import { NO_COORDINATION } from '../../../core/actors/coordinator/state.js';
import type { NodeState } from '../../../core/node/state.js';
import { counter, gauge, type MetricFamily, type Sample } from '../../adapter/support/exposition.js';

/** The upper bounds of the buckets are the powers of two up to the default of `maxJoinedWrites`. */
const BOUNDS = [1, 2, 4, 8, 16, 32, 64, 128, 256, Number.POSITIVE_INFINITY];

export function commitFamilies({
  coordination = NO_COORDINATION,
  scripts,
}: NodeState): readonly MetricFamily[] {
  const { bySize, members, waitedMs } = coordination.commitCounts;
  const upTo = (bound: number): number =>
    bySize.reduce((sum, count, size) => (2 ** size <= bound ? sum + count : sum), 0);
  const buckets = BOUNDS.map((bound): Sample => {
    const le = Number.isFinite(bound) ? bound : '+Inf';
    return { suffix: '_bucket', labels: { le }, value: upTo(bound) };
  });
  return [
    {
      name: 'wavetank_commit_members',
      help: 'Transactions in each one-round commit that this node has begun.',
      type: 'histogram',
      samples: [
        ...buckets,
        { suffix: '_sum', value: members },
        { suffix: '_count', value: upTo(Number.POSITIVE_INFINITY) },
      ],
    },
    counter(
      'wavetank_commit_wait_seconds_total',
      'Time for which those transactions have waited for their commits to begin.',
      waitedMs / 1_000,
    ),
    gauge(
      'wavetank_script_keys_claimed',
      'Keys that scripts of this node are committing. Its other scripts with such a key wait.',
      scripts?.claims.size ?? 0,
    ),
  ];
}
