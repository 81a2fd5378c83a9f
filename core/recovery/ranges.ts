/**
 * Gives each key of a registered space exactly one owner in the new cluster, the partition with its newest copy, and deletes the other
 * copies. So a move that was under way is completed if its source has ceded the keys, and is undone otherwise.
 */

import { FOUNDING_MOVE, foundingOwnership } from '../backup/founding-ranges.js';
import { rangesByPartition, type Layout, type PlacedRange } from '../backup/layout.js';
import type { Timestamp } from '../clock/hybrid-clock.js';
import { emptyOrderedMap, mapForEach, mapSet } from '../collections/ordered-map.js';
import type { KeySpan } from '../keys/key-span.js';
import { partitionOfKeySpace } from '../keys/partition-of-key.js';
import { groupId, logIndex, type GroupId } from '../machine/units.js';
import type { Outcome } from '../operations/command.js';
import type { KeyEntry } from '../operations/entries.js';
import { FIRST_CURSOR, type Cursor } from '../operations/range-command.js';
import { mergeRemoved, withRemoved } from '../partition/dead/removed.js';
import { forEachPageOf, pageName, type HistoryPage } from '../partition/mvcc/archived-revisions.js';
import { numbersOf } from '../partition/mvcc/block-pages.js';
import { keepVersions } from '../partition/mvcc/version-blocks.js';
import { EMPTY_PARTITION, type PartitionState } from '../partition/partition.js';
import type { Ownership } from '../partition/ranges/ownership.js';
import { walkSpan } from '../partition/ranges/span-keys.js';
import { headOf, type PartitionMap } from '../placement/partition-map.js';
import { laterOf } from '../watches/cursor.js';
import { piecesOfSpaces, type Claim, type Piece } from './range-claims.js';
import { applyOwn, withPages, type Reading, type Replayed } from './replay.js';
import { retryWindowOf } from '../partition/parameters.js';

/** An interval of keys whose last owner has not survived, or has lost the log entries that brought the keys to it. */
export interface DamagedRange extends KeySpan {
  /**
   * `older`: the keys are as an earlier owner had them. `partial`: only the keys that a move had already copied are left. `lost`:
   * no key is left.
   */
  readonly result: 'older' | 'partial' | 'lost';
  /** For `older`: the wall time, in milliseconds, of the earlier owner's state. */
  readonly asOfMs?: number;
}

export interface SettledRanges {
  readonly layout: Layout;
  /** The hashed partitions and the other owners of ranges, in ascending order. */
  readonly partitions: readonly Replayed[];
  readonly damaged: readonly DamagedRange[];
}

const PURGED_AT_ONCE = 256;

/**
 * Gives each range exactly one owner, and deletes all other copies of its keys.
 *
 * @param given all data partitions, without transactions under way.
 */
export function* settleRanges(map: PartitionMap, given: readonly Replayed[]): Reading<SettledRanges> {
  const byGroup = new Map(given.map((partition) => [partition.group, partition]));
  const newest = given.map(({ state }) => state.lastModified).reduce(laterOf);
  const removed = given.map(({ state }) => state.removed).reduce(mergeRemoved);
  let nextGroup = Math.max(headOf(map).nextPartition, (given.at(-1)?.group ?? 0) + 1);
  const spaces = new Map<string, PlacedRange[]>();
  const damaged: DamagedRange[] = [];
  for (const [keySpace, pieces] of piecesOfSpaces(map, given)) {
    const home = byGroup.get(partitionOfKeySpace(keySpace, map.pool)) as Replayed;
    const ranges: PlacedRange[] = [];
    const placed = new Set<GroupId>();
    for (const piece of pieces) {
      const { span, claim } = piece;
      // The first range of a key space is always in the partition to which the space hashes.
      let owner = span.start === '' ? home : isCurrent(claim) ? claim?.partition : undefined;
      const last = ranges.at(-1)?.partition === owner?.group ? ranges.pop() : undefined;
      // A partition has one interval of a space, so another piece of it needs a new partition.
      if (owner === undefined || (last === undefined && placed.has(owner.group))) {
        const state = claim === undefined ? EMPTY_PARTITION : yield* copyOfSpan(claim, span);
        owner = { ...(claim?.partition ?? home), group: groupId(nextGroup++), state };
        byGroup.set(owner.group, owner);
      }
      // Advance the owner's time to the newest of all partitions, so that its new versions are later than those from another
      // partition.
      if (claim?.kind !== 'owned') owner.state = withRemoved(datedAt(owner.state, newest), removed);
      ranges.push({ ...span, start: last?.start ?? span.start, partition: owner.group });
      placed.add(owner.group);
      damaged.push(...damageOf(piece));
    }
    spaces.set(keySpace, ranges);
  }
  const layout = { partitions: map.pool, spaces };
  const partitions: Replayed[] = [];
  for (const [group, ranges] of rangesByPartition(layout)) {
    const partition = byGroup.get(group) as Replayed;
    yield* restrictTo(partition, foundingOwnership(group <= map.pool, ranges), ranges);
    partitions.push(partition);
  }
  return { layout, partitions: partitions.sort((a, b) => a.group - b.group), damaged };
}

