/** A pass measures all ranges in order, and plans the splits and merges that their sizes and loads call for. */

import { mapGet, mapSet } from '../../collections/ordered-map.js';
import { monotonicMs } from '../../machine/units.js';
import { rosterVoters } from '../../messages/roster.js';
import { MAX_BORDER_LENGTH } from '../../messages/range-admin.js';
import type { MeasureRange, RangeLoad, RangeOutcome, RangeSize } from '../../operations/range-command.js';
import type { RangeDescriptor } from '../../placement/map-records.js';
import { rangeAfter, rangeAt, type PartitionMap } from '../../placement/partition-map.js';
import { splitKeyOf } from '../../placement/split-key.js';
import type { Turn } from '../turn.js';
import { rosterOf } from '../views.js';
import { ask, inMs, isDue, mayAsk } from './asking.js';
import { changeCommand, commandOf, finish } from './commands.js';
import type { Lead, Pass, Planner, RangeNote, Ranges } from './state.js';

/** A range whose load comes from one key is not looked at for so long. */
const HOT_KEY_PAUSE_MS = 300_000;
/** Without a threshold for splits by load, a range with so many writes a second is not merged. */
const BUSY_WRITES = 10;
/** With one, a range is merged only far below it, so that the result is not split again. */
const BUSY_PART = 4;

export function nameOfRange({ partition, keySpace }: RangeDescriptor): string {
  return `${partition} ${keySpace}`;
}

export function advancePass(turn: Turn, own: Ranges, known: Planner, map: PartitionMap): Planner {
  const planner = withPass(turn, own, known, map);
  if (planner.pass === undefined) return planner;
  const pass = withMergeCounted(planner.pass, map);
  const range = rangeAfter(map, pass.after);
  if (range === undefined) {
    finish(turn, own, pass.token, { status: 'Completed', reason: '', merges: pass.merges });
    return advancePass(turn, own, { ...planner, pass: undefined }, map);
  }
  const { keySpace, start, end, partition: group } = range;
  const span = { keySpace, start, end };
  return {
    ...planner,
    pass: { ...pass, after: span },
    ...ask(turn, own, { type: 'MeasureRange', group, span }),
  };
}

/** The pass of a command replaces an automatic one. */
function withPass(turn: Turn, own: Ranges, planner: Planner, map: PartitionMap): Planner {
  const { pass, sizesAt, loadsAt } = planner;
  if (commandOf(own, pass?.token) !== undefined) return planner;
  const asked = own.commands.find(
    (one) => one.command.type === 'MergeRanges' && one.isCurrent && mayAsk(turn, own, one),
  );
  if (asked !== undefined) {
    changeCommand(own, asked.token, { wrote: true });
    return { ...planner, pass: { token: asked.token, checksSizes: true, merges: 0 } };
  }
  if (pass !== undefined || rangeAfter(map) === undefined) return planner;
  const { rangeCollectionIntervalMs, rangeSplitLoadThreshold, rangeSplitLoadPollIntervalMs } = turn.options;
  const checksSizes = rangeCollectionIntervalMs > 0 && isDue(turn, own, sizesAt);
  if (!checksSizes && (rangeSplitLoadThreshold === 0 || !isDue(turn, own, loadsAt))) return planner;
  return {
    ...planner,
    pass: { checksSizes, merges: 0 },
    sizesAt: checksSizes ? inMs(turn, rangeCollectionIntervalMs) : sizesAt,
    loadsAt: inMs(turn, rangeSplitLoadPollIntervalMs),
  };
}

function withMergeCounted(pass: Pass, map: PartitionMap): Pass {
  const { merging, merges } = pass;
  if (merging === undefined) return pass;
  const isMerged = rangeAt(map, merging.keySpace, merging.start)?.partition !== merging.partition;
  return { ...pass, merging: undefined, merges: isMerged ? merges + 1 : merges };
}

