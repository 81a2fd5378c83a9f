/** Ranges and placement for Prometheus, as far as this node knows them. */

import { sizeOfGroup } from '../../../core/actors/group-contents.js';
import type { RangeEvent } from '../../../core/actors/ranges/state.js';
import { radixForEach } from '../../../core/collections/radix-array.js';
import type { NodeState } from '../../../core/node/state.js';
import { headOf, partitionsOf, rangesOf } from '../../../core/placement/partition-map.js';
import { counter, gauge, type MetricFamily, type Sample } from '../../adapter/support/exposition.js';
import type { RangeService } from './service.js';

/** A node counts these events only while it leads the meta partition, so the sum over all nodes is the cluster's total. */
const RANGE_COUNTERS: readonly (readonly [event: RangeEvent, name: string, help: string])[] = [
  ['splits', 'splits', 'Splits that this node completed as the leader of the meta partition.'],
  ['merges', 'merges', 'Merges that this node completed as the leader of the meta partition.'],
  ['undone', 'moves_undone', 'Splits and merges that this node undid.'],
  [
    'noReliefSkips',
    'split_no_relief_skips',
    'Splits by load that were skipped because no other node could lead a half.',
  ],
  [
    'indivisibleRefusals',
    'split_indivisible_refusals',
    'Splits by load that were skipped because one key has the load.',
  ],
  ['settleSkips', 'split_settle_skips', 'Ranges that were not split because they had just changed.'],
  ['warmSkips', 'merge_warm_skips', 'Merges that were skipped because a range was busy.'],
];

export function rangeFamilies(state: NodeState, service: RangeService): readonly MetricFamily[] {
  const map = service.map();
  const { version, move } = headOf(map);
  const { gained, lost } = service.moves.counts;
  const keys: Sample[] = [];
  const bytes: Sample[] = [];
  radixForEach(state.groups, (view, group) => {
    if (group === 0) return;
    const size = sizeOfGroup(view);
    keys.push({ labels: { group }, value: size.keys });
    bytes.push({ labels: { group }, value: size.bytes });
  });
  return [
    gauge('wavetank_partition_map_version', 'The version of the partition map that this node has.', version),
    gauge('wavetank_partitions', 'Data partitions of the cluster.', partitionsOf(map).length),
    gauge('wavetank_partitions_hosted', 'Data partitions of which this node has a replica.', keys.length),
    {
      name: 'wavetank_partition_keys',
      help: 'Keys of a partition on this node, deleted ones included.',
      type: 'gauge',
      samples: keys,
    },
    {
      name: 'wavetank_partition_bytes',
      help: 'Estimated size of the keys and values of a partition on this node.',
      type: 'gauge',
      samples: bytes,
    },
    gauge('wavetank_ranges', 'Ranges of all registered key spaces.', rangesOf(map).length),
    gauge('wavetank_range_moving', 'Whether a split or a merge is under way.', move === undefined ? 0 : 1),
    ...RANGE_COUNTERS.map(([event, name, help]) =>
      counter(`wavetank_range_${name}_total`, help, state.ranges?.counts[event] ?? 0),
    ),
    counter(
      'wavetank_placement_replicas_gained_total',
      'Replicas that the partition map gave to this node.',
      gained,
    ),
    counter(
      'wavetank_placement_replicas_lost_total',
      'Replicas that the partition map moved away from this node.',
      lost,
    ),
  ];
}
