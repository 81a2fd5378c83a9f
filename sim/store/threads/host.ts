/**
 * The simulated host of nodes with several threads. It delays their posts (the messages between threads), runs the workers, and
 * gives them requests.
 *
 * The simulator treats the main thread as the node, and keeps its inbox and timer. Each worker has its inbox and timer here.
 * Every channel keeps its order and has its own delays, so the posts of different channels overtake each other.
 */

import { radixGet } from '../../../core/collections/radix-array.js';
import type { MonotonicMs, NodeId } from '../../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../../core/messages/admin.js';
import { META_GROUP } from '../../../core/placement/roster.js';
import { MAIN_THREAD } from '../../../core/messages/thread-post.js';
import type { NodeEvent } from '../../../core/node/host.js';
import { tokenOnMain } from '../../../core/node/threads/direct.js';
import { threadOfGroup } from '../../../core/node/threads/main-thread.js';
import { mapIn, type PartitionMap } from '../../../core/placement/partition-map.js';
import { routeOperation } from '../../../core/placement/routing.js';
import type { NodeWorld } from '../replicas.js';
import { drawBelow, streamOf } from '../../world/chance.js';
import { readClocks, whenMonotonic } from '../../world/clock.js';
import { countEffect } from '../../world/fault-effects.js';
import { arrive, takeTurnWith } from '../../world/turns.js';
import { callAt, nodeOf } from '../../world/state.js';
import { mainStateOf, type ThreadedState, type ThreadStep } from './machine.js';
import { orderEvent } from './orders.js';
import type { ThreadSettings } from './settings.js';

export interface ThreadHost {
  /** Called after each turn of a thread. */
  stepped(node: NodeId, taken: ThreadStep): void;
  /** Stalls one thread until `untilUs`. The node's other threads keep running. */
  stall(node: NodeId, thread: number, untilUs: number): void;
}

/** A worker thread, from a start of its node to the next crash. */
interface Worker {
  readonly node: NodeWorld['nodes'][number];
  readonly run: number;
  readonly thread: number;
  /** The number of messages from the main thread that wait for the worker's next turn. Other events wait in `inbox`. */
  posts: number;
  inbox: NodeEvent[];
  busyUntilUs: number;
  isScheduled: boolean;
  /** The number of the worker's newest timer. Older timers do not fire. */
  timer: number;
  requests: number;
  /** The arrival time of the last message sent to the worker, and (`toMainUs`) from it. Later messages must not arrive earlier. */
  toWorkerUs: number;
  toMainUs: number;
}

/** The interval at which a waiting worker checks again. Its clock may have been set, or its pause may have ended. */
const LOOK_AGAIN_US = 100_000;

