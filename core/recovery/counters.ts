/**
 * The locks and sequences of a recovered partition. Others may have handed out more than its log knows: lost nodes, or a cluster that
 * was recovered from the same folders before. No folder shows the latter, so even a complete log gets these rules.
 */

import type { KnownLeases } from '../backup/lock-wait.js';
import { longestOf, withUnknownOwner } from '../partition/locks.js';
import { mapForEach, mapSet } from '../collections/ordered-map.js';
import type { PartitionState } from '../partition/partition.js';
import { roomIn } from '../partition/sequence-block.js';
import {
  DEFAULT_SKIP,
  skipTime,
  skipValues,
  whyNeedsSkip,
  withOwedSkip,
} from '../partition/sequence-skip.js';
import { LOCKS, SEQUENCES } from '../partition/paging/paged-maps.js';
import { withPages, type Reading, type Replayed } from './replay.js';

export interface SkippedSequence {
  readonly name: string;
  /** `from` is the highest value in the surviving log. The sequence continues after `to`, or later if it skips for its age. */
  readonly from: number;
  readonly to: number;
  /** True if the skip has reached the sequence's maximum, so that it has no values left. */
  readonly isExhausted: boolean;
}

export interface Skipped {
  readonly state: PartitionState;
  readonly sequences: readonly SkippedSequence[];
  /** Why the operator must choose the skip. */
  readonly needsSkip: string | undefined;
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

/** The locks of the partitions must be in memory. */
export function leasesIn(states: readonly PartitionState[]): KnownLeases {
  let [longestMs, heldMs, hasLocks] = [0, 0, false];
  for (const { parameters, locks, removed } of states) {
    longestMs = Math.max(longestMs, parameters?.longestLeaseMs ?? 0);
    hasLocks ||= locks.size > 0 || (removed?.firstToken ?? 0) > 0;
    mapForEach(locks, (_, lock) => void (heldMs = Math.max(heldMs, longestOf(lock))));
  }
  return { longestMs, heldMs, hasLocks };
}

/** A lock that is held stays blocked, so that its lease does not end early. It loses its owner, because another may have had it since. */
export function withoutOwners(state: PartitionState): PartitionState {
  let { locks } = state;
  mapForEach(state.locks, (name, lock) => {
    const blocked = withUnknownOwner(lock);
    if (blocked !== lock) locks = mapSet(locks, name, blocked);
  });
  return { ...state, locks };
}

/** @param skip see `RecoveryOptions.skip`. */
export function skipSequences(state: PartitionState, skip: number | undefined): Skipped {
  let { sequences } = state;
  const report: SkippedSequence[] = [];
  let needsSkip: string | undefined;
  mapForEach(state.sequences, (name, stored) => {
    const entry = withOwedSkip(state, stored);
    const why = skip === undefined ? whyNeedsSkip(entry) : undefined;
    needsSkip ??= why;
    if (why !== undefined) return;
    const skipped = skipValues(entry, skip ?? DEFAULT_SKIP);
    if (skipped !== stored) sequences = mapSet(sequences, name, skipped);
    if (skipped === entry) return;
    const { record } = skip === undefined ? skipTime(skipped, state.lastModified.wall) : skipped;
    const from = entry.record.currentValue;
    report.push({ name, from, to: record.currentValue, isExhausted: roomIn(record) === 0 });
  });
  return { state: { ...state, sequences }, sequences: report, needsSkip };
}
