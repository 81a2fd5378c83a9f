/**
 * One open watch: the changes that wait for its reader, and the frames that are made of them.
 *
 * In each partition a watcher either replays the history, as fast as its reader takes frames, or gets changes as they are
 * applied. It switches at the end of the history, so there is no gap. Progress is reported only when no change waits.
 *
 * If a range has moved, the replay of the target partition stops at the move until the replay of the source partition has passed
 * it. So the changes of a key keep their order.
 */

import type { Timestamp } from '../clock/hybrid-clock.js';
import { NO_NODE } from '../machine/units.js';
import { addToBacklog, removeFromBacklog, type Backlog } from '../watches/backlog.js';
import { bytesOfChange, type KeyChange } from '../watches/change.js';
import { advanced, earlierOf, isAfter, type WatchCursor } from '../watches/cursor.js';
import {
  LagReason,
  type TerminalFrame,
  type WatchFrame,
  type WatchRequest,
  type WatchScope,
} from '../watches/frames.js';
import type { RangeHandover } from '../watches/handover.js';
import {
  itemOf,
  reachesBackTo,
  type ChangeHistory,
  type HistoryItem,
  type KeptItem,
} from '../watches/history.js';
import type { Plan } from './opening.js';
import { covers, isAllowed, touches } from '../watches/scope.js';
import type { Source } from './source.js';
import { compareTimestamps } from '../clock/hybrid-clock.js';

export interface Watcher {
  readonly number: number;
  readonly scope: WatchScope;
  readonly keysOnly: boolean;
  readonly wantsExpiries: boolean;
  readonly capacity: number;
  /** The partitions to which the request restricts the watch; undefined or empty for all. */
  readonly partitions: readonly number[] | undefined;
  /** The watch's position in each partition that it reads. */
  readonly places: Map<number, Place>;
  /** Cursors of partitions that the watch does not read. The first frame reports them together with those of `places`. */
  otherCursors: readonly WatchCursor[];
  /** The range moves whose source partition has not been replayed up to the move yet. */
  readonly moves: Set<number>;
  /** The partitions whose history is still being replayed. */
  readonly replays: Replay[];
  /** The changes that wait for the reader. It always gets all matching changes of a log entry together. */
  queue: KeyChange[];
  bytes: number;
  /** The backlog of all watchers of the node. */
  readonly backlog: Backlog;
  /** How many changes at the front of the queue were replayed. They take no capacity: a watch must get past a large transaction. */
  replayed: number;
  /** `opening` while the partitions to read are not known; `new` until the first frame is taken. */
  phase: 'opening' | 'new' | 'open' | 'closed';
  isProgressDue: boolean;
  /** The frame that ends the watch. It is sent when the queue is empty. */
  ending: TerminalFrame | undefined;
}

export interface Place {
  readonly source: Source;
  /** False for a partition that has handed over all its keys of the watch's scope. */
  readonly isOwner: boolean;
  /** The position last reported in a `Progress` frame; at first, the position where the watch began. */
  cursor: WatchCursor;
  isLive: boolean;
  hasProgress: boolean;
}

export interface Replay {
  readonly place: Place;
  readonly history: ChangeHistory;
  /** The position of the next change to examine: its index in `history.changes`, plus `history.dropped`. */
  next: number;
}

/** The approximate size of a batch of frames, and the approximate number of changes of the history that a batch examines. */
const BATCH_BYTES = 256 << 10;
const BATCH_LOOKS = 8_192;

export function newWatcher(
  number: number,
  request: WatchRequest,
  capacity: number,
  backlog: Backlog,
): Watcher {
  return {
    number,
    scope: request.scope,
    keysOnly: request.keysOnly === true,
    wantsExpiries: request.expiries === true,
    capacity,
    partitions: request.partitions,
    places: new Map(),
    otherCursors: [],
    moves: new Set(),
    replays: [],
    queue: [],
    bytes: 0,
    backlog,
    replayed: 0,
    phase: 'opening',
    isProgressDue: true,
    ending: undefined,
  };
}

/** Opens the watch as planned. */
export function begin(
  watcher: Watcher,
  plan: Exclude<Plan, { readonly type: 'Wait' }>,
  cluster: string,
  reached: (source: Source) => WatchCursor,
): void {
  const named = (cursor: WatchCursor): WatchCursor => ({ ...(cluster !== '' && { cluster }), ...cursor });
  watcher.phase = 'new';
  watcher.otherCursors = plan.otherCursors.map(named);
  if (plan.type === 'Unavailable') {
    watcher.ending = { type: 'HistoryUnavailable', partition: plan.partition };
    return;
  }
  for (const move of plan.moves) watcher.moves.add(move);
  for (const { source, from, isOwner } of plan.starts) {
    const cursor = named(from ?? reached(source));
    const place = { source, isOwner, cursor, isLive: from === undefined, hasProgress: false };
    const { history } = source;
    source.readers += 1;
    watcher.places.set(source.partition, place);
    if (from !== undefined) watcher.replays.push({ place, history, next: history.dropped });
  }
}

/** Queues a change if the watcher wants it, and returns whether it does. */
export function offer(watcher: Watcher, { cursor }: Place, change: KeyChange): boolean {
  if (!isAfter(change, cursor) || !covers(watcher.scope, change.key)) return false;
  if (change.kind === 'expired' && !watcher.wantsExpiries) return false;
  const shown = watcher.keysOnly ? { ...change, value: null } : change;
  watcher.queue.push(shown);
  watcher.bytes += bytesOfChange(shown);
  addToBacklog(watcher.backlog, shown);
  return true;
}

export function dropQueue(watcher: Watcher): void {
  for (const change of watcher.queue) removeFromBacklog(watcher.backlog, change);
  watcher.queue = [];
  watcher.bytes = 0;
  watcher.replayed = 0;
}

