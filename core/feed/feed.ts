/**
 * The change feed of a node: it follows the node's steps, keeps the recent changes, and hands them to the watchers.
 *
 * The node never reads the feed, so no watcher can hold up or alter a write. The feed is deterministic, without a clock or I/O. Unlike a
 * node's state it is changed in place: nobody needs an earlier one, and a write would copy a queue for each of its watchers.
 */

import type { Timestamp } from '../clock/hybrid-clock.js';
import {
  forEachOverlapping,
  intervalAdded,
  intervalRemoved,
  successor,
  type IntervalTree,
} from '../collections/interval-tree.js';
import { radixGet } from '../collections/radix-array.js';
import type { KeySpan } from '../keys/key-span.js';
import type { Step } from '../machine/machine.js';
import { groupId } from '../machine/units.js';
import type { NodeState } from '../node/state.js';
import { isHostedBy } from '../node/status.js';
import { HOLDS_GROUP } from '../operations/hold-command.js';
import { RESERVED_KEY_PREFIX } from '../operations/key-value-command.js';
import type { PartitionState } from '../partition/partition.js';
import { mapVersion } from '../placement/partition-map.js';
import { META_GROUP } from '../placement/roster.js';
import { emptyBacklog, type Backlog } from '../watches/backlog.js';
import type { ChangeNotice, KeyChange, StateReplaced } from '../watches/change.js';
import {
  isTerminal,
  LagReason,
  watchRefused,
  type WatchFrame,
  type WatchRefused,
  type WatchRequest,
} from '../watches/frames.js';
import { handoverOf } from '../watches/handover.js';
import {
  appendChange,
  appendHandover,
  bytesOfItem,
  cleanAhead,
  eraseValues,
  reachesBackTo,
  trimHistories,
  type HistoryItem,
  type HistoryLimits,
} from '../watches/history.js';
import { heldIn, heldTimes, type HeldTimes } from '../watches/hold-records.js';
import type { HistoryAsk } from '../watches/relay-messages.js';
import {
  intervalOfScope,
  normalScope,
  problemWithWatch,
  touches,
  wholeSpace,
  type Layout,
} from '../watches/scope.js';
import { clusterOf, layoutOf, mapOfState, type FeedNode } from './layout.js';
import { allShadows, shadowFor, noShadows, type Shadows } from './shadows.js';
import { planWatch, type Plan } from './opening.js';
import { refill } from './refill.js';
import { dropReplica, newSource, replicaOf, replicasIn } from './replicas.js';
import { ownedBy, reachedBy, replicaIn, type Source } from './source.js';
import {
  begin,
  dropQueue,
  isSpent,
  laggedFrame,
  newWatcher,
  nextFrames,
  offer,
  type Watcher,
} from './watcher.js';

export interface FeedLimits extends HistoryLimits {
  readonly watchMaxCapacity: number;
  readonly watchMaxBufferedBytes: number;
  /** Absent for no limit. */
  readonly watchMaxTotalBufferedBytes?: number;
  /** 0 for no limit. */
  readonly watchMaxPerNode: number;
}

export interface Feed {
  readonly own: FeedNode;
  readonly limits: FeedLimits;
  /** The node's state after the newest step. */
  state: NodeState;
  layout: Layout;
  /**
   * The change histories of the node's replicas, by partition. Includes former replicas of partitions that have handed over all
   * their keys.
   */
  replicas: Map<number, Source>;
  readonly shadows: Shadows;
  /** By partition: the requests of other nodes for its changes (`shadows.ts`), which are answered when a change comes. */
  readonly waiting: Map<number, readonly WaitingRequest[]>;
  /** The partitions that have new changes, or a timed-out request, so that their `waiting` requests are answered next. */
  readonly grown: Set<number>;
  bytesSinceTrim: number;
  held: HeldTimes | undefined;
  readonly watchers: Set<Watcher>;
  readonly backlog: Backlog;
  /** The watches that cannot open yet, because they wait for changes from another node, or for the end of a range move. */
  readonly opening: Map<Watcher, { readonly request: WatchRequest; ticksLeft: number }>;
  byKeys: IntervalTree<Watcher>;
  opened: number;
  /** The watchers that may have new frames, and the watchers that should be read without delay. The host empties both sets. */
  readonly ready: Set<Watcher>;
  readonly urgent: Set<Watcher>;
}

interface WaitingRequest {
  readonly node: number;
  readonly ask: HistoryAsk;
  ticksLeft: number;
}

type NodeStep = Step<NodeState, unknown>;

const DEFAULT_CAPACITY = 4_096;
/** The change histories are trimmed whenever they have grown by this fraction of `watchHistoryBytes`. */
const TRIM_EVERY = 1 / 16;
/** A watch that cannot open within this number of calls of `tickRelay` is refused. */
const OPENING_TICKS = 10;

