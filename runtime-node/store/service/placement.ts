/** Describes which nodes have the replicas of each partition, in the format of Kahuna's API. */

import { setTimeout as sleep } from 'node:timers/promises';

import type { GroupId } from '../../../core/machine/units.js';
import type { AdminAnswer } from '../../../core/messages/admin.js';
import type {
  PartitionPlacement as Reported,
  ReplicaPlacement,
} from '../../../core/messages/placement-admin.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import { headOf, mapVersion, partitionRecord, partitionsOf } from '../../../core/placement/partition-map.js';
import type {
  PartitionPlacement,
  PartitionState,
  Placement,
  ReplicaRole,
} from '../protocol/range-answers.js';
import type { HealthStatus, ServerStatus } from '../protocol/server-status.js';
import { mapOf } from '../ranges/service.js';
import { askAdmin } from './admin-request.js';
import type { ClusterBackend } from './cluster-backend.js';

/** The part of the backend that a server and an embedded node share. */
export interface PlacementBackend extends Pick<ClusterBackend, 'admin' | 'partitions' | 'ranges'> {
  health(): Pick<HealthStatus, 'initialized'>;
  status(): Pick<ServerStatus, 'peerAddress' | 'groups'>;
}

export const REPLICA_ROLES: Readonly<Record<ReplicaPlacement['role'], ReplicaRole>> = {
  voter: 'Voter',
  learner: 'Learner',
  removing: 'Removing',
};

/**
 * The generation that clients see. It is one higher than the stored one, so that a partition without a record in the map has 1,
 * and 0 appears only in a refusal.
 */
export function placementGeneration(recordGeneration: number): number {
  return recordGeneration + 1;
}

export function stateOf({ isRetiring, isMoving }: Pick<Reported, 'isRetiring' | 'isMoving'>): PartitionState {
  if (isRetiring) return 'Draining';
  return isMoving ? 'Moving' : 'Active';
}

/**
 * The timeout for the placement report. It is short, because without a leader of the meta partition the node would wait for the
 * full request timeout.
 */
const REPORT_TIMEOUT_MS = 2_000;

function reportInTime(backend: PlacementBackend): Promise<AdminAnswer | undefined> {
  const report = askAdmin(backend, { type: 'ReportPlacement', isDryRun: false });
  return Promise.race([report, sleep(REPORT_TIMEOUT_MS, undefined, { ref: false })]);
}

/**
 * Lists the replicas as the partitions' leaders report them. Without that report, it lists the intended replicas from this node's
 * partition map and member list.
 */
export async function describePlacement(backend: PlacementBackend): Promise<Placement> {
  const hasMap = mapVersion(mapOf(backend)) > 0;
  const [{ report }, asked] = await Promise.all([
    askAdmin(backend, { type: 'ListMembers' }),
    hasMap ? reportInTime(backend) : undefined,
  ]);
  const map = mapOf(backend);
  const { retiring } = headOf(map);
  const { groups, peerAddress } = backend.status();
  const { replicationFactor = 0, rebalancerEnabled = false } = backend.ranges ?? {};
  const members = (report?.roster.members ?? []).map((member) => ({
    ...member,
    node: nodeOfMember(member.node),
  }));
  const addresses = new Map(members.map(({ node, address }) => [node, address]));
  const reported = new Map(asked?.placement?.partitions.map((one) => [one.partition, one]));
  const hosted = new Set(groups.map(({ group }) => group));
  const unsettled = new Set(report?.unsettled);

  function describe(id: GroupId): PartitionPlacement {
    const record = partitionRecord(map, id);
    const wanted =
      record?.replicas.map((member) => ({ node: nodeOfMember(member), role: 'voter' as const })) ?? [];
    const known = reported.get(id);
    const replicas: readonly ReplicaPlacement[] = known?.replicas ?? (wanted.length > 0 ? wanted : members);
    return {
      partitionId: id,
      state: stateOf(known ?? { isRetiring: retiring.includes(id), isMoving: unsettled.has(id) }),
      generation: placementGeneration(record?.generation ?? 0),
      effectiveReplicationFactor: record?.replicationFactor || replicationFactor,
      hostedLocally: hosted.has(id),
      replicas: replicas.map(({ node, role }) => ({
        endpoint: addresses.get(node) ?? '',
        role: REPLICA_ROLES[role],
      })),
    };
  }

  const partitions = partitionsOf(map).map(describe);
  return {
    replicationFactor,
    rebalancerEnabled,
    initialized: backend.health().initialized,
    localEndpoint: peerAddress,
    hostedPartitionCount: partitions.filter(({ hostedLocally }) => hostedLocally).length,
    partitions,
  };
}
