/** One view of a cluster, assembled from the status reports of its nodes. */

import type { NodeReport } from '../../store/client/status-client.js';

export interface ReplicaView {
  readonly node: number;
  readonly role: string;
  /** The leader as this node knows it; 0 for none. */
  readonly leader: number;
  readonly term: number;
  readonly commit: number;
  readonly applied: number;
  readonly keys: number;
  readonly digest: number;
}

export interface PartitionView {
  readonly partition: number;
  /**
   * The leader in the newest term that any node knows. If the leader itself was not reached, another node's report is used. 0 if
   * that term has no known leader.
   */
  readonly leader: number;
  readonly term: number;
  /** The replicas, ordered by node. */
  readonly replicas: readonly ReplicaView[];
  /**
   * `differ` if two replicas applied the same entries but have different states, which must never happen. `no quorum` while no
   * majority follows a leader.
   */
  readonly agreement: 'agree' | 'catching up' | 'no quorum' | 'differ';
}

/** The partitions, ordered by number. Those that no reached node knows are missing. */
export function viewPartitions(reports: readonly NodeReport[]): readonly PartitionView[] {
  const replicas = new Map<number, ReplicaView[]>();
  for (const report of reports) {
    if (report.type !== 'Reached') continue;
    const { node, groups } = report.status;
    for (const { group, role, leader, term, commit, applied, keys, digest } of groups) {
      const known = replicas.get(group) ?? [];
      known.push({ node, role, leader, term, commit, applied, keys, digest });
      replicas.set(group, known);
    }
  }
  return [...replicas].sort(([a], [b]) => a - b).map(([partition, known]) => viewPartition(partition, known));
}

function viewPartition(partition: number, unsorted: readonly ReplicaView[]): PartitionView {
  const replicas = [...unsorted].sort((a, b) => a.node - b.node);
  const term = Math.max(...replicas.map((replica) => replica.term));
  const newest = replicas.filter((replica) => replica.term === term);
  const reached = newest.find(({ role }) => role === 'leader')?.node;
  const told = newest.find((replica) => replicas.every(({ node }) => node !== replica.leader))?.leader;
  const leader = reached ?? told ?? 0;
  return { partition, leader, term, replicas, agreement: agreementOf(replicas, leader) };
}

function agreementOf(replicas: readonly ReplicaView[], leader: number): PartitionView['agreement'] {
  const digestAt = new Map<number, number>();
  for (const { applied, digest } of replicas) {
    const known = digestAt.get(applied);
    if (known !== undefined && known !== digest) return 'differ';
    digestAt.set(applied, digest);
  }
  if (leader === 0) return 'no quorum';
  return digestAt.size <= 1 ? 'agree' : 'catching up';
}
