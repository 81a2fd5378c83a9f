/**
 * The change feed of a node: it follows the node's steps, keeps the recent changes, and hands them to the watchers.
 *
 * The node never reads the feed, so no watcher can hold up or alter a write. The feed is deterministic, without a clock or I/O. Unlike a
 * node's state it is changed in place: nobody needs an earlier one, and a write would copy a queue for each of its watchers.
 */

import {
  forEachOverlapping,
  intervalAdded,
  intervalRemoved,
  successor,
  type IntervalTree,
} from '../collections/interval-tree.js';
import { radixGet } from '../collections/radix-array.js';
import { present } from '../machine/assert.js';
import type { Step } from '../machine/machine.js';
import type { NodeState } from '../node/state.js';
import { HOLDS_GROUP } from '../operations/hold-command.js';
import { RESERVED_KEY_PREFIX } from '../operations/key-value-command.js';
import { EMPTY_PARTITION, type PartitionState } from '../partition/partition.js';
import { bytesOfChange, type ChangeNotice, type KeyChange, type StateReplaced } from './change.js';
import { watermarkOf, type WatchCursor } from './cursor.js';
import {
  isTerminal,
  LagReason,
  watchRefused,
  type WatchFrame,
  type WatchRefused,
  type WatchRequest,
} from './frames.js';
import { earliestHeld, type HeldTimes } from './hold-records.js';
import {
  appendChange,
  cleanAhead,
  historyFrom,
  reachesBackTo,
  trimHistories,
  type ChangeHistory,
  type HistoryLimits,
} from './history.js';
import { intervalOfScope, normalScope, partitionsOfWatch, problemWithWatch } from './scope.js';
import { laggedFrame, nextFrames, offer, type Place, type Watcher } from './watcher.js';

export interface FeedLimits extends HistoryLimits {
  readonly watchMaxCapacity: number;
  readonly watchMaxBufferedBytes: number;
  /** 0 for no limit. */
  readonly watchMaxPerNode: number;
}

export interface Feed {
  readonly limits: FeedLimits;
  /** After the newest step. */
  state: NodeState;
  /** By partition, the first one at 0. */
  histories: ChangeHistory[];
  bytesSinceTrim: number;
  held: HeldTimes | undefined;
  readonly watchers: Set<Watcher>;
  byKeys: IntervalTree<Watcher>;
  opened: number;
  /** Watchers that may have new frames, and those that should be read without delay. The host empties both. */
  readonly ready: Set<Watcher>;
  readonly urgent: Set<Watcher>;
}

type NodeStep = Step<NodeState, unknown>;

const DEFAULT_CAPACITY = 4_096;
/** Histories are trimmed whenever they have grown by this part of their limit. */
const TRIM_EVERY = 1 / 16;

/** The feed of a node that has started with this step. */
export function startFeed(start: NodeStep, partitions: number, limits: FeedLimits): Feed {
  const feed: Feed = {
    limits,
    state: start.state,
    histories: historiesFrom(start.state, partitions),
    bytesSinceTrim: 0,
    held: undefined,
    watchers: new Set(),
    byKeys: undefined,
    opened: 0,
    ready: new Set(),
    urgent: new Set(),
  };
  followStep(feed, start);
  return feed;
}

/** Must be called for every step of the node. */
export function followStep(feed: Feed, { state, notices }: NodeStep): void {
  if (state.identity?.member !== feed.state.identity?.member) {
    // A node that becomes a new member begins with empty partitions.
    feed.histories = historiesFrom(state, feed.histories.length);
    endAll(feed, LagReason.stateReplaced);
  }
  feed.state = state;
  if (notices === undefined) return;
  let crowded: ChangeHistory | undefined;
  for (const notice of notices as readonly ChangeNotice[]) {
    if (notice.type === 'StateReplaced') replace(feed, notice);
    else if (notice.type === 'Change' && !notice.key.startsWith(RESERVED_KEY_PREFIX)) {
      const history = historyOf(feed, notice.partition);
      dispatch(feed, appendChange(history, notice));
      feed.bytesSinceTrim += bytesOfChange(notice);
      if (history.ahead.size >= history.cleanAt) crowded = history;
    }
  }
  if (crowded !== undefined) cleanAhead(crowded, reachedIn(feed, crowded.lost.partition).timestamp);
  if (feed.bytesSinceTrim > feed.limits.watchHistoryBytes * TRIM_EVERY) trim(feed);
}

export function openWatch(feed: Feed, asked: WatchRequest): Watcher | WatchRefused {
  const request = { ...asked, scope: normalScope(asked.scope) };
  const refused = refusalOfWatch(feed, request);
  if (refused !== undefined) return refused;
  const { scope, capacity = 0, cursors = [], resumeFrom } = request;
  const places = new Map<number, Place>();
  const watcher: Watcher = {
    number: (feed.opened += 1),
    scope,
    keysOnly: request.keysOnly === true,
    capacity: capacity === 0 ? Math.min(DEFAULT_CAPACITY, feed.limits.watchMaxCapacity) : capacity,
    places,
    replays: [],
    queue: [],
    bytes: 0,
    replayed: 0,
    phase: 'new',
    isProgressDue: true,
    ending: undefined,
  };
  const cluster = feed.state.identity?.cluster ?? '';
  const given = new Map(cursors.map((cursor) => [cursor.partition, cursor]));
  for (const partition of partitionsOfWatch(request, feed.histories.length)) {
    const from = given.get(partition) ?? (resumeFrom && { partition, timestamp: resumeFrom, index: 0 });
    const place = {
      cursor: { ...(cluster !== '' && { cluster }), ...(from ?? reachedIn(feed, partition)) },
      isLive: from === undefined,
      hasProgress: false,
    };
    places.set(partition, place);
    if (from === undefined) continue;
    const history = historyOf(feed, partition);
    // A cluster that was restored or created anew may have the same address, and has another log.
    const isForeign = cluster !== '' && place.cursor.cluster !== cluster;
    if (!isForeign && reachesBackTo(history, from))
      watcher.replays.push({ place, history, next: history.dropped });
    else watcher.ending ??= { type: 'HistoryUnavailable', partition };
  }
  feed.watchers.add(watcher);
  feed.byKeys = intervalAdded(feed.byKeys, intervalOfScope(scope), watcher.number, watcher);
  feed.urgent.add(watcher);
  return watcher;
}

