/**
 * The partition map: the ranges of registered key spaces, and where partitions are to be.
 *
 * Each record is a reserved key of the meta partition, so a lookup and a change cost the height of a tree, and the map is replicated, versioned and
 * checkpointed with that group. The map only routes: a partition decides by its own state which keys it serves.
 */

import { hexadecimal } from '../collections/hexadecimal.js';
import {
  emptyOrderedMap,
  mapDelete,
  mapFloor,
  mapForEach,
  mapGet,
  type OrderedMap,
} from '../collections/ordered-map.js';
import type { KeySpan } from '../keys/key-span.js';
import { assert } from '../machine/assert.js';
import { groupId, type GroupId } from '../machine/units.js';
import type { KeyEntry } from '../operations/entries.js';
import {
  MAP_HEAD_KEY,
  MAP_PREFIX,
  type ChangeMapOperation,
  type MapWrite,
} from '../operations/range-command.js';
import { decoded, encoded } from '../wire/fields.js';
import type { Codec } from '../wire/schema/field.js';
import { MAP_HEAD, PARTITION_RECORD, RANGE_DESCRIPTOR } from './map-codecs.js';
import type { MapHead, PartitionRecord, RangeDescriptor } from './map-records.js';

export interface PartitionMap {
  /** The number of hashed partitions: 1 … pool. */
  readonly pool: number;
  /** The keys of the meta partition. */
  readonly keys: OrderedMap<KeyEntry>;
}

const RANGES = `${MAP_PREFIX}range/`;
const PARTITIONS = `${MAP_PREFIX}partition/`;

/**
 * The partition map in a state of the meta partition.
 *
 * @param meta absent if the cluster has no meta partition; the map is then empty.
 */
export function mapIn(pool: number, meta?: Pick<PartitionMap, 'keys'>): PartitionMap {
  return { pool, keys: meta?.keys ?? emptyOrderedMap() };
}

/** The version of the map, without decoding anything; 0 while there is none. */
export function mapVersion({ keys }: Pick<PartitionMap, 'keys'>): number {
  return keys.size === 0 ? 0 : (mapGet(keys, MAP_HEAD_KEY)?.revision ?? 0);
}

export function headOf({ pool, keys }: PartitionMap): MapHead {
  const entry = mapGet(keys, MAP_HEAD_KEY);
  if (entry !== undefined) return recordIn(entry, MAP_HEAD);
  return { version: 0, nextPartition: pool + 1, lastMove: 0, changed: [], retiring: [], unregistering: [] };
}

function recordIn<T>({ value }: KeyEntry, { read }: Codec<T>): T {
  assert(value instanceof Uint8Array, () => 'a record of the partition map has no value');
  const record = decoded(value, 'a record of the partition map', read);
  assert(record.ok, () => (record.ok ? '' : record.reason));
  return record.value;
}

// Reading the key ranges in the map.

/**
 * The key prefix of a key space's ranges in the map. The length of the name comes first, so that the ranges of one key space are
 * adjacent.
 */
function spaceName(keySpace: string): string {
  return RANGES + hexadecimal(keySpace.length, 8) + keySpace;
}

function rangeName({ keySpace, start }: Pick<KeySpan, 'keySpace' | 'start'>): string {
  return spaceName(keySpace) + start;
}

/** The range of a key space that contains `key`; undefined for a key space that is not registered. */
export function rangeAt(map: PartitionMap, keySpace: string, key: string): RangeDescriptor | undefined {
  if (mapVersion(map) === 0) return undefined;
  const name = spaceName(keySpace);
  const found = mapFloor(map.keys, name + key);
  return found?.key.startsWith(name) === true ? recordIn(found.value, RANGE_DESCRIPTOR) : undefined;
}

export function isRegistered({ keys }: PartitionMap, keySpace: string): boolean {
  return keys.size > 0 && mapGet(keys, spaceName(keySpace)) !== undefined;
}

/** The ranges of one key space, or of all, in order. */
export function rangesOf(map: PartitionMap, keySpace?: string): readonly RangeDescriptor[] {
  return recordsUnder(map, keySpace === undefined ? RANGES : spaceName(keySpace), RANGE_DESCRIPTOR);
}

