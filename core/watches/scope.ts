/** Which keys and partitions a watch covers, and which requests are valid. */

import {
  intersection,
  intervalOfPrefix,
  overlaps,
  successor,
  type Interval,
} from '../collections/interval-tree.js';
import { isInSpan, type KeySpan } from '../keys/key-span.js';
import { bucketNamed, keySpaceOf, partitionOfKeySpace } from '../keys/partition-of-key.js';
import { problemWithName, problemWithPlace } from '../operations/validate-name.js';
import type { RangeDescriptor } from '../placement/map-records.js';
import { rangeAfter, rangeAt, type PartitionMap } from '../placement/partition-map.js';
import { isValidTimestamp } from './cursor.js';
import type { WatchRequest, WatchScope } from './frames.js';

/** A key space may be named with its final slash, as in reads of ranges. */
export function normalScope(scope: WatchScope): WatchScope {
  return 'keySpace' in scope ? { ...scope, keySpace: bucketNamed(scope.keySpace) } : scope;
}

export function covers(scope: WatchScope, key: string): boolean {
  if ('key' in scope) return key === scope.key;
  if ('prefix' in scope) return key.startsWith(scope.prefix);
  const { keySpace, start = '', end } = scope;
  return keySpaceOf(key) === keySpace && key >= start && (end === undefined || key < end);
}

/** An interval of keys that contains the whole scope. For a scope with `keySpace` it may also contain keys of other key spaces. */
export function intervalOfScope(scope: WatchScope): Interval {
  if ('key' in scope) return { from: scope.key, to: successor(scope.key) };
  if ('prefix' in scope) return intervalOfPrefix(scope.prefix);
  return intersection(intervalOfPrefix(scope.keySpace), { from: scope.start ?? '', to: scope.end });
}

export function nameOfScope(scope: WatchScope): string {
  return 'key' in scope ? scope.key : 'prefix' in scope ? scope.prefix : scope.keySpace;
}

/** Whether keys of the span can be in the scope. */
export function touches(scope: WatchScope, span: KeySpan): boolean {
  if ('key' in scope) return isInSpan(span, scope.key);
  const { keySpace, start, end } = span;
  // A key without a slash is its own key space.
  if (isInSpan(span, keySpace) && covers(scope, keySpace)) return true;
  const isInReach =
    'keySpace' in scope ? scope.keySpace === keySpace : !scope.prefix.includes('/', keySpace.length + 1);
  const keys = intersection(intervalOfPrefix(`${keySpace}/`), {
    from: start,
    to: end === '' ? undefined : end,
  });
  return isInReach && overlaps(keys, intervalOfScope(scope));
}

export function wholeSpace(keySpace: string): KeySpan {
  return { keySpace, start: '', end: '' };
}

/** The ranges in the map that can have keys of the scope. */
export function rangesOfScope(scope: WatchScope, { map, keySpaces }: Layout): readonly RangeDescriptor[] {
  const { from, to } = intervalOfScope(scope);
  const named = 'prefix' in scope ? keySpaces : ['key' in scope ? keySpaceOf(scope.key) : scope.keySpace];
  const ranges: RangeDescriptor[] = [];
  for (const keySpace of named) {
    if (!keySpaces.has(keySpace) || !touches(scope, wholeSpace(keySpace))) continue;
    for (
      let range = rangeAt(map, keySpace, from);
      range?.keySpace === keySpace;
      range = rangeAfter(map, range)
    ) {
      if (to !== undefined && range.start >= to) break;
      if (touches(scope, range)) ranges.push(range);
    }
  }
  return ranges;
}

/** Whether the request includes the partition. */
export function isAllowed({ partitions = [] }: Pick<WatchRequest, 'partitions'>, partition: number): boolean {
  return partitions.length === 0 || partitions.includes(partition);
}

/** The partitions that have the keys of the watch now. */
export function partitionsOfWatch(request: WatchRequest, layout: Layout): readonly number[] {
  return partitionsOfScope(request.scope, layout).filter((partition) => isAllowed(request, partition));
}

function partitionsOfScope(scope: WatchScope, layout: Layout): readonly number[] {
  const { pool } = layout.map;
  const ranged = rangesOfScope(scope, layout).map(({ partition }) => partition);
  if (!('prefix' in scope)) {
    const keySpace = 'key' in scope ? keySpaceOf(scope.key) : scope.keySpace;
    return ranged.length > 0 ? ranged : [partitionOfKeySpace(keySpace, pool)];
  }
  const namesPlacementGroup = /^[^/]*\|/.test(scope.prefix);
  const hashed = namesPlacementGroup
    ? [partitionOfKeySpace(scope.prefix, pool)]
    : Array.from({ length: pool }, (_, i) => i + 1);
  return [...new Set([...hashed, ...ranged])];
}

/** Returns the problem with a request, as text for its sender; undefined for a valid one. */
export function problemWithWatch(
  request: WatchRequest,
  layout: Layout,
  maxCapacity: number,
): string | undefined {
  const { scope, capacity = 0, partitions = [], cursors = [], resumeFrom } = request;
  const problem =
    problemWithScope(scope) ??
    problemWithPartitions(
      [...partitions, ...cursors.map(({ partition }) => partition)],
      layout.nextPartition - 1,
    );
  if (problem !== undefined) return problem;
  if (!Number.isInteger(capacity) || capacity < 0 || capacity > maxCapacity)
    return `capacity must be a whole number from 0 to ${maxCapacity} (watchMaxCapacity), but is ${capacity}`;
  const areValid =
    (resumeFrom === undefined || isValidTimestamp(resumeFrom)) &&
    cursors.every(
      ({ timestamp, index }) => isValidTimestamp(timestamp) && Number.isSafeInteger(index) && index >= 0,
    );
  if (!areValid)
    return 'a part of a cursor is negative, too large or not whole: use a cursor that a watch gave';
  if (partitionsOfWatch(request, layout).length > 0) return undefined;
  return `the keys are in partition ${partitionsOfScope(scope, layout).join()}, which is not among the partitions: leave those out`;
}

function problemWithScope(scope: WatchScope): string | undefined {
  if ('prefix' in scope && scope.prefix === '') return undefined;
  const name = nameOfScope(scope);
  const problem = problemWithName('name to watch', name) ?? problemWithPlace('keys', name);
  if (problem !== undefined || !('keySpace' in scope)) return problem;
  const { start, end } = scope;
  return start !== undefined && end !== undefined && start > end
    ? 'the start of the range is after its end: swap them'
    : undefined;
}

export function problemWithPartitions(partitions: readonly number[], count: number): string | undefined {
  const wrong = partitions.findIndex((one) => !Number.isInteger(one) || one < 1 || one > count);
  return wrong < 0 ? undefined : `there is no partition ${partitions[wrong]}: this cluster has 1 to ${count}`;
}

export interface Layout {
  readonly map: PartitionMap;
  /** 0 while there is no map. */
  readonly version: number;
  readonly lastMove: number;
  readonly nextPartition: number;
  /** The registered key spaces. */
  readonly keySpaces: ReadonlySet<string>;
}
