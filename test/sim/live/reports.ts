/** Reports of a node, for tests that need no real one. */

import type { LiveMember, LivePartition, LiveReport } from '../../../sim/live/report.js';

export function member(node: number, more: Partial<LiveMember> = {}): LiveMember {
  return { node, address: `host-${node}:1`, status: 'voter', isReachable: true, isAvoided: false, ...more };
}

export function replica(more: Partial<LivePartition> = {}): LivePartition {
  const indexes = { term: 1, lastIndex: 0, commitIndex: 0, appliedIndex: 0, keys: 0 };
  return {
    partition: 1,
    leader: 2,
    replicas: [1, 2, 3],
    role: 'follower',
    followers: [],
    ...indexes,
    ...more,
  };
}

/** Node 1 follows node 2. */
export function reportAt(uptimeMs: number, more: Partial<LiveReport> = {}): LiveReport {
  return {
    wavetank: 'live',
    format: 2,
    node: 1,
    version: '0.0.0',
    atMs: 3_723_000 + uptimeMs,
    run: 'first',
    uptimeMs,
    system: { type: 'replicated', name: 'seats', reads: [] },
    notices: [],
    members: [member(1), member(2), member(3)],
    partitions: [replica()],
    otherPartitions: [],
    disk: null,
    hotKeys: [],
    latencies: [],
    failures: [],
    events: [],
    ...more,
  };
}
