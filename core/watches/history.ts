/**
 * The recent changes of a partition, from which watches resume. They are in memory; after a restart they come from the log again.
 *
 * The cursor `lost` says how far back the history reaches: it has every change with a higher index or a later timestamp.
 */

import { compareTimestamps, nextTimestamp, type Timestamp } from '../clock/hybrid-clock.js';
import type { PartitionState } from '../partition/partition.js';
import { bytesOfChange, RECORD_BYTES, type KeyChange } from './change.js';
import { adjacent, laterOf, type WatchCursor } from './cursor.js';
import type { RangeHandover } from './handover.js';
import { changeOf, compacted, type OpenBuffer, type SmallSet } from './small-sets.js';

export type HistoryItem = KeyChange | RangeHandover;

/** An item as a history keeps it. */
export type KeptItem = HistoryItem | SmallSet;

export function itemOf(kept: KeptItem): HistoryItem {
  return kept.type === 'SmallSet' ? changeOf(kept) : kept;
}

export interface ChangeHistory {
  /** In log order. */
  readonly changes: KeptItem[];
  readonly buffer: OpenBuffer;
  /** The items of `changes` that are range moves. */
  readonly handovers: RangeHandover[];
  /** The number of changes dropped from the front, minus the number added there. */
  dropped: number;
  bytes: number;
  lost: WatchCursor;
  /**
   * By key: the timestamp that watchers got for its last change, if the partition's own time may still be behind it (see
   * `appendChange`).
   */
  readonly ahead: Map<string, Timestamp>;
  /** The size of `ahead` at which it is next cleaned up. */
  cleanAt: number;
}

const MIN_CLEAN_AT = 4;
const NO_BYTES = new Uint8Array(0);
/** The approximate memory of a handover, without its start and end keys. */
const HANDOVER_BYTES = 200;

/** The history that begins after a snapshot. */
export function historyFrom(
  partition: number,
  { applied, lastModified }: Pick<PartitionState, 'applied' | 'lastModified'>,
): ChangeHistory {
  // Before cluster version 9, extensions did not advance `lastModified`. So a watcher whose cursor has exactly that time may
  // have missed some.
  const lost = { partition, index: applied, timestamp: adjacent(lastModified, 1) };
  return {
    changes: [],
    buffer: { bytes: NO_BYTES, used: 0 },
    handovers: [],
    dropped: 0,
    bytes: 0,
    lost,
    ahead: new Map(),
    cleanAt: MIN_CLEAN_AT,
  };
}

export function reachesBackTo({ lost }: Pick<ChangeHistory, 'lost'>, cursor: WatchCursor): boolean {
  return cursor.index >= lost.index || compareTimestamps(cursor.timestamp, lost.timestamp) >= 0;
}

/**
 * Appends a change, and returns it as watchers get it: with a later timestamp than the previous change of its key. Before cluster
 * version 9, an extension does not advance the partition's time. So under a leader whose clock is behind, the key's next change
 * may have to be given a later timestamp here.
 */
export function appendChange(history: ChangeHistory, applied: KeyChange): KeyChange {
  const { ahead } = history;
  const { key, commitTimestamp: own } = applied;
  const previous = ahead.size === 0 ? undefined : ahead.get(key);
  const isLater = previous === undefined || compareTimestamps(own, previous) > 0;
  const change = isLater
    ? applied
    : { ...applied, commitTimestamp: nextTimestamp(previous, own.node, own.wall) };
  if (!isLater || change.kind === 'extended') ahead.set(key, change.commitTimestamp);
  history.changes.push(compacted(change, history.buffer, history.bytes));
  history.bytes += bytesOfChange(change);
  return change;
}

/** Removes the values from the history's changes of a key, up to `lastRevision`. The changes themselves stay. */
export function eraseValues(history: ChangeHistory, key: string, lastRevision: number = Infinity): void {
  history.changes.forEach((kept, at) => {
    if (!('key' in kept) || kept.key !== key) return;
    const item = kept.type === 'SmallSet' ? changeOf(kept) : kept;
    if (item.value === null || item.revision > lastRevision) return;
    if (kept.type === 'SmallSet') kept.buffer.fill(0, kept.start, kept.start + kept.length);
    history.changes[at] = { ...item, value: null };
    history.bytes -= item.value.length;
  });
}