export function createThreadHost(world: NodeWorld, settings: ThreadSettings, partitions: number): ThreadHost {
  const streams = world.nodes.map(({ id }) => streamOf(world.settings.seed, 'thread host', id));
  // Register these random streams, so that the command `wavetank why` reseeds them with the others.
  world.otherStreams.push(...streams);
  const draws = streams.map(() => 0);
  const below = (node: NodeId, bound: number): number =>
    drawBelow(
      streams[node - 1] as (typeof streams)[number],
      bound,
      (draws[node - 1] = (draws[node - 1] ?? 0) + 1),
    );
  const workers: Worker[][] = [];
  /** By node: the partition maps that its host has seen. */
  const maps: PartitionMap[][] = [];

  function workerOf(id: NodeId, thread: number): Worker {
    const node = nodeOf(world, id);
    const own = (workers[id] ??= []);
    const known = own[thread];
    if (known?.run === node.run) return known;
    return (own[thread] = {
      node,
      run: node.run,
      thread,
      posts: 0,
      inbox: [],
      busyUntilUs: 0,
      isScheduled: false,
      timer: 0,
      requests: 0,
      toWorkerUs: 0,
      toMainUs: 0,
    });
  }

  /** Schedules a call, which is skipped if the worker's node has crashed by then. */
  function later({ node, run }: Worker, atUs: number, call: () => void): void {
    callAt(world, atUs, () => void (node.run === run && node.state !== undefined && call()));
  }

  function runIfFree(worker: Worker): void {
    const { node, thread, posts, inbox } = worker;
    if (worker.isScheduled || posts + inbox.length === 0) return;
    const freeUs = Math.max(worker.busyUntilUs, node.pausedUntilUs);
    if (world.nowUs < freeUs) {
      worker.isScheduled = true;
      return later(worker, Math.min(freeUs, world.nowUs + LOOK_AGAIN_US), () => {
        worker.isScheduled = false;
        runIfFree(worker);
      });
    }
    worker.posts = 0;
    worker.inbox = [];
    worker.busyUntilUs = world.nowUs + node.turnUs;
    takeTurnWith(world, node, [orderEvent({ type: 'Run', thread, posts }), ...inbox]);
  }

  function armTimer(worker: Worker, at: MonotonicMs): void {
    const timer = (worker.timer += 1);
    const { node } = worker;
    const atUs = Math.min(whenMonotonic(node.clock, at) ?? Infinity, world.nowUs + LOOK_AGAIN_US);
    later(worker, atUs, () => {
      if (worker.timer !== timer) return;
      if (readClocks(node.clock, world.nowUs).monotonic < at) return armTimer(worker, at);
      worker.inbox.push({ type: 'TimerFired' });
      runIfFree(worker);
    });
  }

  /**
   * Draws the arrival time of a message between threads, not before `afterUs`. Seven of eight take at most an eighth of the
   * maximum delay.
   */
  function arrivalUs(node: NodeId, afterUs: number): number {
    const most = below(node, 8) === 0 ? settings.maxDelayUs : settings.maxDelayUs >>> 3;
    return Math.max(afterUs, world.nowUs + below(node, most + 1));
  }

  /**
   * Sends some requests directly to a worker. The group is chosen by the current map or an earlier one, and the thread is usually
   * the right one.
   */
  function divert(id: NodeId, request: NodeRequest, answered: (answer: NodeAnswer) => void): boolean {
    if (!('operation' in request) || request.isInternal === true) return false;
    const node = nodeOf(world, id);
    const { machines } = node.state as ThreadedState;
    if (machines.length === 1 || below(id, 100) >= settings.directPercent) return false;
    const main = mainStateOf(node.state as ThreadedState);
    const seen = (maps[id] ??= []);
    const map = mapIn(partitions, radixGet(main.groups, META_GROUP)?.partition);
    if (seen.length === 0 || below(id, 16) === 0) seen.push(map);
    const group = routeOperation(
      below(id, 8) === 0 ? (seen[below(id, seen.length)] ?? map) : map,
      request.operation,
    );
    const right = threadOfGroup(main, group);
    const isLed = right !== MAIN_THREAD && radixGet(main.groups, group)?.raft.role === 'leader';
    const isGuess = below(id, 16) === 0;
    if (!isLed && !isGuess) return false;
    const worker = workerOf(id, isGuess ? 1 + below(id, machines.length - 1) : right);
    if (group !== routeOperation(map, request.operation))
      countEffect(world.felt, 'direct request by an old map');
    const token = tokenOnMain(worker.thread, (worker.requests += 1));
    node.waiting.set(token, answered);
    // The request is delayed, so its group may have moved back to the main thread when it arrives.
    later(worker, arrivalUs(id, 0), () => {
      worker.inbox.push({ type: 'RequestReceived', token, request: { direct: request, group } });
      runIfFree(worker);
    });
    return true;
  }

  world.divert = divert;
  return {
    stepped(id, { thread, step, sent }) {
      for (const { worker: number } of sent) {
        const worker = workerOf(id, number);
        if (thread === MAIN_THREAD) {
          later(worker, (worker.toWorkerUs = arrivalUs(id, worker.toWorkerUs)), () => {
            worker.posts += 1;
            runIfFree(worker);
          });
        } else {
          later(worker, (worker.toMainUs = arrivalUs(id, worker.toMainUs)), () =>
            arrive(world, worker.node, orderEvent({ type: 'Post', thread })),
          );
        }
      }
      if (thread === MAIN_THREAD) return;
      for (const effect of step.effects)
        if (effect.type === 'SetTimer') armTimer(workerOf(id, thread), effect.at);
    },
    stall(id, thread, untilUs) {
      const stalled = thread === MAIN_THREAD ? nodeOf(world, id) : workerOf(id, thread);
      stalled.busyUntilUs = Math.max(stalled.busyUntilUs, untilUs);
    },
  };
}
