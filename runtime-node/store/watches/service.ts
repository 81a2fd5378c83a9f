/**
 * The watches of a running node. It drives the feed from `core`, which collects committed changes for watchers, and wakes the
 * readers of those changes.
 *
 * A socket write costs a good part of what a key write does. So the more connections one round of wake-ups has served, the longer
 * changes are batched before the next round. A watch whose queue fills up is served at once.
 */

import type { NodeOptions } from '../../../core/settings/options.js';
import { groupId, wallMs } from '../../../core/machine/units.js';
import type { NodeMachine } from '../../../core/node/host.js';
import type { ClientAnswer, ClientCall } from '../../../core/operations/command.js';
import {
  askForProgress,
  closeWatch,
  endAll,
  followStep,
  openWatch,
  partitionIn,
  sourcesOf,
  startFeed,
  takeFrames,
  tickFeed,
  type Feed,
} from '../../../core/feed/feed.js';
import {
  LagReason,
  watchRefused,
  type WatchFrame,
  type WatchRefused,
  type WatchRequest,
} from '../../../core/watches/frames.js';
import { bytesOfChange, RECORD_BYTES } from '../../../core/watches/change.js';
import { eraseValues } from '../../../core/watches/history.js';
import type { HistoryHoldAnswer, HistoryHoldRequest } from '../../../core/watches/hold-plan.js';
import type { FeedNode } from '../../../core/feed/layout.js';
import { reachedBy } from '../../../core/feed/source.js';
import type { Watcher } from '../../../core/feed/watcher.js';
import { renderMetrics } from '../../adapter/support/exposition.js';
import { shareOf } from '../../adapter/support/memory-budget.js';
import { createFanOut, type FanOut } from './fan-out.js';
import { createHoldKeeper } from './hold-keeper.js';
import type { RelayChannel } from './relay-channel.js';
import { driveRelay, type RelayDriver } from './relay-driver.js';
import type { WatchSettings } from '../../service/http/watch-limits.js';
import { createEntityChanges, type EntityChanges } from './entity-changes.js';

export interface WatchService {
  readonly settings: WatchSettings;
  readonly entities: EntityChanges;
  /** Watches and the subscriptions of entities share it. */
  readonly fanOut: FanOut;
  /** Wraps the state machine, so that the service sees the committed changes of each step. */
  around(machine: NodeMachine): NodeMachine;
  open(request: WatchRequest, reader: WatchReader): OpenWatch | WatchRefused;
  holds(request: HistoryHoldRequest): Promise<HistoryHoldAnswer>;
  /** Removes a key's values, up to this revision, from the changes that are kept for resuming watches. */
  erase(key: string, lastRevision: number): void;
  metrics(): string;
  /** Ends all watches, and opens no more. */
  close(): void;
}

export interface WatchReader {
  /** Signals that frames may be available. A reader that cannot take them now must do so later by itself. Never called during `open`. */
  wake(): void;
  /** Identifies the reader's connection. The watches of one connection count once when the batching delay is computed. */
  readonly connection: object;
}

export interface OpenWatch {
  readonly type: 'Open';
  /** Takes one batch, which is empty while other readers have their turn. If there is more, the reader is woken again. */
  take(): readonly WatchFrame[];
  close(): void;
}

export interface WatchedNode {
  /** Sends a request to the node. Rejects with `HostStopped` if the node stops before it answers. */
  request(call: ClientCall): Promise<ClientAnswer>;
  whyNotReady(): string | undefined;
}

const GATHER_MS_PER_CONNECTION = 1;
const FIRST_PROGRESS_MS = 4;

/**
 * @param memoryBytes the memory limit of the node.
 * @param channel the connection to the other nodes, for the changes of partitions that this node lacks. Absent on a node without peers.
 */
