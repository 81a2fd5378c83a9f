/**
 * Fencing tokens and sequences of a partition whose log may be incomplete. Lost nodes may have handed out higher numbers than it
 * knows, so all of them skip a margin.
 */

import { waitCovering } from '../backup/lock-wait.js';
import { skipValues } from '../backup/sequence-skip.js';
import { longestOf, withUnknownOwner } from '../partition/locks.js';
import { mapForEach, mapSet } from '../collections/ordered-map.js';
import { logIndex } from '../machine/units.js';
import type { PartitionState } from '../partition/partition.js';
import { roomIn } from '../partition/sequence-block.js';
import { NOTHING_REMOVED, withRemoved } from '../partition/dead/removed.js';
import { LOCKS, SEQUENCES } from '../partition/paging/paged-maps.js';
import { withPages, type Reading, type Replayed } from './replay.js';

export interface SkippedLock {
  readonly name: string;
  /** `from` is the highest fencing token or sequence value in the surviving log. New grants continue after `to`. */
  readonly from: number;
  readonly to: number;
}

export interface SkippedSequence extends SkippedLock {
  /** True if skipping the margin has reached the sequence's maximum, so that it has no values left. */
  readonly isExhausted: boolean;
}

export interface Skipped {
  readonly state: PartitionState;
  readonly locks: readonly SkippedLock[];
  readonly sequences: readonly SkippedSequence[];
}

/** Brings all locks and sequences into memory. */
export function* loadCounters(partition: Replayed): Reading<void> {
  for (const { of } of [LOCKS, SEQUENCES]) {
    let from = '';
    yield* withPages(partition, () =>
      mapForEach<unknown>(of(partition.state), (name) => void (from = name), from),
    );
  }
}

/** The wait that covers the leases of all locks in these partitions. */
export function* lockWaitOf(partitions: readonly Replayed[]): Reading<number> {
  let waitMs = 0;
  for (const partition of partitions) {
    yield* loadCounters(partition);
    mapForEach(partition.state.locks, (_, lock) => void (waitMs = waitCovering(waitMs, longestOf(lock))));
  }
  return waitMs;
}

/**
 * Advances every fencing token and every sequence by `margin`. A lock that is held stays blocked, so that its lease does not
 * end early. It loses its owner, because the lost entries may have given it to another one.
 */
export function skipCounters(state: PartitionState, margin: number): Skipped {
  let { locks, sequences } = state;
  const skippedLocks: SkippedLock[] = [];
  const skippedSequences: SkippedSequence[] = [];
  mapForEach(state.locks, (name, lock) => {
    const fencingToken = lock.fencingToken + margin;
    locks = mapSet(locks, name, { ...withUnknownOwner(lock), fencingToken });
    skippedLocks.push({ name, from: lock.fencingToken, to: fencingToken });
  });
  mapForEach(state.sequences, (name, entry) => {
    const skipped = skipValues(entry, margin);
    sequences = mapSet(sequences, name, skipped);
    skippedSequences.push({
      name,
      from: entry.record.currentValue,
      to: skipped.record.currentValue,
      isExhausted: roomIn(entry.record) <= margin,
    });
  });
  const removed = state.removed && { ...state.removed, firstToken: state.removed.firstToken + margin };
  return {
    state: withRemoved({ ...state, locks, sequences }, removed),
    locks: skippedLocks,
    sequences: skippedSequences,
  };
}

/**
 * Makes the partition require a new lower bound for fencing tokens (`needsLeastToken`), and gives it one for revisions. Even a complete partition needs that,
 * because the same folders may have been recovered before. `applied` becomes at least 1, so that an empty partition is written
 * too.
 */
export function withNewFloors(state: PartitionState, leastRevision: number): PartitionState {
  const applied = logIndex(Math.max(1, state.applied));
  return withRemoved(
    { ...state, applied },
    { ...NOTHING_REMOVED, needsLeastToken: true, ...(leastRevision > 0 && { leastRevision }) },
  );
}