export function rangeMeasured(
  turn: Turn,
  { planner, since }: Lead,
  { span }: MeasureRange,
  outcome: RangeOutcome | undefined,
  map: PartitionMap,
): Planner {
  const { pass, notes } = planner;
  const range = rangeAt(map, span.keySpace, span.start);
  const { size, load } = outcome ?? {};
  if (pass === undefined) return planner;
  const passed = { ...planner, pass: { ...pass, small: undefined } };
  if (range === undefined || size === undefined || load === undefined) return passed;
  const { options, now } = turn;
  const name = nameOfRange(range);
  const known = mapGet(notes, name) ?? { settledAt: monotonicMs(since + options.rangeSplitSettleWindowMs) };
  if (pass.token !== undefined) return merging(turn, passed, pass, range, size, load);
  const note = withHeat(turn, known, load);
  const noted = { ...passed, notes: mapSet(notes, name, note) };
  if (now.monotonic < note.settledAt) return noted;
  const {
    rangeSplitThreshold: most,
    rangeSplitLoadWindowMs: windowMs,
    rangeSplitMinRangeSize: least,
  } = options;
  const split = (splitKey: string, reason: string): Planner =>
    splitKey <= range.start || splitKey.length > MAX_BORDER_LENGTH
      ? noted
      : { ...noted, plan: { kind: 'split', range, splitKey, least, checked: 0, reason } };
  if (pass.checksSizes && most > 0 && size.keys >= most) {
    // Keys that share a range with a hot key are spread nevertheless.
    const splitKey = splitKeyOf(size, load.written) ?? size.middle;
    return split(splitKey, `the range has ${size.keys} keys (rangeSplitThreshold is ${most})`);
  }
  if (note.hotSince !== undefined && now.monotonic - note.hotSince >= windowMs) {
    const splitKey = splitKeyOf(size, load.written);
    if (splitKey !== undefined)
      return split(
        splitKey,
        `the range takes ${load.writesPerSecond} writes a second (rangeSplitLoadThreshold is ${options.rangeSplitLoadThreshold})`,
      );
    const paused = { settledAt: note.settledAt, loadPausedUntil: inMs(turn, HOT_KEY_PAUSE_MS) };
    return { ...passed, notes: mapSet(notes, name, paused) };
  }
  return pass.checksSizes ? merging(turn, noted, pass, range, size, load) : noted;
}

/** A split by load is of no use where no other node could lead a half. */
function withHeat(
  turn: Turn,
  { hotSince, ...note }: RangeNote,
  { writesPerSecond, queue }: RangeLoad,
): RangeNote {
  const { rangeSplitLoadThreshold: threshold, rangeSplitLoadMinQueueDepth: depth } = turn.options;
  const now = turn.now.monotonic;
  const isOverloaded = threshold > 0 && writesPerSecond >= threshold && queue >= depth;
  const maySplit = now >= (note.loadPausedUntil ?? now) && rosterVoters(rosterOf(turn)).length > 1;
  return isOverloaded && maySplit ? { ...note, hotSince: hotSince ?? now } : note;
}

/** Plans a merge if this range and the one before are small and idle. */
function merging(
  { options }: Turn,
  planner: Planner,
  pass: Pass,
  range: RangeDescriptor,
  size: RangeSize,
  load: RangeLoad,
): Planner {
  const { rangeMergeMinSize: least, rangeSplitLoadThreshold: threshold } = options;
  const isBusy = load.writesPerSecond >= (threshold > 0 ? threshold / BUSY_PART : BUSY_WRITES);
  const { keySpace } = range;
  if (size.keys >= least || isBusy || pass.mergedSpace === keySpace) return planner;
  const { small: left } = pass;
  if (left?.keySpace !== keySpace || left.end !== range.start)
    return { ...planner, pass: { ...pass, small: range } };
  const reason = `both ranges are idle and have fewer than ${least} keys (rangeMergeMinSize)`;
  return {
    ...planner,
    pass: { ...pass, small: undefined, merging: range, mergedSpace: keySpace },
    plan: { kind: 'merge', left, range, reason },
  };
}
