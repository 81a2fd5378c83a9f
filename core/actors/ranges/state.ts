/** The state of the ranges actor: the commands of this node's clients and, on the leader of the meta partition, the work on ranges. */

import type { Timestamp } from '../../clock/hybrid-clock.js';
import type { OrderedMap } from '../../collections/ordered-map.js';
import type { KeySpan } from '../../keys/key-span.js';
import type { GroupId, LogIndex, MonotonicMs, Term } from '../../machine/units.js';
import type { MeasuredRange, RangeCommand } from '../../messages/range-admin.js';
import type { Floor, Removed } from '../../operations/entries.js';
import type { Batch, Cursor, ExportPart } from '../../operations/range-command.js';
import type { RangeDescriptor, RangeMove } from '../../placement/map-records.js';

export interface Ranges {
  wakeAt: MonotonicMs | undefined;
  /** The number of the next request to a partition. */
  nextAsk: number;
  /** In the order of their arrival. */
  commands: readonly PendingCommand[];
  /**
   * The progress of splits and merges; undefined unless this node leads the meta partition. It is not handed over: a new leader
   * continues from the partition map.
   */
  lead: Lead | undefined;
  counts: RangeCounts;
}

/** Counts of the moves that this node has made and skipped as the leader of the meta partition, since it started. */
export type RangeCounts = Readonly<Partial<Record<RangeEvent, number>>>;
export type RangeEvent =
  'splits' | 'merges' | 'undone' | 'noReliefSkips' | 'indivisibleRefusals' | 'settleSkips' | 'warmSkips';

export function count(own: Ranges, event: RangeEvent): void {
  own.counts = { ...own.counts, [event]: (own.counts[event] ?? 0) + 1 };
}

export const NO_RANGES: Readonly<Ranges> = {
  wakeAt: undefined,
  nextAsk: 0,
  commands: [],
  lead: undefined,
  counts: {},
};

/** A component that has one request in flight at a time. */
export interface Asking {
  readonly ask?: number | undefined;
  /** No new request is made before this time. */
  readonly pausedUntil?: MonotonicMs | undefined;
  /** No new request is made before this node has applied this index of the meta partition. */
  readonly awaitedIndex?: LogIndex | undefined;
}

export interface PendingCommand extends Asking {
  readonly token: number;
  readonly command: RangeCommand;
  readonly deadline: MonotonicMs;
  /**
   * True once this node has learnt how far the meta partition was committed when the command arrived. The command then acts on a
   * map that is at least that new.
   */
  readonly isCurrent: boolean;
  /** The command has changed the map, or may have. */
  readonly wrote: boolean;
  /** The move that a split has proposed. */
  readonly move?: { readonly number: number; readonly target: GroupId };
}

export interface Lead {
  readonly term: Term;
  readonly since: MonotonicMs;
  readonly mover: Mover | undefined;
  readonly planner: Planner;
}

/** The state of choosing the next split or merge (`planner.ts`). */
export interface Planner extends Asking {
  readonly plan?: Plan | undefined;
  readonly pass?: Pass | undefined;
  /** The move that the map had when it was last looked at. */
  readonly moving?: RangeMove | undefined;
  /** When the sizes, and the loads, are checked next. */
  readonly sizesAt: MonotonicMs;
  readonly loadsAt: MonotonicMs;
  /** The cool-down times and overload state of each range, by `nameOfRange`. */
  readonly notes: OrderedMap<RangeNote>;
  /** The emptied partitions that wait for their removal, and when to ask each. */
  readonly retiring: readonly { readonly partition: GroupId; readonly at: MonotonicMs }[];
}

export interface RangeNote {
  /** The range is not split or merged automatically before this time. */
  readonly settledAt: MonotonicMs;
  /** Since when every check has found the range overloaded. */
  readonly hotSince?: MonotonicMs;
  /** The range is not split by load before this time. */
  readonly loadPausedUntil?: MonotonicMs;
}

/** A move that is not in the map yet. */
export type Plan = SplitPlan | MergePlan;

export interface SplitPlan {
  readonly kind: 'split';
  readonly reason: string;
  readonly range: RangeDescriptor;
  readonly splitKey: string;
  /** The key to try if a half would be too small. */
  readonly otherKey?: string | undefined;
  /** The minimum number of keys in each half of the split, and how many halves (0 to 2) were measured and have that many. */
  readonly least: number;
  readonly checked: number;
  /** The token of the operator's command that asked for the split; absent for an automatic split. */
  readonly token?: number;
}

export interface MergePlan {
  readonly kind: 'merge';
  readonly reason: string;
  readonly left: RangeDescriptor;
  readonly range: RangeDescriptor;
}

/** The progress of a walk through all ranges, which measures each range in turn to find splits and merges. */
export interface Pass {
  /** The token of the operator's command that asked for the pass; absent for an automatic pass. A command's pass starts no splits. */
  readonly token?: number;
  /** Only in a dry run: the ranges measured so far. */
  readonly report?: readonly MeasuredRange[];
  readonly checksSizes: boolean;
  readonly after?: KeySpan;
  /** The previous range of the pass, if it is small and idle enough for the next range to be merged into it. */
  readonly small?: RangeDescriptor | undefined;
  /**
   * The range of the last planned merge, until its result is counted in `merges`. A pass merges at most once in a key space
   * (`mergedSpace`).
   */
  readonly merging?: RangeDescriptor | undefined;
  readonly mergedSpace?: string;
  readonly merges: number;
}

/** The progress of the split or merge that the partition map names (`mover.ts`). */
export interface Mover extends Asking {
  readonly move: number;
  readonly kind: Plan['kind'];
  readonly step: MoveStep;
  readonly progressAt: MonotonicMs;
  readonly frozenAt?: MonotonicMs;
}

export type MoveStep =
  | { readonly type: 'Send' }
  | { readonly type: 'Receive'; readonly floor: Floor | undefined; readonly removed?: Removed }
  | { readonly type: 'Export'; readonly round: Round }
  /** Stores a batch in the target. `then` is the progress of the copy once the batch is stored. */
  | {
      readonly type: 'Import';
      readonly round: Round;
      readonly batch: Batch & { readonly sourceIndex: LogIndex };
      readonly then: Round;
    }
  | { readonly type: 'Freeze'; readonly round: Round }
  | { readonly type: 'Cede' }
  | { readonly type: 'Activate'; readonly at: Timestamp }
  | { readonly type: 'CutOver' }
  | { readonly type: 'Cancel'; readonly reason: string; readonly cause?: RangeMove['cause'] }
  | { readonly type: 'Undo'; readonly reason: string; readonly cause?: RangeMove['cause'] }
  | { readonly type: 'CancelTarget' }
  | { readonly type: 'Purge'; readonly cursor: Cursor }
  | { readonly type: 'End' };

/**
 * One round of copying a range to its target. The first round copies all keys. Each further round copies what has changed since
 * the previous round began.
 */
export interface Round {
  readonly number: number;
  /** The kinds of data that this round must still export; empty at the end of the round. */
  readonly parts: readonly ExportPart[];
  readonly cursor: Cursor;
  readonly keysSince: LogIndex;
  readonly retriesSince: LogIndex;
  /** From the round's first export: the source's log index, and whether this is the last round. Absent before that export. */
  readonly began?: { readonly index: LogIndex; readonly isFinal: boolean };
  /** The number of keys copied in this round, the bytes of their values, and the bytes of the previous round. */
  readonly copied: number;
  readonly bytes: number;
  readonly bytesBefore?: number;
}
