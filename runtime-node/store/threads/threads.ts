/** Connects the main thread of a node with its worker threads: their channels, the direct requests, and the moves of partitions. */

import type { NodeOptions } from '../../../core/settings/options.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import type { MessageReceived } from '../../../core/machine/machine.js';
import { groupId, type GroupId } from '../../../core/machine/units.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import {
  MAIN_THREAD,
  threadAddress,
  threadOfAddress,
  type ThreadPost,
} from '../../../core/messages/thread-post.js';
import type { NodeState } from '../../../core/node/state.js';
import { moveEvent } from '../../../core/node/threads/posts.js';
import { HostStopped, type TransportPort } from '../../adapter/host/host.js';
import { monotonicOrigin } from '../../adapter/host/environment.js';
import type { ClientLimits } from '../../service/http/limits.js';
import type { MetricFamily } from '../../adapter/support/exposition.js';
import type { LiveHeap } from '../../adapter/support/live-heap.js';
import type { Log } from '../../adapter/support/log.js';
import { balance } from './balancer.js';
import { createDirect, type Direct } from './direct.js';
import { threadFamilies } from './metrics.js';
import { createMover } from './mover.js';
import type { ThreadOptions } from './options.js';
import { createWorkerLink } from './worker-link.js';

export interface NodeThreads {
  /** For how long each thread has had work so far, the main thread first. */
  readonly busyMs: () => readonly number[];
  readonly direct: Direct;
  /** The heaps of the worker threads. */
  readonly heaps: readonly LiveHeap[];
  /** Wraps the transport, so that it also reaches the workers. */
  around(transport: TransportPort<NodeMessage>): TransportPort<NodeMessage>;
  /** Must be called with the node's state after its start and after every step. */
  follow(state: NodeState): void;
  /** Brings all groups to the main thread, and keeps them there until the work has ended. */
  onMainThread<T>(work: () => Promise<T>): Promise<T>;
  families(): readonly MetricFamily[];
  /** Stops all worker threads. Calling it again is safe. */
  close(): Promise<void>;
}

export interface ThreadsOptions extends ThreadOptions {
  readonly node: NodeOptions;
  readonly limits: Partial<ClientLimits>;
  readonly savesMemory: boolean;
  readonly log: Log;
  /** A worker has failed, so the node must stop. Called at most once. */
  readonly onFatal: (reason: string) => void;
}

/** The size of V8's young generation in each worker, the same as on the main thread (`cli/cluster/engine.ts`). */
const YOUNG_MEGABYTES = 192;
const PING_EVERY_MS = 1_000;
/**
 * A worker counts as hung after this many unanswered pings. Pings are counted in place of time, because the whole process may
 * have been paused.
 */
const MAX_UNANSWERED_PINGS = 60;

export function createThreads(options: ThreadsOptions): NodeThreads {
  const { count, log } = options;
  const stopping = new AbortController();
  const stopped = new Promise<void>((resolve) => stopping.signal.addEventListener('abort', () => resolve()));
  let state: NodeState;
  let receive: Parameters<TransportPort<NodeMessage>['start']>[0];
  let turns = 0;
  let pins = 0;

  function failed(thread: number, why: string, stack: unknown): void {
    if (stopping.signal.aborted) return;
    const reason = `thread ${thread} has failed: ${why}`;
    log.fatal(
      { event: 'thread-failed', thread, stack },
      `${reason}. This node stops; started again, it goes on from what is durable`,
    );
    void close();
    options.onFatal(reason);
  }

  const links = Array.from({ length: count - 1 }, (_, i) => {
    const thread = i + 1;
    const data = { thread, options: options.node, limits: options.limits, origin: monotonicOrigin() };
    return createWorkerLink(data, options.savesMemory ? undefined : YOUNG_MEGABYTES, {
      posted: (post) => receive(threadAddress(thread), [post]),
      copied: (group) => mover.copied(group),
      failed: (why, stack) => failed(thread, why, stack),
    });
  });
  const mover = createMover({
    links,
    state: () => state,
    order(group, thread) {
      const { from, message } = moveEvent(group, thread) as MessageReceived<NodeMessage>;
      receive(from, [message]);
    },
  });
  const direct = createDirect({
    links: links.map((link) => link.direct),
    isAnyAway: () => state.threads?.shared !== undefined,
    threadFor(group) {
      const known = radixGet(state.groups, group);
      return known?.away !== undefined && known.raft.role === 'leader' ? known.away.thread : MAIN_THREAD;
    },
  });
  const busyMs = (): readonly number[] => [
    performance.eventLoopUtilization().active,
    ...links.map((link) => link.busyMs()),
  ];
  const pinging = setInterval(() => {
    links.forEach((link, i) => {
      if (link.ping() >= MAX_UNANSWERED_PINGS)
        failed(i + 1, `it has not answered for ${MAX_UNANSWERED_PINGS} seconds`, undefined);
    });
  }, PING_EVERY_MS).unref();

  function move(group: GroupId, thread: number): Promise<void> {
    if (pins > 0) return Promise.resolve();
    log.debug({ event: 'thread-move', group, thread }, `partition ${group} moves to thread ${thread}`);
    return mover.move(group, thread);
  }

  async function recallAll(): Promise<void> {
    await mover.settled();
    const away: GroupId[] = [];
    radixForEach(state.groups, (group, id) => void (group.away && away.push(groupId(id))));
    await Promise.all(away.map((group) => mover.move(group, MAIN_THREAD)));
  }

  async function close(): Promise<void> {
    stopping.abort();
    clearInterval(pinging);
    direct.stop();
    await Promise.all(links.map((link) => link.stop()));
  }

  return {
    direct,
    heaps: links.map((link) => link.heap),
    around: (transport) => ({
      start(received) {
        receive = received;
        transport.start(received);
        const node = { state: () => state, busyMs, turns: () => turns, move };
        // Deferred until after the host's start, which provides the first state.
        void Promise.resolve().then(() => balance(node, options.balancing ?? 'load', stopping.signal));
      },
      send(to, messages) {
        const thread = threadOfAddress(to);
        if (thread === undefined) return transport.send(to, messages);
        for (const post of messages as readonly ThreadPost[]) links[thread - 1]?.send(post);
      },
    }),
    follow(next) {
      state = next;
      turns += 1;
      mover.stepped();
    },
    async onMainThread(work) {
      pins += 1;
      try {
        await Promise.race([recallAll(), stopped]);
        if (stopping.signal.aborted) throw new HostStopped('this node is stopping');
        return await work();
      } finally {
        pins -= 1;
      }
    },
    busyMs,
    families: () => threadFamilies(state, busyMs(), mover.count()),
    close,
  };
}
