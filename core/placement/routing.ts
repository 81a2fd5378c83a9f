/** Which partition an operation goes to: by the ranges of a registered key space, and else by hash. */

import type { GroupId } from '../machine/units.js';
import type { Operation } from '../operations/command.js';
import { groupOfOperation } from '../operations/operation.js';
import { endsWithin, lowestOf, type Bounded } from '../keys/key-span.js';
import { headOf, mapVersion, rangeAt, type PartitionMap } from './partition-map.js';
import { bucketNamed, keySpaceOf, partitionOfKey, partitionOfKeySpace } from '../keys/partition-of-key.js';
import type { LockNeed } from '../operations/transaction-command.js';

/** Ephemeral keys are in their leader's memory and could not move, so they stay in the hashed partition. */
interface InSpace {
  readonly ephemeral?: true;
}

export function routeKey(map: PartitionMap, key: string, { ephemeral }: InSpace = {}): GroupId {
  const range = ephemeral === true || mapVersion(map) === 0 ? undefined : rangeAt(map, keySpaceOf(key), key);
  return range?.partition ?? partitionOfKey(key, map.pool);
}

/** The partition to which an operation is sent. For a scan of a registered key space, that is the partition in which the scan begins. */
export function routeOperation(map: PartitionMap, operation: Operation): GroupId {
  if (mapVersion(map) === 0) return groupOfOperation(operation, map.pool);
  let partition: GroupId | undefined;
  if (operation.type === 'Scan') {
    if (operation.group === undefined) partition = firstPart(map, operation)?.partition;
  } else if ('key' in operation && !('ephemeral' in operation && operation.ephemeral === true)) {
    partition = rangeAt(map, keySpaceOf(operation.key), operation.key)?.partition;
  }
  return partition ?? groupOfOperation(operation, map.pool);
}

/** The part of a scan or a lock that lies in one range, and what follows it. */
export interface RangePart<T> {
  readonly partition: GroupId;
  readonly part: T;
  readonly rest: T | undefined;
}

/** Splits a scan or a lock at the end of the first range that it touches. Undefined unless its prefix names a registered key space. */
export function firstPart<T extends Bounded & InSpace>(
  map: PartitionMap,
  whole: T,
): RangePart<T> | undefined {
  if (whole.ephemeral === true) return undefined;
  const range = rangeAt(map, bucketNamed(whole.prefix), lowestOf(whole));
  if (range === undefined) return undefined;
  const { partition, end } = range;
  if (endsWithin(range, whole)) return { partition, part: whole, rest: undefined };
  const part = { ...whole, to: { key: end, inclusive: false } };
  return { partition, part, rest: { ...whole, from: { key: end, inclusive: true } } };
}

/** The partition for a lock on persistent keys. For a lock that spans several ranges, it is the partition of the first range. */
export function routeLock(map: PartitionMap, need: LockNeed): GroupId {
  if (need.type === 'KeyLock') return routeKey(map, need.key);
  return firstPart(map, need)?.partition ?? partitionOfKeySpace(bucketNamed(need.prefix), map.pool);
}

/** Whether a scan or a request for locks was made for an older map than this one, and must be made anew. */
export function isOutdated(map: PartitionMap, operation: Operation): boolean {
  if (mapVersion(map) === 0 || ('ephemeral' in operation && operation.ephemeral === true)) return false;
  if (operation.type === 'AcquireTransactionLocks') {
    return operation.needs.some(
      (need) =>
        routeLock(map, need) !== operation.group ||
        (need.type !== 'KeyLock' && firstPart(map, need)?.rest !== undefined),
    );
  }
  if (operation.type !== 'Scan') return false;
  const { group, inRange, afterMove = 0 } = operation;
  if (group !== undefined && inRange !== true) return afterMove < headOf(map).lastMove;
  const first = firstPart(map, operation);
  return first?.partition !== group || first?.rest !== undefined;
}
