/** The partitions that a cut reads, by the node's own partition map, and whether their replicas agree with that map. */

import { mapForEach, mapGet } from '../collections/ordered-map.js';
import { radixGet } from '../collections/radix-array.js';
import type { GroupId } from '../machine/units.js';
import { META_GROUP } from '../placement/roster.js';
import type { NodeState } from '../node/state.js';
import type { HasOwnership } from '../partition/ranges/ownership.js';
import { headOf, mapIn, mapVersion } from '../placement/partition-map.js';
import { layoutOf, rangesByPartition, type Layout, type PlacedRange } from './layout.js';

export interface Owners {
  readonly mapVersion: number;
  readonly lastMove: number;
  /** Which partition has which keys. It stays the same object until a range changes, or a key space is registered or unregistered. */
  readonly layout: Layout;
  /** The ranges of each data partition. A partition that a split is still filling, or that a merge has emptied, is not included. */
  readonly ranges: ReadonlyMap<GroupId, readonly PlacedRange[]>;
  /** The partitions in `ranges`, preceded by the meta partition if that is read too. */
  readonly groups: readonly GroupId[];
}

/**
 * The partitions to back up and their ranges, by the partition map in this state of the node.
 *
 * @param known the result for an earlier state, which is reused if the ranges have not changed.
 */
export function ownersIn(
  { groups }: NodeState,
  { partitions, readsMap }: { readonly partitions: number; readonly readsMap: boolean },
  known?: Owners,
): Owners {
  const map = mapIn(partitions, radixGet(groups, META_GROUP)?.partition);
  const version = mapVersion(map);
  if (known?.mapVersion === version) return known;
  const { lastMove } = headOf(map);
  const layout = layoutOf(map);
  if (known?.lastMove === lastMove && hasSameSpaces(known.layout, layout))
    return { ...known, mapVersion: version };
  const ranges = rangesByPartition(layout);
  const all = [...(readsMap ? [META_GROUP] : []), ...ranges.keys()];
  return { mapVersion: version, lastMove, layout, ranges, groups: all };
}

function hasSameSpaces({ spaces }: Layout, other: Layout): boolean {
  return spaces.size === other.spaces.size && [...spaces.keys()].every((name) => other.spaces.has(name));
}

/** Whether a replica owns exactly the keys that the map gives to its partition. */
export function agreesWithMap(
  { layout, ranges }: Owners,
  group: GroupId,
  { ownership }: HasOwnership,
): boolean {
  const wanted = ranges.get(group) ?? [];
  const isHashed = group <= layout.partitions;
  const hasWanted = wanted.every(({ keySpace, start, end }) => {
    const owned = ownership && mapGet(ownership.ranges, keySpace);
    if (owned === undefined) return isHashed && start === '' && end === '';
    return !owned.isEmpty && owned.start === start && owned.end === end;
  });
  if (!hasWanted || ownership === undefined) return hasWanted;
  // The replica must own the whole of each key space that the map does not list. Otherwise the map has missed a split.
  let hasOthersWhole = true;
  mapForEach(ownership.ranges, (keySpace, { start, end, isEmpty }) => {
    hasOthersWhole = layout.spaces.has(keySpace) || (!isEmpty && start === '' && end === '');
    return hasOthersWhole;
  });
  return hasOthersWhole;
}

/** Whether no range has come to a partition or left it between two of its states. */
export function hasSameRanges(earlier: HasOwnership, later: HasOwnership): boolean {
  return newestMoveOf(earlier) === newestMoveOf(later);
}

function newestMoveOf({ ownership }: HasOwnership): number {
  let newest = 0;
  if (ownership !== undefined)
    mapForEach(ownership.ranges, (_, { move }) => void (newest = Math.max(newest, move)));
  return newest;
}
