/** The threads of a node for Prometheus. */

import { radixForEach } from '../../../core/collections/radix-array.js';
import { META_GROUP } from '../../../core/placement/roster.js';
import { MAIN_THREAD } from '../../../core/messages/thread-post.js';
import type { NodeState } from '../../../core/node/state.js';
import { counter, gauge, type MetricFamily } from '../../adapter/support/exposition.js';

/** @param busyMs the total busy time of each thread, the main thread first. */
export function threadFamilies(
  state: NodeState,
  busyMs: readonly number[],
  moves: number,
): readonly MetricFamily[] {
  const partitions = busyMs.map(() => 0);
  radixForEach(state.groups, ({ away }, id) => {
    const thread = away?.thread ?? MAIN_THREAD;
    if (id !== META_GROUP) partitions[thread] = (partitions[thread] ?? 0) + 1;
  });
  return [
    gauge('wavetank_threads', 'Threads that may have partitions, the main thread included.', busyMs.length),
    {
      name: 'wavetank_thread_partitions',
      help: 'Data partitions on a thread; 0 is the main thread.',
      type: 'gauge',
      samples: partitions.map((value, thread) => ({ labels: { thread }, value })),
    },
    {
      name: 'wavetank_thread_busy_seconds_total',
      help: 'Time in which a thread did not wait for work.',
      type: 'counter',
      samples: busyMs.map((ms, thread) => ({ labels: { thread }, value: ms / 1_000 })),
    },
    counter('wavetank_thread_moves_total', 'Moves of a partition from one thread to another.', moves),
  ];
}
