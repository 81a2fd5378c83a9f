/** The map by which clients find the partition of a name and the node that leads it. */

import { RESERVED_KEY_PREFIX } from '../../../core/operations/key-value-command.js';
import { SEQUENCE_KEY_PREFIX } from '../../../core/operations/sequence-command.js';
import { mapVersion, partitionsOf } from '../../../core/placement/partition-map.js';
import { FIRST_PARTITION } from '../../../core/keys/partition-of-key.js';
import { xxHash32 } from '../../../core/keys/xxhash32.js';
import type { RangeDescriptor, RoutingMode } from '../protocol/range-answers.js';
import { mapOf } from '../ranges/service.js';
import type { ApiBackend } from './backend.js';
import { keySpacesFor } from './ranges.js';
import type { RequestReader } from './request-reader.js';

export interface RoutingMap {
  /** Whether the map is usable. */
  readonly initialized: boolean;
  readonly schemaVersion: number;
  readonly hashAlgorithm: string;
  readonly prefixSeparator: string;
  readonly groupSeparator: string;
  readonly hashPoolSize: number;
  readonly hashPartitionOffset: number;
  readonly sequenceStorageKeyFormat: string;
  readonly reservedKeyPrefix: string;
  readonly localEndpoint: string;
  /** A number that changes when a partition's leader changes, and grows with the version of the partition map. */
  readonly snapshotVersion: number;
  readonly coherent: boolean;
  /** The key spaces that are placed by ranges. */
  readonly keySpaces: readonly RoutedKeySpace[];
  readonly leaders: readonly PartitionLeader[];
}

export interface RoutedKeySpace {
  readonly keySpace: string;
  readonly routingMode: RoutingMode;
  readonly ranges: readonly RangeDescriptor[];
}

export interface PartitionLeader {
  readonly partitionId: number;
  /** The leader's base URL for clients; empty if it is unknown. */
  readonly endpoint: string;
}

/** The number of low bits of `snapshotVersion` that hold a hash of the leaders. The whole number must stay below 2^53. */
const LEADER_BITS = 24;

export function routingMap(backend: ApiBackend, reader: RequestReader): RoutingMap {
  const map = mapOf(backend);
  const leaders = partitionsOf(map).map((group): PartitionLeader => ({
    partitionId: group,
    endpoint: backend.routeOf(group)?.endpoint ?? '',
  }));
  const keySpaces = keySpacesFor(backend, reader.text('keySpace')).map(
    ({ descriptors: ranges, ...space }) => ({
      ...space,
      ranges,
    }),
  );
  const content = leaders.map(({ endpoint }) => endpoint).join('\n');
  return {
    initialized: backend.health().initialized,
    schemaVersion: 1,
    hashAlgorithm: 'kahuna.placement-group-jump-xxh32-v1',
    prefixSeparator: '/',
    groupSeparator: '|',
    hashPoolSize: backend.partitions,
    hashPartitionOffset: FIRST_PARTITION,
    sequenceStorageKeyFormat: `${SEQUENCE_KEY_PREFIX}{0}`,
    reservedKeyPrefix: RESERVED_KEY_PREFIX,
    localEndpoint: backend.clientUrl(),
    snapshotVersion:
      mapVersion(map) * 2 ** LEADER_BITS +
      (xxHash32(new TextEncoder().encode(content), 0) >>> (32 - LEADER_BITS)),
    coherent: true,
    keySpaces,
    leaders,
  };
}
