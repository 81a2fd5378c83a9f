/**
 * Which keys of registered key spaces a partition serves.
 *
 * This is replicated state, so it is the same at each index on all replicas, whatever partition map their nodes have. A partition that
 * never took part in a move has none of it, and serves all that hashes to it.
 */

import { compareTimestamps, type Timestamp } from '../../clock/hybrid-clock.js';
import { emptyOrderedMap, mapForEach, mapGet, type OrderedMap } from '../../collections/ordered-map.js';
import { logIndex, type LogIndex } from '../../machine/units.js';
import type { MovedRetry, MovePhase } from '../../operations/range-command.js';
import { covers, isBetween, isInSpan, mayMatch, type Bounded, type KeySpan } from '../../keys/key-span.js';
import { bucketNamed, keySpaceOf } from '../../keys/partition-of-key.js';

export interface Ownership {
  /** The partition serves no key space that is not in `ranges`. */
  readonly isExclusive: boolean;
  /** By key space: a partition has one interval of each. */
  readonly ranges: OrderedMap<OwnedRange>;
  /** The newest move in which the partition has taken part. */
  readonly transfer: Transfer;
  /** While it sends: the keys and pages of the span that have changed. */
  readonly changed: OrderedMap<ChangedKey>;
  /** Retry records that came with ranges, by request id; all are dropped after the index `adoptedUntil`. */
  readonly adopted: OrderedMap<MovedRetry>;
  readonly adoptedUntil: LogIndex;
}

export interface OwnedRange extends KeySpan {
  /** The partition has ceded all of it. */
  readonly isEmpty: boolean;
  /** The newest move that changed the interval. */
  readonly move: number;
  /** The entry that last added keys, and its time; zero for none. */
  readonly activatedIndex: LogIndex;
  readonly activatedAt: Timestamp;
  /** When keys were last ceded; zero for never. */
  readonly cededAt: Timestamp;
}

export interface Transfer {
  readonly move: number;
  readonly span: KeySpan;
  readonly phase: MovePhase;
  /** At the target: the source's index at the newest import. */
  readonly sourceIndex: LogIndex;
}

export interface ChangedKey {
  readonly key: string;
  /** 0 for the entry alone; for a new page of archived revisions, one more than its oldest revision. */
  readonly page: number;
  /** The entry of the newest change. */
  readonly index: LogIndex;
}

export interface HasOwnership {
  readonly ownership?: Ownership;
}

export function newOwnership(transfer: Transfer, isExclusive: boolean): Ownership {
  const empty = emptyOrderedMap<never>();
  return { isExclusive, ranges: empty, transfer, changed: empty, adopted: empty, adoptedUntil: logIndex(0) };
}

export function ownsKey({ ownership }: HasOwnership, key: string): boolean {
  if (ownership === undefined) return true;
  const range = mapGet(ownership.ranges, keySpaceOf(key));
  return range === undefined ? !ownership.isExclusive : !range.isEmpty && isBetween(range, key);
}

export function isFrozen({ ownership }: HasOwnership, key: string): boolean {
  return ownership?.transfer.phase === 'frozen' && isInSpan(ownership.transfer.span, key);
}

/** A key expires only where it can be written: else the two copies of a moving key could disagree. */
export function mayChange(contents: HasOwnership, key: string): boolean {
  return ownsKey(contents, key) && !isFrozen(contents, key);
}

/** Whether the partition has all keys that are covered in the key space which the prefix names. */
export function ownsAll({ ranges, isExclusive }: Ownership, bounded: Bounded): boolean {
  const range = mapGet(ranges, bucketNamed(bounded.prefix));
  return range === undefined ? !isExclusive : !range.isEmpty && covers(range, bounded);
}

/** Whether keys with the prefix have come or gone with a move that is newer than this one. */
export function hasMovedAfter(ownership: Ownership, prefix: string, move: number): boolean {
  return someMatching(ownership, prefix, (range) => range.move > move);
}

/** Whether keys that are covered may have come or gone after this time. */
export function hasMovedSince(ownership: Ownership, bounded: Bounded, at: Timestamp): boolean {
  return someMatching(
    ownership,
    bounded.prefix,
    (range) =>
      compareTimestamps(range.activatedAt, at) > 0 ||
      (compareTimestamps(range.cededAt, at) > 0 && (range.isEmpty || !covers(range, bounded))),
  );
}

function someMatching({ ranges }: Ownership, prefix: string, holds: (range: OwnedRange) => boolean): boolean {
  let found = false;
  mapForEach(ranges, (keySpace, range) => {
    found = mayMatch(keySpace, prefix) && holds(range);
    return !found;
  });
  return found;
}
