/**
 * Distributes the keys of a restore over the partitions of the new cluster. The keys arrive grouped by the partition to which
 * they hash, and in ascending order within each group.
 */

import type { Timestamp } from '../clock/hybrid-clock.js';
import type { GroupId, NodeId } from '../machine/units.js';
import type { Removed } from '../operations/entries.js';
import type { RetentionPolicy } from '../partition/mvcc/policies.js';
import { EMPTY_PARTITION } from '../partition/partition.js';
import { META_GROUP } from '../placement/roster.js';
import { foundingOwnership, withFoundingMap } from './founding-ranges.js';
import { snapshotChanges } from './founding.js';
import { rangeOfKey, rangesByPartition, spacesByHome, type Layout, type PlacedRange } from './layout.js';
import { endPartition, startPartition, type PartitionBuilder, type Unwritten } from './partition-builder.js';
import { withPolicies } from './policy-history.js';
import type { Task } from './task.js';
import { awaitingStart, type FirstStart } from './first-start.js';

export interface LayoutBuilder {
  readonly layout: Layout;
  readonly at: Timestamp;
  readonly voters: readonly NodeId[];
  readonly owned: ReturnType<typeof rangesByPartition>;
  readonly homes: ReturnType<typeof spacesByHome>;
  readonly unwritten: Unwritten;
  /** The removal floors (the highest revision and fencing token of removed entries) with which every new partition starts. */
  readonly removed: Removed;
  readonly start: FirstStart;
}

/**
 * The builders for the keys that hash to one partition: that partition (`home`), and the partitions that get the other ranges of
 * its key spaces.
 */
export interface HashedBuilder {
  readonly cluster: LayoutBuilder;
  readonly home: PartitionBuilder;
  /** By key space: the builder of the range that is being filled, and the ranges that follow, last first. */
  readonly spaces: Map<string, { builder: PartitionBuilder; readonly later: PlacedRange[] }>;
}

export function startLayout(
  layout: Layout,
  at: Timestamp,
  voters: readonly NodeId[],
  removed: Removed,
  start: FirstStart,
): LayoutBuilder {
  const unwritten = { changes: [], bytes: 0 };
  return {
    layout,
    at,
    voters,
    owned: rangesByPartition(layout),
    homes: spacesByHome(layout),
    unwritten,
    removed,
    start,
  };
}

export function startHashed(cluster: LayoutBuilder, group: GroupId): HashedBuilder {
  const home = startPartition(group, cluster.at, cluster.unwritten);
  const spaces: HashedBuilder['spaces'] = new Map();
  for (const [first, ...later] of cluster.homes.get(group) ?? [])
    spaces.set((first as PlacedRange).keySpace, { builder: home, later: later.reverse() });
  return { cluster, home, spaces };
}

/** The builder of the partition that gets the key. */
export function* builderOf(hashed: HashedBuilder, key: string): Task<PartitionBuilder> {
  const range = rangeOfKey(hashed.cluster.layout, key);
  return range === undefined ? hashed.home : yield* advanceTo(hashed, range.keySpace, range.partition);
}

export function* endHashed(hashed: HashedBuilder): Task<void> {
  for (const keySpace of hashed.spaces.keys()) yield* advanceTo(hashed, keySpace, undefined);
  yield* end(hashed.cluster, hashed.home);
}

/**
 * Returns the builder of `partition` for a key space, after finishing all earlier ranges of that space, even empty ranges. If
 * `partition` is undefined, finishes all its ranges.
 */
function* advanceTo(
  { cluster, home, spaces }: HashedBuilder,
  keySpace: string,
  partition: GroupId | undefined,
): Task<PartitionBuilder> {
  const space = spaces.get(keySpace);
  while (space !== undefined && space.builder.group !== partition) {
    if (space.builder !== home) yield* end(cluster, space.builder);
    const next = space.later.pop();
    space.builder = next === undefined ? home : startPartition(next.partition, cluster.at, cluster.unwritten);
    if (next === undefined) break;
  }
  return space?.builder ?? home;
}

function end(
  { layout, owned, voters, removed, start }: LayoutBuilder,
  builder: PartitionBuilder,
): Task<void> {
  const { group } = builder;
  return endPartition(
    builder,
    voters,
    foundingOwnership(group <= layout.partitions, owned.get(group) ?? []),
    removed,
    // Only the hashed partitions have locks.
    group <= layout.partitions ? start : { ...start, lockWaitMs: 0 },
  );
}

/** The meta partition has no keys unless a key space is registered, or there are policies. */
export function* writeMeta(
  { layout, at, voters }: LayoutBuilder,
  policies: readonly RetentionPolicy[],
): Task<void> {
  const meta = withFoundingMap(withPolicies({ ...EMPTY_PARTITION, lastModified: at }, policies), {
    layout,
    voters,
  });
  for (const { changes } of snapshotChanges(META_GROUP, awaitingStart(meta), voters))
    yield { type: 'Write', changes };
}