export function createWatchService(
  node: WatchedNode,
  options: NodeOptions & FeedNode,
  settings: WatchSettings,
  memoryBytes: number,
  channel?: RelayChannel,
): WatchService {
  const readers = new WeakMap<Watcher, WatchReader>();
  /** The partitions for which a read of `advanceIdle` is in progress. */
  const ticking = new Set<number>();
  const entities = createEntityChanges(options.partitions);
  const fanOut = createFanOut(shareOf('fanOut', memoryBytes));
  let feed: Feed | undefined;
  let relay: RelayDriver | undefined;
  let isClosed = false;
  let isDue = false;
  let gathering: NodeJS.Timeout | undefined;
  let ticker: NodeJS.Timeout | undefined;
  let served = new Set<object>();
  let lagged = 0;

  function schedule(own: Feed): void {
    relay?.attend();
    if (isDue || (own.urgent.size === 0 && (own.ready.size === 0 || gathering !== undefined))) return;
    isDue = true;
    setImmediate(serve, own);
  }

  function serve(own: Feed): void {
    isDue = false;
    wake(own.urgent);
    if (gathering !== undefined) return;
    served = new Set();
    wake(own.ready);
    const delayMs = Math.min(served.size * GATHER_MS_PER_CONNECTION, settings.watchMaxDelayMs);
    if (delayMs === 0) return;
    gathering = setTimeout(() => {
      gathering = undefined;
      schedule(own);
    }, delayMs);
  }

  function wake(watchers: Set<Watcher>): void {
    const woken = [...watchers];
    watchers.clear();
    for (const watcher of woken) readers.get(watcher)?.wake();
  }

  function tick(own: Feed): void {
    // End the watches on a node that is not ready: a replica that is cut off would stay silent while the others go on.
    if (own.watchers.size > 0 && node.whyNotReady() !== undefined) endAll(own, LagReason.shutdown);
    tickFeed(own);
    schedule(own);
    if (settings.watchIdleTicks === 1) advanceIdle(own);
  }

  /**
   * Advances the timestamps of idle watched partitions, so that their watchers see progress. It reads at a time that the
   * partition has not reached; such a read goes through the partition's log, which moves the partition's clock there.
   */
  function advanceIdle(own: Feed): void {
    const at = { node: options.node, wall: wallMs(Date.now() - settings.watchProgressMs), counter: 0 };
    const places = [...own.watchers].flatMap((watcher) => [...watcher.places.values()]);
    for (const source of new Set(places.filter(({ isOwner }) => isOwner).map((place) => place.source))) {
      const { partition } = source;
      if (ticking.has(partition) || reachedBy(own.state, source).timestamp.wall >= at.wall) continue;
      ticking.add(partition);
      const done = (): void => void ticking.delete(partition);
      node
        .request({ operation: { type: 'Scan', prefix: '\0', group: groupId(partition), limit: 1, at } })
        .then(done, done);
    }
  }

  /** Reports a watcher's progress after pauses that double, until the ticks are more frequent. */
  function reportEarly(own: Feed, watcher: Watcher, afterMs: number): void {
    if (afterMs >= settings.watchProgressMs) return;
    setTimeout(() => {
      if (isClosed || watcher.phase === 'closed') return;
      askForProgress(own, watcher);
      schedule(own);
      reportEarly(own, watcher, 2 * afterMs);
    }, afterMs).unref();
  }

  function open(request: WatchRequest, reader: WatchReader): OpenWatch | WatchRefused {
    const own = feed;
    const why = isClosed ? 'it is stopping' : node.whyNotReady();
    if (own === undefined || why !== undefined)
      return watchRefused(
        'mustRetry',
        `this node is not ready: ${why ?? 'it is starting'}; retry, or use another node`,
      );
    const watcher = openWatch(own, request);
    if ('type' in watcher) return watcher;
    readers.set(watcher, reader);
    if (request.earlyProgress === true) reportEarly(own, watcher, FIRST_PROGRESS_MS);
    schedule(own);
    const wakeReader = (): void => reader.wake();
    return {
      type: 'Open',
      take() {
        // A node that stops has no later turn for its last frames.
        if (!fanOut.hasRoom() && !isClosed) {
          fanOut.later(wakeReader);
          return [];
        }
        const frames = takeFrames(own, watcher);
        fanOut.spend(frames.reduce((sum, frame) => sum + bytesOfFrame(frame), 0));
        if (frames.length > 0) served.add(reader.connection);
        if (frames.at(-1)?.type === 'Lagged') lagged += 1;
        schedule(own);
        return frames;
      },
      close: () => closeWatch(own, watcher),
    };
  }

  return {
    settings,
    entities,
    fanOut,
    around: (machine) => ({
      ...machine,
      start(boot) {
        const step = machine.start(boot);
        const own = startFeed(step, options, settings);
        feed = own;
        relay = driveRelay(
          own,
          channel,
          () => node.whyNotReady() === undefined,
          () => schedule(own),
        );
        ticker = setInterval(tick, settings.watchProgressMs, feed).unref();
        return step;
      },
      step(state, turn) {
        const step = machine.step(state, turn);
        followStep(feed as Feed, step);
        entities.follow(step.state, step.notices);
        schedule(feed as Feed);
        return step;
      },
    }),
    open,
    holds: createHoldKeeper(node, (group) => partitionIn(feed as Feed, group), options, settings),
    erase(key, lastRevision) {
      for (const { history } of feed === undefined ? [] : sourcesOf(feed))
        eraseValues(history, key, lastRevision);
    },
    metrics: () => watchMetrics(feed, lagged),
    close() {
      isClosed = true;
      entities.close();
      relay?.close();
      clearInterval(ticker);
      clearTimeout(gathering);
      if (feed === undefined) return;
      endAll(feed, LagReason.shutdown);
      wake(feed.urgent);
    },
  };
}

function bytesOfFrame(frame: WatchFrame): number {
  return frame.type === 'Change' ? bytesOfChange(frame) : RECORD_BYTES;
}

function watchMetrics(feed: Feed | undefined, lagged: number): string {
  const bytes = (feed ? sourcesOf(feed) : []).reduce((sum, { history }) => sum + history.bytes, 0);
  const relayed = feed?.shadows.byPartition.size ?? 0;
  const rows = [
    ['wavetank_watches', 'gauge', 'Open watches.', feed?.watchers.size ?? 0],
    ['wavetank_watches_lagged_total', 'counter', 'Watches that ended with "lagged".', lagged],
    ['wavetank_watch_history_bytes', 'gauge', 'Memory of the changes from which watches can resume.', bytes],
    [
      'wavetank_watch_relayed_partitions',
      'gauge',
      'Partitions whose changes come from another node.',
      relayed,
    ],
  ] as const;
  return renderMetrics(rows.map(([name, type, help, value]) => ({ name, type, help, samples: [{ value }] })));
}
