/**
 * Simulated watchers. They read slowly or not at all, lose their connections in the middle of a batch, and resume on other nodes.
 *
 * Every node has the real feed, with small limits and a relay that loses, repeats and reorders messages. The watchers act between the steps of nodes and have a random stream of their own, so a
 * run is the same with and without them.
 */

import { isMuted } from '../../core/actors/identity/state.js';
import type { Timestamp } from '../../core/clock/hybrid-clock.js';
import {
  closeWatch,
  followStep,
  openWatch,
  partitionIn,
  startFeed,
  takeFrames,
  tickFeed,
  type Feed,
  type FeedLimits,
} from '../../core/feed/feed.js';
import { reachedBy } from '../../core/feed/source.js';
import type { Watcher } from '../../core/feed/watcher.js';
import type { Step } from '../../core/machine/machine.js';
import type { ChangeNotice } from '../../core/watches/change.js';
import { adjacent } from '../../core/watches/cursor.js';
import { isTerminal, type WatchFrame, type WatchScope } from '../../core/watches/frames.js';
import { newResumption, receiveFrame, type Resumption } from '../../core/watches/resume.js';
import { drawBelow, streamOf } from '../world/chance.js';
import type { NodeObserver } from './check/node-observer.js';
import type { WatchHistory } from './check/watch-rules.js';
import { createRelayNetwork } from './watch-relay.js';

export interface Watchers {
  /** Wraps an observer of the nodes, so that the watchers act after the nodes' steps. */
  around(observer: NodeObserver): NodeObserver;
  /** Lets the watchers read all remaining frames, and returns what each watcher has received. */
  finish(): readonly WatchHistory[];
}

interface Client {
  readonly history: WatchHistory;
  readonly resumption: Resumption;
  readonly capacity: number;
  /** The watcher reads in only one of this many turns. */
  readonly slowness: number;
  stream: { readonly node: number; readonly feed: Feed; readonly watcher: Watcher } | undefined;
}

const CLIENTS = 4;
/** The clients from this number on often give up a broken watch, and begin a new one. */
const FIRST_IMPATIENT = 2;
const CHOOSES_TIME = 3;
const RECENT_TIMES = 16;

