/** Messages, commands and records of replica placement: random ones, and each as the schema has it. */

import * as fc from 'fast-check';
import type { StoredReplica } from '../../../core/messages/disk.js';
import {
  NODE_LIVENESSES,
  PLANNED_MOVE_KINDS,
  REPLICA_ROLES,
  type PlacementCommand,
  type PlacementReport,
} from '../../../core/messages/placement-admin.js';
import type { PlacementMessage } from '../../../core/messages/placement-messages.js';

const count = fc.maxSafeNat() as fc.Arbitrary<never>;
const id = fc.integer({ min: 1, max: 2 ** 31 - 1 }) as fc.Arbitrary<never>;
const flag = fc.boolean();
const text = fc.string();
const some = <T>(each: fc.Arbitrary<T>) => fc.array(each, { maxLength: 3 });
const named = <T extends string>(type: T) => fc.constant(type);

export const placementMessage: fc.Arbitrary<PlacementMessage> = fc.oneof(
  fc.record({ type: named('RouteAsk'), groups: some(id) }),
  fc.record({
    type: named('RouteAnswer'),
    replicas: some(fc.record({ group: id, term: count, isLeader: flag, applied: count, removedAt: count })),
  }),
  fc.record({ type: named('LoadAsk') }),
  fc.record({
    type: named('LoadReport'),
    zone: text,
    diskBytes: count,
    freeDiskBytes: count,
    partitions: some(
      fc.record({
        group: id,
        term: count,
        commit: count,
        keys: count,
        bytes: count,
        voters: some(id),
        learners: some(id),
        isCommitted: flag,
      }),
    ),
  }),
);

export const placementCommand: fc.Arbitrary<PlacementCommand> = fc.oneof(
  fc.record({ type: named('SetReplicationFactor'), partition: count, replicationFactor: count }),
  fc.record({ type: named('MoveReplica'), partition: count, from: count, to: count }),
  fc.record({ type: named('ReportPlacement'), isDryRun: flag }),
);

export const placementReport: fc.Arbitrary<PlacementReport> = fc.record({
  mapVersion: count,
  replicationFactor: count,
  isRebalancing: flag,
  isBalancingLeaders: flag,
  nodes: some(
    fc.record({
      node: id,
      liveness: fc.constantFrom(...NODE_LIVENESSES),
      isLeaving: flag,
      zone: text,
      diskBytes: count,
      freeDiskBytes: count,
    }),
  ),
  partitions: some(
    fc.record({
      partition: id,
      generation: count,
      isRetiring: flag,
      replicationFactor: count,
      isPlaced: flag,
      replicas: some(fc.record({ node: id, role: fc.constantFrom(...REPLICA_ROLES) })),
      leader: count,
      keys: count,
      bytes: count,
      writesPerSecond: count,
      isMoving: flag,
      reason: text,
    }),
  ),
  planned: some(
    fc.record({
      partition: id,
      kind: fc.constantFrom(...PLANNED_MOVE_KINDS),
      from: count,
      to: count,
      reason: text,
    }),
  ),
  blocked: some(fc.record({ partition: id, reason: text })),
});

export const storedReplica: fc.Arbitrary<StoredReplica> = fc.record({
  type: named('Replica'),
  isPurged: flag,
  founders: some(id),
  mapVersion: count,
  progress: count,
  lastIndex: count,
  lastTerm: count,
});

/** A message or a command is the field that has the name of its type. */
export function placementField({ type, ...fields }: PlacementMessage | PlacementCommand) {
  return { [type.charAt(0).toLowerCase() + type.slice(1)]: fields };
}

export function placementReportObject({ nodes, partitions, planned, ...rest }: PlacementReport) {
  return {
    ...rest,
    nodes: nodes.map((node) => ({ ...node, liveness: NODE_LIVENESSES.indexOf(node.liveness) })),
    partitions: partitions.map((partition) => ({
      ...partition,
      replicas: partition.replicas.map(({ node, role }) => ({ node, role: REPLICA_ROLES.indexOf(role) })),
    })),
    planned: planned.map((move) => ({ ...move, kind: PLANNED_MOVE_KINDS.indexOf(move.kind) })),
  };
}
