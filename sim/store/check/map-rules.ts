/**
 * Checks the partition map against the committed logs: the ranges of a key space have no gap and no overlap, each names the
 * partition that owns its keys, generations grow, and no partition id is used twice.
 */

import { emptyOrderedMap, mapSet } from '../../../core/collections/ordered-map.js';
import { describeSpan } from '../../../core/keys/key-span.js';
import type { KeyEntry } from '../../../core/operations/entries.js';
import type {
  MapHead,
  PartitionRecord,
  RangeDescriptor,
  RangeMove,
} from '../../../core/placement/map-records.js';
import { headOf, mapIn, partitionRecords, rangesOf } from '../../../core/placement/partition-map.js';
import { PropertyBroken } from '../../world/state.js';
import { liesIn, ownsAllAt, ownsAt } from './reference/ownership.js';
import type { Cluster, Reference } from './reference/state.js';
import { latest } from './reference/timeline.js';

/** The newest committed version of the map. */
export interface KnownMap {
  readonly head: MapHead;
  readonly ranges: readonly RangeDescriptor[];
  readonly partitions: readonly PartitionRecord[];
}

export function readMap({ pool }: Cluster, meta: Reference | undefined): KnownMap {
  let keys = emptyOrderedMap<KeyEntry>();
  for (const name of meta?.map.keys() ?? []) {
    const record = meta && latest(meta.map, name);
    if (record !== undefined && record.value !== null) keys = mapSet(keys, name, record as KeyEntry);
  }
  const map = mapIn(pool, { keys });
  return { head: headOf(map), ranges: rangesOf(map), partitions: partitionRecords(map) };
}

/** @throws PropertyBroken if `after` may not follow `before`. */
export function checkMap(cluster: Cluster, before: KnownMap, after: KnownMap): void {
  checkCover(after);
  checkGenerations(before, after);
  checkIds(cluster, before, after);
  checkOwners(cluster, after);
}

function broken(property: string, { head }: KnownMap, detail: string): never {
  throw new PropertyBroken(property, `version ${head.version} of the partition map: ${detail}`);
}

function checkCover(map: KnownMap): void {
  map.ranges.forEach((range, i) => {
    const { keySpace, start, end } = range;
    const [previous, next] = [map.ranges[i - 1], map.ranges[i + 1]];
    const begins = previous?.keySpace === keySpace ? start !== '' && previous.end === start : start === '';
    const ends = next?.keySpace === keySpace ? end > start : end === '';
    if (!begins || !ends) broken('ranges have no gap and no overlap', map, `see ${describeSpan(range)}`);
  });
}

function checkGenerations(before: KnownMap, after: KnownMap): void {
  for (const range of after.ranges) {
    for (const old of before.ranges) {
      const overlaps =
        old.keySpace === range.keySpace &&
        (old.end === '' || range.start < old.end) &&
        (range.end === '' || old.start < range.end);
      const isSame = old.start === range.start && old.end === range.end && old.partition === range.partition;
      if (overlaps && range.generation < old.generation + Number(!isSame))
        broken('generations grow', after, `${describeSpan(range)} has generation ${range.generation}`);
    }
  }
}

function checkIds({ pool }: Cluster, before: KnownMap, after: KnownMap): void {
  const { nextPartition } = after.head;
  if (nextPartition < before.head.nextPartition)
    broken('ids are not reused', after, `the next id falls to ${nextPartition}`);
  for (const { id } of after.partitions) {
    const isNew = id > pool && !before.partitions.some((old) => old.id === id);
    if (id >= nextPartition || (isNew && id < before.head.nextPartition))
      broken('ids are not reused', after, `partition ${id} is new, or the next id is ${nextPartition}`);
  }
  for (const range of after.ranges) {
    if (range.partition > pool && !after.partitions.some(({ id }) => id === range.partition))
      broken('a key has one owner', after, `${describeSpan(range)} is on a partition that does not exist`);
  }
}

/**
 * Checks that the partitions agree with the map about who owns each key. Keys that a move is copying are exempt: they may have
 * another owner, or none.
 */
function checkOwners({ references }: Cluster, map: KnownMap): void {
  const { move } = map.head;
  const isMoving = (key: string): boolean => move?.phase === 'copying' && liesIn(move.span, key);
  references.forEach((reference, group) => {
    for (const { keySpace, start } of reference?.moves ?? []) {
      const key = start === '' ? `${keySpace}/` : start;
      const named = map.ranges.find((range) => liesIn(range, key))?.partition;
      const isOwner = named === undefined ? reference?.isHome(key) : named === group;
      if (reference !== undefined && !isMoving(key) && ownsAt(reference, key, Infinity) !== isOwner)
        broken('a key has one owner', map, `it disagrees with partition ${group} about "${key}"`);
    }
  });
  for (const range of map.ranges) {
    const reference = references[range.partition];
    if (reference === undefined || !ownsRange(reference, range, move))
      broken('a key has one owner', map, `partition ${range.partition} does not own ${describeSpan(range)}`);
  }
}

function ownsRange(reference: Reference, range: RangeDescriptor, move: RangeMove | undefined): boolean {
  const { keySpace, start } = range;
  const isLeaving =
    move?.phase === 'copying' && move.source === range.partition && move.span.keySpace === keySpace;
  if (isLeaving && move.span.start === start) return true;
  const end = isLeaving ? move.span.start : range.end;
  const to = end === '' ? undefined : { key: end, inclusive: false };
  return ownsAllAt(reference, keySpace, { prefix: '', from: { key: start, inclusive: true }, to }, Infinity);
}
