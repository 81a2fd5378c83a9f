/**
 * One copy of the keys of a mirror. It is filled from two sides: by pages, each of which shows a partition at some moment after
 * the watch has opened, and by the commits of that watch.
 *
 * For a key that the watch has changed, the watch is right, and a page is ignored. Every other key is the same in its page as at
 * the watch's position, once the watch has passed the time of that page. So the copy is whole when it has all pages, and the
 * watermark of each partition has reached the time of its last page. Before that it may mix moments, and must not be shown.
 */

import { compareTimestamps, type Timestamp } from '../../../core/clock/hybrid-clock.js';
import { NO_NODE } from '../../../core/machine/units.js';
import { RECORD_BYTES, type KeyChange } from '../../../core/watches/change.js';
import type { WatchCursor } from '../../../core/watches/cursor.js';
import type { Row } from './ranges.js';
import type { StreamFrame } from './watch-stream.js';

export type MirroredRow = Omit<Row, 'expires'>;

export interface Copy {
  readonly rows: Map<string, MirroredRow>;
  bytes: number;
  /** Undefined after a key was added or removed, until somebody asks for the keys. */
  sortedKeys: readonly string[] | undefined;
  /** By partition: the changes of a transaction whose end has not come yet. */
  readonly unfinished: Map<number, KeyChange[]>;
  /** Undefined once the copy is whole. */
  filling: Filling | undefined;
}

interface Filling {
  /** The keys that the watch has removed, and their size. */
  readonly removed: Set<string>;
  removedBytes: number;
  readonly watermarks: Map<number, Timestamp>;
  /** By partition: the time of its last page. */
  readonly readAt: Map<number, Timestamp>;
}

/** @param cursors those of the watch's first frame. */
export function emptyCopy(cursors: readonly WatchCursor[]): Copy {
  const watermarks = new Map(cursors.map(({ partition, timestamp }) => [partition, timestamp]));
  const filling = { removed: new Set<string>(), removedBytes: 0, watermarks, readAt: new Map() };
  return { rows: new Map(), bytes: 0, sortedKeys: undefined, unfinished: new Map(), filling };
}

export function addPage(copy: Copy, rows: readonly MirroredRow[]): void {
  for (const { key, value, revision, lastModified } of rows) {
    const isChanged = copy.rows.has(key) || copy.filling?.removed.has(key) === true;
    if (!isChanged) put(copy, { key, value, revision, lastModified });
  }
}

export function isWhole({ filling }: Copy): boolean {
  if (filling === undefined) return true;
  for (const [partition, watermark] of filling.watermarks) {
    const readAt = filling.readAt.get(partition);
    if (readAt === undefined || compareTimestamps(watermark, readAt) < 0) return false;
  }
  return true;
}

const NO_KEYS: readonly string[] = [];

/** Takes a frame of the watch. If that completes a commit, it applies the commit, and returns the keys that it has changed. */
export function applyFrame(copy: Copy, frame: StreamFrame): readonly string[] {
  const { unfinished, filling } = copy;
  if (frame.type === 'Progress') filling?.watermarks.set(frame.cursor.partition, frame.cursor.timestamp);
  if (frame.type === 'Change') {
    if (frame.transactionId.node === NO_NODE) return applyCommit(copy, [frame]);
    const changes = unfinished.get(frame.partition);
    if (changes === undefined) unfinished.set(frame.partition, [frame]);
    else changes.push(frame);
  }
  if (frame.type !== 'TransactionEnd') return NO_KEYS;
  const changes = unfinished.get(frame.partition) ?? [];
  const [first] = changes;
  // A log entry may have several transactions. A resume repeats the ends of all, also of those that were applied before.
  if (first === undefined || compareTimestamps(first.transactionId, frame.transactionId) !== 0)
    return NO_KEYS;
  unfinished.delete(frame.partition);
  return applyCommit(copy, changes);
}

function applyCommit(copy: Copy, changes: readonly KeyChange[]): readonly string[] {
  const keys: string[] = [];
  for (const { kind, key, value, revision, commitTimestamp } of changes) {
    if (kind === 'extended') continue;
    if (kind === 'set') put(copy, { key, value, revision, lastModified: commitTimestamp });
    else remove(copy, key);
    keys.push(key);
  }
  return keys;
}

function put(copy: Copy, row: MirroredRow): void {
  const old = copy.rows.get(row.key);
  if (old === undefined) copy.sortedKeys = undefined;
  copy.bytes += bytesOf(row) - bytesOf(old);
  copy.rows.set(row.key, row);
}

function remove(copy: Copy, key: string): void {
  const { rows, filling } = copy;
  copy.bytes -= bytesOf(rows.get(key));
  if (rows.delete(key)) copy.sortedKeys = undefined;
  if (filling === undefined || filling.removed.has(key)) return;
  filling.removed.add(key);
  filling.removedBytes += key.length;
}

function bytesOf(row: MirroredRow | undefined): number {
  return row === undefined ? 0 : RECORD_BYTES + row.key.length + (row.value?.length ?? 0);
}

export function sortedKeysOf(copy: Copy): readonly string[] {
  return (copy.sortedKeys ??= Object.freeze([...copy.rows.keys()].sort()));
}

/** The keys that only one of the copies has, or that have another version in each. */
export function differingKeys(before: Copy | undefined, after: Copy): readonly string[] {
  const keys: string[] = [];
  for (const { key, lastModified } of after.rows.values()) {
    const old = before?.rows.get(key);
    if (old === undefined || compareTimestamps(old.lastModified, lastModified) !== 0) keys.push(key);
  }
  for (const key of before?.rows.keys() ?? []) if (!after.rows.has(key)) keys.push(key);
  return keys;
}