export function createWatchers(seed: number, partitions: number): Watchers {
  const random = streamOf(seed, 'watchers');
  let draws = 0;
  const below = (bound: number): number => drawBelow(random, bound, (draws += 1));
  const oneOf = <T>(choices: readonly T[]): T => choices[below(choices.length)] as T;
  const feeds = new Map<number, Feed>();
  const relay = createRelayNetwork(seed, feeds);
  const voters: number[] = [];
  /** By partition: the index of the newest change that any node has applied. */
  const applied: number[] = [];
  /** The times of the newest changes that any node has applied, and of the newest extension. */
  const times: Timestamp[] = [];
  let extendedAt: Timestamp | undefined;
  const histories: WatchHistory[] = [];
  const clients: (Client | undefined)[] = [];

  const drawLimits = (): FeedLimits => ({
    watchHistoryBytes: oneOf([600, 3_000, 1 << 24, 1 << 24]),
    watchHeldHistoryBytes: 0,
    watchMaxCapacity: 4_096,
    watchMaxBufferedBytes: oneOf([1_000, 1 << 24]),
    watchMaxTotalBufferedBytes: oneOf([1_500, 1 << 24, 1 << 24]),
    watchMaxPerNode: 0,
  });

  /** Draws a scope around a key that is in use. */
  function drawScope(feed: Feed): WatchScope {
    const replicas = [...feed.replicas.values()];
    const changes = replicas.length === 0 ? [] : oneOf(replicas).history.changes;
    const key = changes.findLast((change) => 'key' in change)?.key ?? 'key-0';
    const keySpace = key.replace(/\/[^/]*$/, '');
    return oneOf([
      { key },
      { prefix: key.replace(/.$/su, '') },
      { keySpace, start: key },
      { keySpace, end: key },
    ]);
  }

  /** A time of a user's own choice: just before or after a recent change, and often just before an extension. */
  function drawStart(): Timestamp | undefined {
    const near = below(2) === 0 ? extendedAt : times[below(times.length || 1)];
    return near && adjacent(near, near === extendedAt ? -1 : oneOf([-1, 1] as const));
  }

  function newClient(number: number, feed: Feed): Client {
    const scope = number !== 2 ? { prefix: '' } : drawScope(feed);
    const history: WatchHistory = {
      scope,
      keysOnly: below(8) === 0,
      knowsIndexes: number !== 1,
      from: number === CHOOSES_TIME ? drawStart() : undefined,
      received: [],
      committedBefore: [],
      owed: [],
    };
    histories.push(history);
    return {
      history,
      resumption: newResumption(),
      capacity: oneOf([1, 3, 0]),
      slowness: oneOf([1, 2, 12]),
      stream: undefined,
    };
  }

  function connect(client: Client, node: number, feed: Feed): void {
    const { scope, keysOnly, knowsIndexes, from, received } = client.history;
    const cursors = [...client.resumption.cursors.values()].map((cursor) =>
      knowsIndexes ? cursor : { ...cursor, index: 0 },
    );
    const resumeFrom = cursors.length === 0 ? from : undefined;
    const watcher = openWatch(feed, {
      resumeFrom,
      scope,
      keysOnly,
      expiries: knowsIndexes,
      cursors,
      capacity: client.capacity,
    });
    if ('type' in watcher) received.push({ node, frame: watcher, isGivenOut: false });
    else client.stream = { node, feed, watcher };
  }

  function receive(client: Client, node: number, frames: readonly WatchFrame[]): void {
    const { committedBefore } = client.history;
    for (const frame of frames) {
      if (frame.type === 'Opened' && client.resumption.cursors.size === 0) committedBefore.push(...applied);
      client.history.received.push({
        node,
        frame,
        isGivenOut: receiveFrame(client.resumption, frame) !== undefined,
      });
      if (isTerminal(frame)) client.stream = undefined;
    }
  }

  function noteApplied({ notices }: Step<unknown, unknown>): void {
    for (const notice of (notices ?? []) as readonly ChangeNotice[]) {
      if (notice.type !== 'Change' || notice.index < (applied[notice.partition] ?? 0)) continue;
      applied[notice.partition] = notice.index;
      if (times.push(notice.commitTimestamp) > RECENT_TIMES) times.shift();
      if (notice.kind === 'extended') extendedAt = notice.commitTimestamp;
    }
  }

  function act(number: number): void {
    const client = clients[number];
    if (client !== undefined && below(client.slowness) !== 0) return;
    if (client?.stream === undefined) {
      const [node, feed] = oneOf([...feeds]);
      if (!isMuted(feed.state)) connect((clients[number] ??= newClient(number, feed)), node, feed);
      return;
    }
    const { node, feed, watcher } = client.stream;
    if (below(3) === 0) tickFeed(feed);
    // As on a real host, take frames only for a watcher that the feed has marked as ready or urgent.
    const isWoken = [feed.ready.delete(watcher), feed.urgent.delete(watcher)].includes(true);
    const frames = isWoken ? takeFrames(feed, watcher) : [];
    const insideEntry = frames.findIndex((frame, i) => areOfOneEntry(frames[i - 1], frame));
    const breaks = below(insideEntry < 0 ? 8 : 2) === 0;
    receive(
      client,
      node,
      breaks ? frames.slice(0, insideEntry < 0 ? below(frames.length + 1) : insideEntry) : frames,
    );
    if (breaks) {
      closeWatch(feed, watcher);
      client.stream = undefined;
    }
    const mayGiveUp = frames.at(-1)?.type === 'HistoryUnavailable' || (breaks && number >= FIRST_IMPATIENT);
    if (mayGiveUp && below(2) === 0) clients[number] = undefined;
  }

  function readRest(client: Client): void {
    if (client.stream === undefined) return;
    const { node, feed, watcher } = client.stream;
    while (feed.ready.delete(watcher) || feed.urgent.delete(watcher))
      receive(client, node, takeFrames(feed, watcher));
    if (watcher.phase !== 'open') return;
    for (const [partition, { source, isOwner }] of watcher.places) {
      // Compute the index up to which the watcher must have got all changes. Take it from the node's replica, so that the feed is
      // not checked against itself. A shadow (changes relayed from another node) has no local replica.
      const isShadow = feed.shadows.byPartition.get(partition)?.some((shadow) => shadow === source) === true;
      const own = isOwner && !isShadow ? partitionIn(feed, partition).applied : 0;
      client.history.owed.push({ partition, index: Math.max(own, reachedBy(feed.state, source).index) });
    }
  }

  return {
    around: (observer) => ({
      started(node, boot, step, version) {
        observer.started(node, boot, step, version);
        if (!voters.includes(node)) voters.push(node);
        noteApplied(step);
        feeds.set(node, startFeed(step, { node, partitions, voters }, drawLimits()));
      },
      stepped(node, before, turn, step, bent) {
        observer.stepped(node, before, turn, step, bent);
        // Do not feed watchers from a step in which the node halted, because the checkers ignore what it applied in that step.
        if (step.state.halted) return;
        noteApplied(step);
        followStep(feeds.get(node) as Feed, step);
        relay.advance();
        if (step.notices !== undefined || below(32) === 0) act(below(CLIENTS));
      },
      synced: (node, writes) => observer.synced(node, writes),
      crashed(node) {
        observer.crashed(node);
        feeds.delete(node);
        for (const client of clients) if (client?.stream?.node === node) client.stream = undefined;
      },
    }),
    finish() {
      relay.flush();
      for (const client of clients) if (client !== undefined) readRest(client);
      return histories;
    },
  };
}

function areOfOneEntry(a: WatchFrame | undefined, b: WatchFrame): boolean {
  return a?.type === 'Change' && b.type === 'Change' && a.index === b.index && a.partition === b.partition;
}