export function appendHandover(history: ChangeHistory, handover: RangeHandover): void {
  history.changes.push(handover);
  history.handovers.push(handover);
  history.bytes += bytesOfItem(handover);
}

/** Extends a history backwards with the older changes of `longer`, which must have all changes up to `history.lost.index`. */
export function prependFrom(history: ChangeHistory, longer: ChangeHistory): void {
  const { index } = history.lost;
  if (longer.lost.index > index) return;
  const older = longer.changes.filter((item) => item.index <= index);
  const newer = history.changes.splice(0);
  for (const items of [older, newer]) for (const item of items) history.changes.push(item);
  history.handovers.unshift(...longer.handovers.filter((item) => item.index <= index));
  history.bytes += older.reduce((sum, item) => sum + bytesOfItem(item), 0);
  history.dropped -= older.length;
  history.lost = longer.lost;
}

export function bytesOfItem(item: KeptItem): number {
  if (item.type === 'SmallSet') return RECORD_BYTES + item.key.length + item.length;
  return item.type === 'Change' ? bytesOfChange(item) : HANDOVER_BYTES + item.start.length + item.end.length;
}

/** The `lost` cursor of a history after this item is dropped too. */
export function lostWith({ partition, timestamp, index }: WatchCursor, item: KeptItem): WatchCursor {
  return {
    partition,
    timestamp: laterOf(timestamp, item.commitTimestamp),
    index: Math.max(index, item.index),
  };
}

export function cleanAhead(history: ChangeHistory, watermark: Timestamp): void {
  const { ahead } = history;
  for (const [key, at] of ahead) if (compareTimestamps(at, watermark) <= 0) ahead.delete(key);
  history.cleanAt = Math.max(MIN_CLEAN_AT, 2 * ahead.size);
}

export interface HistoryLimits {
  readonly watchHistoryBytes: number;
  readonly watchHeldHistoryBytes: number;
}

/**
 * Drops old changes until the limits are kept. Histories whose oldest change is held have a separate limit, so that they take no
 * memory from the others.
 *
 * @param held the earliest held time, by partition.
 */
export function trimHistories(
  histories: readonly ChangeHistory[],
  held: ReadonlyMap<number, Timestamp>,
  limits: HistoryLimits,
): void {
  const isHeld = ({ partition, commitTimestamp }: KeptItem): boolean => {
    const from = held.get(partition);
    return from !== undefined && compareTimestamps(commitTimestamp, from) > 0;
  };
  // Changes are in the order of the log, and not of their times. So a history may pass between the two limits several times.
  do trimLargest(histories, limits.watchHistoryBytes, (change) => !isHeld(change));
  while (trimLargest(histories, limits.watchHeldHistoryBytes, isHeld));
}

/** The largest history loses at most this fraction at a time, so that histories of equal size shrink together. */
const TRIMMED_PART = 1 / 8;

/** Returns whether it has dropped a change. */
function trimLargest(
  histories: readonly ChangeHistory[],
  maxBytes: number,
  mayGo: (change: KeptItem) => boolean,
): boolean {
  for (let hasDropped = false; ; hasDropped = true) {
    const pool = histories.filter(({ changes: [oldest] }) => oldest !== undefined && mayGo(oldest));
    const excess = pool.reduce((sum, { bytes }) => sum + bytes, 0) - maxBytes;
    if (excess <= 0) return hasDropped;
    const largest = pool.reduce((a, b) => (b.bytes > a.bytes ? b : a));
    dropOldest(largest, largest.bytes - Math.min(excess, largest.bytes * TRIMMED_PART), mayGo);
  }
}

function dropOldest(history: ChangeHistory, keepBytes: number, mayGo: (change: KeptItem) => boolean): void {
  let count = 0;
  for (const change of history.changes) {
    if (history.bytes <= keepBytes || !mayGo(change)) break;
    history.bytes -= bytesOfItem(change);
    history.lost = lostWith(history.lost, change);
    if (!('key' in change)) history.handovers.shift();
    count += 1;
  }
  history.changes.splice(0, count);
  history.dropped += count;
}