/** The next batch of frames, which may be empty. A terminal frame closes the watch. */
export function takeFrames(feed: Feed, watcher: Watcher): readonly WatchFrame[] {
  if (watcher.phase === 'closed') return [];
  const frames = nextFrames(watcher, (partition) => reachedIn(feed, partition));
  if (isTerminal(frames.at(-1))) closeWatch(feed, watcher);
  else if (watcher.queue.length > 0 || watcher.replays.length > 0) feed.urgent.add(watcher);
  return frames;
}

/** Harmless when repeated. */
export function closeWatch(feed: Feed, watcher: Watcher): void {
  watcher.phase = 'closed';
  for (const set of [feed.watchers, feed.ready, feed.urgent]) set.delete(watcher);
  feed.byKeys = intervalRemoved(feed.byKeys, intervalOfScope(watcher.scope).from, watcher.number);
}

/** Lets all watchers report their progress, and frees what is no longer held. The host calls it now and then. */
export function tickFeed(feed: Feed): void {
  trim(feed);
  for (const watcher of feed.watchers) {
    watcher.isProgressDue = true;
    feed.ready.add(watcher);
  }
}

export function endAll(feed: Feed, lagReason: number): void {
  for (const watcher of feed.watchers) lag(feed, watcher, lagReason);
}

/** How far this replica has applied a partition. */
export function reachedIn(feed: Feed, partition: number): WatchCursor {
  const state = partitionIn(feed, partition);
  return { partition, timestamp: watermarkOf(state), index: state.applied };
}

export function partitionIn({ state }: Feed, group: number): PartitionState {
  return radixGet(state.groups, group)?.partition ?? EMPTY_PARTITION;
}

function refusalOfWatch(
  { limits, histories, watchers }: Feed,
  request: WatchRequest,
): WatchRefused | undefined {
  if (request.ephemeral === true)
    return watchRefused(
      'unsupportedOnEphemeral',
      'ephemeral keys are not in the log and cannot be watched: use persistent keys',
    );
  const problem = problemWithWatch(request, histories.length, limits.watchMaxCapacity);
  if (problem !== undefined) return watchRefused('invalidInput', problem);
  if (limits.watchMaxPerNode === 0 || watchers.size < limits.watchMaxPerNode) return undefined;
  return watchRefused(
    'watchLimitReached',
    `this node has ${watchers.size} watches (watchMaxPerNode): close some, or use another node`,
  );
}

function dispatch(feed: Feed, change: KeyChange): void {
  if (feed.byKeys === undefined) return;
  forEachOverlapping(feed.byKeys, { from: change.key, to: successor(change.key) }, (watcher) => {
    const place = watcher.places.get(change.partition);
    if (place?.isLive === true && watcher.ending === undefined && offer(watcher, place, change))
      queued(feed, watcher);
    return true;
  });
}

function queued(feed: Feed, watcher: Watcher): void {
  const length = watcher.queue.length - watcher.replayed;
  const fill = Math.max(length / watcher.capacity, watcher.bytes / feed.limits.watchMaxBufferedBytes);
  // One change always fits, whatever its size.
  if (fill > 1 && length > 1) {
    watcher.queue = [];
    watcher.bytes = 0;
    watcher.replayed = 0;
    lag(feed, watcher, LagReason.overflow);
  } else if (fill >= URGENT_FILL) feed.urgent.add(watcher);
  else if (length === 1) feed.ready.add(watcher);
}

const URGENT_FILL = 1 / 8;

function lag(feed: Feed, watcher: Watcher, lagReason: number): void {
  watcher.ending ??= laggedFrame(watcher, lagReason);
  feed.urgent.add(watcher);
}

function replace(feed: Feed, snapshot: StateReplaced): void {
  const { partition } = snapshot;
  feed.histories[partition - 1] = historyFrom(partition, snapshot);
  for (const watcher of feed.watchers) {
    if (watcher.places.has(partition)) lag(feed, watcher, LagReason.stateReplaced);
  }
}

function trim(feed: Feed): void {
  feed.bytesSinceTrim = 0;
  feed.held = earliestHeld(partitionIn(feed, HOLDS_GROUP), feed.held);
  trimHistories(feed.histories, feed.held.byPartition, feed.limits);
}

function historyOf({ histories }: Feed, partition: number): ChangeHistory {
  return present(histories[partition - 1], () => `the feed has no partition ${partition}`);
}

function historiesFrom({ groups }: NodeState, partitions: number): ChangeHistory[] {
  return Array.from({ length: partitions }, (_, i) =>
    historyFrom(i + 1, radixGet(groups, i + 1)?.raft.snapshot?.state ?? EMPTY_PARTITION),
  );
}