/**
 * Advances a state's time to at least `at`. `applied` becomes at least 1, because a state that never applied an entry would not
 * be written.
 */
function datedAt(state: PartitionState, at: Timestamp): PartitionState {
  return {
    ...state,
    applied: logIndex(Math.max(1, state.applied)),
    lastModified: laterOf(state.lastModified, at),
  };
}

function isCurrent(claim: Claim | undefined): boolean {
  return claim?.kind === 'owned' || claim?.kind === 'received';
}

function damageOf({ span, claim }: Piece): readonly DamagedRange[] {
  if (claim === undefined) return [{ ...span, result: 'lost' }];
  if (claim.kind === 'owned' || claim.kind === 'received') return [];
  return [{ ...span, result: claim.kind, ...(claim.state && { asOfMs: claim.state.lastModified.wall }) }];
}

/** A new state with only the keys of this span. It refers to the same separated values and history records on the disk as the partition. */
function* copyOfSpan({ partition, state = partition.state }: Claim, span: KeySpan): Reading<PartitionState> {
  const source = { ...partition, state };
  let keys = emptyOrderedMap<KeyEntry>();
  let pages = emptyOrderedMap<HistoryPage>();
  let reached = '';
  // Also take the times of the copied keys into account, because importing keys does not advance the time of a partition.
  let { lastModified } = state;
  const copy = (key: string, entry: KeyEntry, isMember: boolean): boolean => {
    reached = key;
    if (!isMember) return true;
    keys = mapSet(keys, key, entry);
    lastModified = laterOf(lastModified, entry.lastModified);
    forEachPageOf(
      source.state.past,
      key,
      (page) => void (pages = mapSet(pages, pageName(key, page.oldest), page)),
    );
    return true;
  };
  yield* withPages(source, () => walkSpan(source.state.keys, span, reached, copy));
  const { applied, past, blocks, retention } = state;
  const numbers: number[] = [];
  mapForEach(keys, (_, { openPage }) => void (openPage && numbers.push(...numbersOf(openPage))));
  mapForEach(pages, (_, page) => void numbers.push(...numbersOf(page)));
  return {
    ...EMPTY_PARTITION,
    keys,
    retries: { ...EMPTY_PARTITION.retries, forgotten: applied },
    applied,
    lastModified,
    ...(past && { past: { pages, written: past.written } }),
    ...(blocks && { blocks: keepVersions(blocks, numbers) }),
    ...(retention && { retention }),
  };
}

/**
 * Restricts a partition to its new ranges: deletes the keys outside them, and forgets past moves. The retry records that earlier
 * moves have brought to it are kept.
 */
function* restrictTo(
  partition: Replayed,
  founded: Ownership | undefined,
  ranges: readonly PlacedRange[],
): Reading<void> {
  const known = partition.state.ownership;
  const next = founded ?? (known && withoutRanges(known));
  if (next === undefined) return;
  for (const { keySpace, start, end } of ranges) {
    if (start !== '') yield* purge(partition, next, { keySpace, start: '', end: start });
    if (end !== '') yield* purge(partition, next, { keySpace, start: end, end: '' });
  }
  const adoptedUntil = logIndex(
    partition.state.applied + retryWindowOf(partition.state, partition.tuning.retryWindow),
  );
  partition.state = {
    ...partition.state,
    ownership: { ...next, adopted: (known ?? next).adopted, adoptedUntil },
  };
}

/** The ownership of a hashed partition that has all its keys. */
function withoutRanges(known: Ownership): Ownership {
  const transfer = { ...known.transfer, move: FOUNDING_MOVE, phase: 'active' } as const;
  return { ...known, transfer, ranges: emptyOrderedMap(), changed: emptyOrderedMap() };
}

/** Deletes the keys in the same way as the source of a move. */
function* purge(partition: Replayed, ownership: Ownership, span: KeySpan): Reading<void> {
  const { group } = partition;
  const transfer = { ...ownership.transfer, span, phase: 'ceded' } as const;
  partition.state = { ...partition.state, ownership: { ...ownership, transfer } };
  for (let cursor: Cursor | undefined = FIRST_CURSOR; cursor !== undefined;) {
    const operation = { type: 'PurgeRange', group, move: transfer.move, limit: PURGED_AT_ONCE } as const;
    const outcome: Outcome = yield* applyOwn(partition, { ...operation, cursor });
    cursor = outcome.family === 'range' ? outcome.next : undefined;
  }
}