/** The range after `after`, in the order of the ranges of all key spaces. Without `after`, the very first range. */
export function rangeAfter({ keys }: PartitionMap, after?: KeySpan): RangeDescriptor | undefined {
  let found: RangeDescriptor | undefined;
  const visit = (name: string, entry: KeyEntry): boolean => {
    if (name.startsWith(RANGES)) found = recordIn(entry, RANGE_DESCRIPTOR);
    return false;
  };
  mapForEach(keys, visit, after === undefined ? RANGES : `${rangeName(after)}\0`);
  return found;
}

/** The range of the same key space that ends where this one begins. */
export function rangeBefore({ keys }: PartitionMap, range: KeySpan): RangeDescriptor | undefined {
  const found =
    range.start === '' ? undefined : mapFloor(mapDelete(keys, rangeName(range)), rangeName(range));
  return found && recordIn(found.value, RANGE_DESCRIPTOR);
}

function recordsUnder<T>({ keys }: PartitionMap, prefix: string, codec: Codec<T>): readonly T[] {
  const records: T[] = [];
  mapForEach(
    keys,
    (name, entry) => name.startsWith(prefix) && records.push(recordIn(entry, codec)) > 0,
    prefix,
  );
  return records;
}

// Reading the records of partitions in the map.

function partitionName(id: GroupId): string {
  return PARTITIONS + hexadecimal(id, 8);
}

export function partitionRecord({ keys }: PartitionMap, id: GroupId): PartitionRecord | undefined {
  const entry = keys.size === 0 ? undefined : mapGet(keys, partitionName(id));
  return entry === undefined ? undefined : recordIn(entry, PARTITION_RECORD);
}

/** The version of the map that last wrote the record of the partition; 0 for none. */
export function versionOfRecord({ keys }: PartitionMap, id: GroupId): number {
  return mapGet(keys, partitionName(id))?.revision ?? 0;
}

export function partitionRecords(map: PartitionMap): readonly PartitionRecord[] {
  return recordsUnder(map, PARTITIONS, PARTITION_RECORD);
}

/** All data partitions, in ascending order. */
export function partitionsOf({ pool, keys }: PartitionMap): readonly GroupId[] {
  const ids = Array.from({ length: pool }, (_, i) => groupId(i + 1));
  const visit = (name: string): boolean =>
    name.startsWith(PARTITIONS) && ids.push(groupId(Number.parseInt(name.slice(PARTITIONS.length), 16))) > 0;
  mapForEach(keys, visit, partitionName(groupId(pool + 1)));
  return ids;
}

/** Maps never change, so their partitions are counted once. */
const counts = new WeakMap<PartitionMap['keys'], number>();

export function countPartitions(map: PartitionMap): number {
  if (map.keys.size === 0) return map.pool;
  const count = counts.get(map.keys) ?? partitionsOf(map).length;
  counts.set(map.keys, count);
  return count;
}

/** Whether the partition existed once and is gone for ever. */
export function isRemoved(map: PartitionMap, id: GroupId): boolean {
  return id > map.pool && mapGet(map.keys, partitionName(id)) === undefined && id < headOf(map).nextPartition;
}

// Changing the map.

export interface MapChange {
  /** `move: undefined` ends the move. */
  readonly head?: Partial<Omit<MapHead, 'version' | 'changed' | 'move'>> & {
    readonly move?: MapHead['move'] | undefined;
  };
  readonly ranges?: readonly RangeDescriptor[];
  readonly removedRanges?: readonly KeySpan[];
  readonly partitions?: readonly PartitionRecord[];
  readonly removedPartitions?: readonly GroupId[];
}

/** The operation that makes the next version of this map. It has no effect on any other version. */
export function changeOf(map: PartitionMap, change: MapChange): ChangeMapOperation {
  const { ranges = [], removedRanges = [], partitions = [], removedPartitions = [] } = change;
  const { move, ...rest } = { ...headOf(map), ...change.head };
  const version = mapVersion(map);
  const changed = [...partitions.map(({ id }) => id), ...removedPartitions];
  const head: MapHead = { ...rest, version: version + 1, changed, ...(move && { move }) };
  const records: MapWrite[] = [
    { key: MAP_HEAD_KEY, value: encoded(head, MAP_HEAD.write) },
    ...removedRanges.map((range) => ({ key: rangeName(range), value: null })),
    ...ranges.map((range) => ({ key: rangeName(range), value: encoded(range, RANGE_DESCRIPTOR.write) })),
    ...removedPartitions.map((id) => ({ key: partitionName(id), value: null })),
    ...partitions.map((one) => ({ key: partitionName(one.id), value: encoded(one, PARTITION_RECORD.write) })),
  ];
  return { type: 'ChangeMap', version, records };
}