/** Whether the watch can get no more changes from this partition: its replay is done, and it has none of the keys any more. */
export function isSpent({ isOwner, isLive }: Place): boolean {
  return isLive && !isOwner;
}

/**
 * The frame that ends a watch early, with the time up to which it has delivered all changes.
 *
 * @param cededAt when keys of the scope went to a partition that the watch does not read.
 */
export function laggedFrame({ places }: Watcher, lagReason: number, cededAt?: Timestamp): TerminalFrame {
  const watermarks = [...places.values()].flatMap((place) =>
    isSpent(place) ? [] : [place.cursor.timestamp],
  );
  if (cededAt !== undefined) watermarks.push(cededAt);
  return { type: 'Lagged', lagReason, watermark: watermarks.reduce(earlierOf) };
}

/**
 * Takes the next batch of frames for the watch's reader.
 *
 * @param reached gives the cursor at the end of a source's history.
 */
export function nextFrames(
  watcher: Watcher,
  reached: (source: Source) => WatchCursor,
): readonly WatchFrame[] {
  if (watcher.phase === 'opening') return watcher.ending === undefined ? [] : [watcher.ending];
  const frames: WatchFrame[] = [];
  if (watcher.phase === 'new') {
    watcher.phase = 'open';
    const cursors = [...watcher.places.values()].map(({ cursor }) => cursor);
    frames.push({ type: 'Opened', cursors: [...cursors, ...watcher.otherCursors] });
  }
  takeChanges(watcher, frames);
  if (watcher.queue.length === 0 && watcher.ending === undefined && watcher.replays.length > 0) {
    replay(watcher, watcher.replays[0] as Replay, frames);
    watcher.replayed = watcher.queue.length;
    takeChanges(watcher, frames);
  }
  if (watcher.queue.length > 0) return frames;
  if (watcher.ending !== undefined) frames.push(watcher.ending);
  else if (watcher.isProgressDue) takeProgress(watcher, frames, reached);
  return frames;
}

function takeChanges(watcher: Watcher, frames: WatchFrame[]): void {
  const { queue } = watcher;
  const keepBytes = watcher.bytes - BATCH_BYTES;
  let count = 0;
  for (const change of queue) {
    if (watcher.bytes <= keepBytes) break;
    watcher.bytes -= bytesOfChange(change);
    removeFromBacklog(watcher.backlog, change);
    count += 1;
    frames.push(change);
    const { partition, transactionId } = change;
    if (transactionId.node !== NO_NODE && !isSameTransaction(change, queue[count]))
      frames.push({ type: 'TransactionEnd', partition, transactionId });
  }
  watcher.queue = queue.slice(count);
  watcher.replayed = Math.max(0, watcher.replayed - count);
}

function replay(watcher: Watcher, current: Replay, frames: WatchFrame[]): void {
  const { place, history } = current;
  const { changes, dropped } = history;
  if (current.next < dropped && !reachesBackTo(history, place.cursor)) {
    watcher.ending = { type: 'HistoryUnavailable', partition: place.cursor.partition };
    return;
  }
  const first = Math.max(0, current.next - dropped);
  for (let at = first; at < changes.length; at += 1) {
    const change = itemOf(changes[at] as KeptItem);
    const isFull =
      watcher.bytes >= BATCH_BYTES || watcher.queue.length >= watcher.capacity || at - first >= BATCH_LOOKS;
    if (isFull && !isSameEntry(change, changes[at - 1])) {
      current.next = dropped + at;
      return;
    }
    if (change.type === 'Change') offer(watcher, place, change);
    else if (touches(watcher.scope, change) && !pass(watcher, place, change, frames)) {
      current.next = dropped + at;
      return;
    }
  }
  watcher.replays.shift();
  place.isLive = true;
  watcher.isProgressDue = true;
}

/**
 * Handles a range move that a replay has reached, and returns whether the replay may continue past it. The target's replay waits
 * for the source's.
 */
function pass(watcher: Watcher, place: Place, handover: RangeHandover, frames: WatchFrame[]): boolean {
  const { moves, replays, queue } = watcher;
  if (!moves.has(handover.move)) return true;
  if (handover.type === 'Activated') {
    replays.push(replays.shift() as Replay);
    return false;
  }
  if (queue.length > 0) return false;
  moves.delete(handover.move);
  // Report progress up to the move now. Otherwise a resume could repeat the source's last change after newer ones of the target.
  place.cursor = { ...place.cursor, index: handover.index };
  frames.push({ type: 'Progress', cursor: place.cursor });
  if (isAllowed(watcher, handover.other)) return true;
  watcher.ending = laggedFrame(watcher, LagReason.rangeMapChanged, handover.cededAt);
  return false;
}

function takeProgress(
  watcher: Watcher,
  frames: WatchFrame[],
  reached: (source: Source) => WatchCursor,
): void {
  watcher.isProgressDue = false;
  for (const place of watcher.places.values()) {
    if (!place.isLive) continue;
    const cursor = advanced(place.cursor, reached(place.source));
    if (cursor === place.cursor && place.hasProgress) continue;
    place.cursor = cursor;
    place.hasProgress = true;
    frames.push({ type: 'Progress', cursor });
  }
}

/**
 * Whether two changes belong to one transaction. The log index does not suffice, because a batch may hold several transactions.
 */
function isSameTransaction(change: KeyChange, other: KeyChange | undefined): boolean {
  return (
    other !== undefined &&
    isSameEntry(change, other) &&
    compareTimestamps(change.transactionId, other.transactionId) === 0
  );
}

function isSameEntry(change: HistoryItem, other: KeptItem | undefined): boolean {
  return change.index === other?.index && change.partition === other.partition;
}
