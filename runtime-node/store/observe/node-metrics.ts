/** Metrics from a node's state: the Raft state of each group, and queue lengths. They are computed on request. */

import { clockStatusOf } from '../../../core/clock/cluster-time.js';
import { radixForEach } from '../../../core/collections/radix-array.js';
import { NO_NODE } from '../../../core/machine/units.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import { isHostedBy } from '../../../core/node/status.js';
import { usageOfNode } from '../../../core/node/threads/shares.js';
import { gauge, type MetricFamily, type Sample } from '../../adapter/support/exposition.js';
import type { WorkCounts } from '../node-host.js';
import { commitFamilies } from './commit-metrics.js';
import { workFamilies } from './work-counts.js';

interface GroupGauge {
  readonly name: string;
  readonly help: string;
  readonly valueOf: (group: GroupState) => number;
}

const GROUP_GAUGES: readonly GroupGauge[] = [
  {
    name: 'wavetank_raft_is_leader',
    help: 'Whether this node leads the group.',
    valueOf: ({ raft }) => (raft.role === 'leader' ? 1 : 0),
  },
  {
    name: 'wavetank_raft_leader_node',
    help: 'The node that leads the group, as far as this one knows; 0 for nobody.',
    valueOf: ({ raft }) => nodeOfMember(raft.leader),
  },
  { name: 'wavetank_raft_term', help: 'The term of the group.', valueOf: ({ raft }) => raft.term },
  {
    name: 'wavetank_raft_asleep',
    help: 'Whether the group is quiescent, because nothing happens in it.',
    valueOf: ({ raft }) => (raft.rest.asleep ? 1 : 0),
  },
  {
    name: 'wavetank_raft_commit_index',
    help: 'The newest log entry that is known to be committed.',
    valueOf: ({ raft }) => raft.commit,
  },
  {
    name: 'wavetank_raft_applied_lag',
    help: 'Committed entries that are not applied here yet.',
    valueOf: ({ raft, partition }) => raft.commit - partition.applied,
  },
  {
    name: 'wavetank_raft_uncommitted_entries',
    help: 'Entries of the log that are not known to be committed.',
    valueOf: ({ raft }) => raft.log.lastIndex - raft.commit,
  },
  {
    name: 'wavetank_raft_uncommitted_bytes',
    help: 'Bytes that the leader has proposed and that are not committed; 0 elsewhere.',
    valueOf: ({ raft }) => raft.uncommittedBytes,
  },
  {
    name: 'wavetank_raft_log_entries',
    help: 'Entries in the log after its snapshot.',
    valueOf: ({ raft }) => raft.log.lastIndex - raft.log.baseIndex,
  },
];

export interface NodeReadings {
  readonly state: NodeState;
  /** Requests that the machine has not answered. */
  readonly waiting: number;
  readonly work: Readonly<WorkCounts>;
}

export function nodeFamilies({ state, waiting, work }: NodeReadings): readonly MetricFamily[] {
  const groups: GroupState[] = [];
  radixForEach(state.groups, (group) => groups.push(group));
  const ofGroups = GROUP_GAUGES.map(({ name, help, valueOf }): MetricFamily => {
    const samples = groups.map((group): Sample => ({
      labels: { group: group.raft.group },
      value: valueOf(group),
    }));
    return { name, help, type: 'gauge', samples };
  });
  const usage = usageOfNode(state);
  return [
    ...ofGroups,
    ...workFamilies(work),
    gauge(
      'wavetank_partitions_without_leader',
      'Partitions of this node for which it knows no leader.',
      groups.filter(({ raft }) => raft.leader === NO_NODE && isHostedBy(state, raft.group)).length,
    ),
    gauge(
      'wavetank_clock_ahead_seconds',
      "By how much this node's wall clock is ahead of the clocks of a majority; negative for behind.",
      clockStatusOf(state.time).aheadMs / 1_000,
    ),
    gauge('wavetank_queue_requests', 'Requests that the machine has not answered.', waiting),
    gauge(
      'wavetank_queue_writes',
      'Writes to the disk that are issued and not durable yet.',
      state.lastWrite - state.durableWrite,
    ),
    gauge(
      'wavetank_transactions_open',
      'Sessions that this node keeps, those of scripts included.',
      state.coordination?.sessionCount ?? 0,
    ),
    {
      name: 'wavetank_transactions_deadlocks_total',
      help: 'Sessions of this node that were aborted to end a deadlock.',
      type: 'counter',
      samples: [{ value: state.coordination?.deadlocks ?? 0 }],
    },
    ...commitFamilies(state),
    gauge(
      'wavetank_keys_memory_bytes',
      'An upper estimate of the memory that keys and their small values take.',
      usage.keyBytes,
    ),
    gauge('wavetank_values_memory_bytes', 'Bytes of separated values that are in memory.', usage.valueBytes),
    gauge(
      'wavetank_values_unwritten_bytes',
      'Bytes of separated values that are only in memory and in the log.',
      usage.unwrittenValueBytes,
    ),
    gauge(
      'wavetank_values_reads_waiting',
      'Reads that wait for values from the disk.',
      usage.waitingValueReads,
    ),
    gauge('wavetank_snapshots_writing', 'Snapshots that this node writes.', usage.snapshotsWriting),
    gauge('wavetank_snapshots_sending', 'Snapshots that this node sends.', usage.snapshotsSending),
    gauge('wavetank_snapshots_receiving', 'Snapshots that this node receives.', usage.snapshotsReceiving),
  ];
}