/** The feed of a node that has started with this step. */
export function startFeed(start: NodeStep, own: FeedNode, limits: FeedLimits): Feed {
  const feed: Feed = {
    own,
    limits,
    state: start.state,
    layout: layoutOf(mapOfState(start.state, own.partitions)),
    replicas: replicasIn(start.state),
    shadows: noShadows(),
    waiting: new Map(),
    grown: new Set(),
    bytesSinceTrim: 0,
    held: undefined,
    watchers: new Set(),
    backlog: emptyBacklog(),
    opening: new Map(),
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
  const before = feed.state;
  if (state.identity?.member !== before.identity?.member) {
    // The node has a new member id, so its partitions start empty. Reset the histories, and end all watches.
    feed.replicas = replicasIn(state);
    endAll(feed, LagReason.stateReplaced);
  }
  feed.state = state;
  let hasMoved = followMap(feed);
  let written: Source | undefined;
  for (const notice of (notices ?? NO_NOTICES) as readonly ChangeNotice[]) {
    if (notice.type === 'StateReplaced') replace(feed, notice, before);
    else if (notice.type === 'KeyErased') {
      // Erase the key's values in all histories, because it may have been in another partition before.
      for (const { history } of sourcesOf(feed)) eraseValues(history, notice.key);
    } else if (notice.type === 'ReplicaDropped') {
      retire(feed, notice.partition, before);
      dropReplica(feed.replicas, notice.partition);
    } else if (notice.type === 'RangeMoved') {
      append(feed, replicaOf(feed.replicas, notice.partition), handoverOf(notice));
      hasMoved = true;
    } else if (!notice.key.startsWith(RESERVED_KEY_PREFIX)) {
      const source = replicaOf(feed.replicas, notice.partition);
      append(feed, source, notice);
      if (written === undefined || source.history.ahead.size >= source.history.cleanAt) written = source;
    }
  }
  if (written !== undefined) tidy(feed, written);
  if (hasMoved) retryOpenings(feed);
}

const NO_NOTICES: readonly ChangeNotice[] = [];

/** Adds a change or a range handover to the source's history, and passes it to the watchers that read this source. */
export function append(feed: Feed, source: Source, item: HistoryItem): void {
  feed.bytesSinceTrim += bytesOfItem(item);
  if (feed.waiting.has(source.partition)) feed.grown.add(source.partition);
  if (item.type === 'Change') return dispatch(feed, source, appendChange(source.history, item));
  appendHandover(source.history, item);
  for (const watcher of watchersOf(feed, item)) {
    if (watcher.places.get(source.partition)?.source === source)
      lag(feed, watcher, LagReason.rangeMapChanged, item.cededAt);
  }
}

/** Frees memory after items were appended. */
export function tidy(feed: Feed, source: Source): void {
  const { history } = source;
  if (history.ahead.size >= history.cleanAt) cleanAhead(history, reachedBy(feed.state, source).timestamp);
  if (feed.bytesSinceTrim > feed.limits.watchHistoryBytes * TRIM_EVERY) trim(feed);
}

/** Starts a watch, or refuses it at once. A started watch may have to wait before it opens, and its first frame may still be a refusal. */
export function openWatch(feed: Feed, asked: WatchRequest): Watcher | WatchRefused {
  const request = { ...asked, scope: normalScope(asked.scope) };
  const refused = refusalOfWatch(feed, request);
  if (refused !== undefined) return refused;
  const capacity = request.capacity || Math.min(DEFAULT_CAPACITY, feed.limits.watchMaxCapacity);
  const watcher = newWatcher((feed.opened += 1), request, capacity, feed.backlog);
  feed.watchers.add(watcher);
  feed.byKeys = intervalAdded(feed.byKeys, intervalOfScope(request.scope), watcher.number, watcher);
  feed.opening.set(watcher, { request, ticksLeft: OPENING_TICKS });
  tryToOpen(feed, watcher, request, OPENING_TICKS);
  return watcher;
}

export function retryOpenings(feed: Feed): void {
  for (const [watcher, { request, ticksLeft }] of feed.opening) tryToOpen(feed, watcher, request, ticksLeft);
}

function tryToOpen(feed: Feed, watcher: Watcher, request: WatchRequest, ticksLeft: number): void {
  const plan = planIn(feed, request);
  if (plan.type === 'Wait' && ticksLeft > 0) return;
  feed.opening.delete(watcher);
  feed.urgent.add(watcher);
  // Validate the request again. While the watch waited, its keys may have moved out of the partitions that it names.
  const problem = problemWithWatch(request, feed.layout, feed.limits.watchMaxCapacity);
  if (problem !== undefined) watcher.ending = watchRefused('invalidInput', problem);
  else if (plan.type === 'Wait') watcher.ending = watchRefused('mustRetry', `${plan.reason}; retry`);
  else begin(watcher, plan, clusterOf(feed), (source) => reachedBy(feed.state, source));
}

function planIn(feed: Feed, request: WatchRequest): Plan {
  const { state, layout } = feed;
  return planWatch(
    {
      layout,
      cluster: clusterOf(feed),
      find(partition, from) {
        const own = ownSource(feed, partition);
        if (own !== undefined && (from === undefined || reachesBackTo(own.history, from))) return own;
        return shadowFor(feed, partition, from, own !== undefined);
      },
      standingOf: (source) => ({ reached: reachedBy(state, source), owned: ownedBy(state, source) }),
    },
    request,
  );
}

/** This node's history of a partition, if it has one that watches may read. */
export function ownSource(feed: Feed, partition: number): Source | undefined {
  const known = feed.replicas.get(partition);
  if (known?.standing !== undefined) return known;
  return isHostedBy(feed.state, groupId(partition)) ? replicaOf(feed.replicas, partition) : undefined;
}

/** The next batch of frames, which may be empty. A terminal frame closes the watch. */
export function takeFrames(feed: Feed, watcher: Watcher): readonly WatchFrame[] {
  if (watcher.phase === 'closed') return [];
  const frames = nextFrames(watcher, (source) => reachedBy(feed.state, source));
  if (isTerminal(frames.at(-1))) closeWatch(feed, watcher);
  else if (watcher.queue.length > 0 || watcher.replays.length > 0) feed.urgent.add(watcher);
  return frames;
}

/** Closes a watch and frees its queue. Calling it again does nothing. */
export function closeWatch(feed: Feed, watcher: Watcher): void {
  if (watcher.phase === 'closed') return;
  watcher.phase = 'closed';
  dropQueue(watcher);
  for (const { source } of watcher.places.values()) source.readers -= 1;
  for (const set of [feed.watchers, feed.opening, feed.ready, feed.urgent]) set.delete(watcher);
  feed.byKeys = intervalRemoved(feed.byKeys, intervalOfScope(watcher.scope).from, watcher.number);
}

/**
 * Makes all watches report their progress, frees changes that no history hold protects any more, and fetches held changes that
 * this node lacks. The host calls it periodically.
 */
export function tickFeed(feed: Feed): void {
  for (const [partition, times] of heldByPartition(feed)) {
    const replica = ownSource(feed, partition);
    if (replica !== undefined && replica.standing === undefined) refill(feed, replica, times);
  }
  // The limits apply to the fetched changes too.
  trim(feed);
  for (const watcher of feed.watchers) askForProgress(feed, watcher);
}

export function askForProgress(feed: Feed, watcher: Watcher): void {
  watcher.isProgressDue = true;
  feed.ready.add(watcher);
}

export function endAll(feed: Feed, lagReason: number): void {
  for (const watcher of feed.watchers) lag(feed, watcher, lagReason);
}

/** Ends the watches of a source that brings no more changes. */
export function endReaders(feed: Feed, source: Source, lagReason: number): void {
  for (const watcher of feed.watchers) {
    const place = watcher.places.get(source.partition);
    if (place?.source === source && !isSpent(place)) lag(feed, watcher, lagReason);
  }
}

export function partitionIn({ state }: Feed, group: number): PartitionState {
  return replicaIn(state, group);
}

/** All histories of the node. */
export function sourcesOf({ replicas, shadows }: Feed): readonly Source[] {
  return [...replicas.values(), ...allShadows(shadows)];
}

function refusalOfWatch(feed: Feed, request: WatchRequest): WatchRefused | undefined {
  const { limits, layout, watchers } = feed;
  if (request.ephemeral === true)
    return watchRefused(
      'unsupportedOnEphemeral',
      'ephemeral keys are not in the log and cannot be watched: use persistent keys',
    );
  // A valid cursor may name a partition that was created a moment ago, and that this node does not know yet.
  const own = clusterOf(feed);
  const early = request.cursors?.find(
    ({ partition, cluster = own }) => partition >= layout.nextPartition && cluster === own,
  );
  if (early !== undefined)
    return watchRefused(
      'mustRetry',
      `this node knows no partition ${early.partition} yet: retry, or use another node`,
    );
  const problem = problemWithWatch(request, layout, limits.watchMaxCapacity);
  if (problem !== undefined) return watchRefused('invalidInput', problem);
  if (limits.watchMaxPerNode === 0 || watchers.size < limits.watchMaxPerNode) return undefined;
  return watchRefused(
    'watchLimitReached',
    `this node has ${watchers.size} watches (watchMaxPerNode): close some, or use another node`,
  );
}

function dispatch(feed: Feed, source: Source, change: KeyChange): void {
  if (feed.byKeys === undefined) return;
  forEachOverlapping(feed.byKeys, { from: change.key, to: successor(change.key) }, (watcher) => {
    const place = watcher.places.get(change.partition);
    if (place?.source !== source || watcher.ending !== undefined) return true;
    if (place.isLive && offer(watcher, place, change)) queued(feed, watcher);
    return true;
  });
  if (feed.backlog.bytes > (feed.limits.watchMaxTotalBufferedBytes ?? Infinity)) shedBacklog(feed, change);
}

/** Ends the watches that are furthest behind. A watch that waits only for the newest change stays, whatever its size. */
function shedBacklog(feed: Feed, newest: KeyChange): void {
  // Free more than is needed now, because each search visits all watchers.
  const wanted = (feed.limits.watchMaxTotalBufferedBytes ?? Infinity) * (7 / 8);
  const behind = [...feed.watchers].filter(
    ({ queue }) => queue.length > 1 || (queue.length === 1 && queue[0]?.index !== newest.index),
  );
  for (const watcher of behind.sort((a, b) => b.bytes - a.bytes)) {
    if (feed.backlog.bytes <= wanted) return;
    overflow(feed, watcher);
  }
}

function overflow(feed: Feed, watcher: Watcher): void {
  dropQueue(watcher);
  lag(feed, watcher, LagReason.overflow);
}

function queued(feed: Feed, watcher: Watcher): void {
  const length = watcher.queue.length - watcher.replayed;
  const fill = Math.max(length / watcher.capacity, watcher.bytes / feed.limits.watchMaxBufferedBytes);
  // A queue with a single change never overflows, however large that change is.
  if (fill > 1 && length > 1) overflow(feed, watcher);
  else if (fill >= URGENT_FILL) feed.urgent.add(watcher);
  else if (length === 1) feed.ready.add(watcher);
}

const URGENT_FILL = 1 / 8;

function lag(feed: Feed, watcher: Watcher, lagReason: number, cededAt?: Timestamp): void {
  watcher.ending ??= feed.opening.delete(watcher)
    ? watchRefused('mustRetry', 'this node cannot serve watches now: retry, or use another node')
    : laggedFrame(watcher, lagReason, cededAt);
  feed.urgent.add(watcher);
}

function watchersOf({ watchers }: Feed, span: KeySpan): readonly Watcher[] {
  return [...watchers].filter(({ scope, phase }) => phase !== 'opening' && touches(scope, span));
}

/**
 * Updates the feed's copy of the partition map, and ends the watches of key spaces that were registered or unregistered. Returns
 * whether the map has changed.
 */
function followMap(feed: Feed): boolean {
  const known = feed.layout;
  const keys = radixGet(feed.state.groups, META_GROUP)?.partition.keys;
  if (keys === undefined || keys === known.map.keys) return false;
  const map = mapOfState(feed.state, feed.own.partitions);
  const isSame = mapVersion(map) === known.version;
  feed.layout = isSame ? { ...known, map } : layoutOf(map);
  if (isSame) return false;
  const { keySpaces } = feed.layout;
  for (const keySpace of new Set([...known.keySpaces, ...keySpaces])) {
    if (known.keySpaces.has(keySpace) === keySpaces.has(keySpace)) continue;
    for (const watcher of watchersOf(feed, wholeSpace(keySpace)))
      lag(feed, watcher, LagReason.rangeMapChanged);
  }
  return true;
}

/** Freezes the history of a replica that is dropped or replaced by a snapshot. Its watches get nothing more from it, not even progress. */
function retire(feed: Feed, partition: number, before: NodeState): void {
  const source = feed.replicas.get(partition);
  if (source === undefined) return;
  endReaders(feed, source, LagReason.stateReplaced);
  source.standing = { reached: reachedBy(before, source), owned: ownedBy(before, source) };
}

function replace(feed: Feed, snapshot: StateReplaced, before: NodeState): void {
  const { partition } = snapshot;
  retire(feed, partition, before);
  feed.replicas.set(partition, newSource(partition, snapshot));
  if (feed.waiting.has(partition)) feed.grown.add(partition);
}

function heldByPartition(feed: Feed): ReadonlyMap<number, readonly Timestamp[]> {
  feed.held = heldTimes(partitionIn(feed, HOLDS_GROUP), feed.held);
  return heldIn(feed.held, feed.own.partitions, sourcesOf(feed), (source) => ownedBy(feed.state, source));
}

function trim(feed: Feed): void {
  feed.bytesSinceTrim = 0;
  const earliest = new Map<number, Timestamp>();
  for (const [partition, [first]] of heldByPartition(feed)) earliest.set(partition, first as Timestamp);
  // Leave room for the changes that arrive before the next trim.
  const watchHistoryBytes = feed.limits.watchHistoryBytes * (1 - TRIM_EVERY);
  trimHistories(
    sourcesOf(feed).map(({ history }) => history),
    earliest,
    { ...feed.limits, watchHistoryBytes },
  );
}
