/** The main thread's end of one worker thread. The worker starts when it is first needed. */

import { Worker } from 'node:worker_threads';

import type { GroupId } from '../../../core/machine/units.js';
import type { ThreadPost } from '../../../core/messages/thread-post.js';
import type { LiveHeap } from '../../adapter/support/live-heap.js';
import { openChannel, type Channel } from './channel.js';
import type { DirectLink } from './direct-link.js';
import type { FromWorker, ToWorker, WorkerData } from './messages.js';

export interface WorkerLink extends Pick<Channel<ToWorker>, 'send' | 'copyAhead'> {
  readonly direct: DirectLink;
  /** The worker's heap, as of its last answer. Collections must not overlap. */
  readonly heap: LiveHeap;
  /** Starts the worker, and resolves when it has answered a first ping. Calling it again is safe. */
  start(): Promise<void>;
  /** The worker's total busy time; 0 before its start. */
  busyMs(): number;
  /** Sends a ping, and returns the number of unanswered pings. */
  ping(): number;
  stop(): Promise<void>;
}

export interface WorkerListener {
  posted(post: ThreadPost): void;
  copied(group: GroupId): void;
  failed(reason: string, stack: unknown): void;
}

/** @param youngMegabytes the size of its young generation; undefined for V8's default. */
export function createWorkerLink(
  data: WorkerData,
  youngMegabytes: number | undefined,
  listener: WorkerListener,
): WorkerLink {
  let running: { readonly worker: Worker; readonly channel: Channel<ToWorker> } | undefined;
  let started: Promise<void> | undefined;
  let answered = (): void => undefined;
  let receiveDirect: ((message: unknown) => void) | undefined;
  let collected = (): void => undefined;
  let heapBytes = 0;
  let unanswered = 0;
  let isStopped = false;

  function receive(message: FromWorker): void {
    switch (message.type) {
      case 'ThreadPost':
        return listener.posted(message);
      case 'Direct':
        return receiveDirect?.(message.message);
      case 'Copied':
        return listener.copied(message.group);
      case 'Pong':
        unanswered = 0;
        ({ heapBytes } = message);
        return answered();
      case 'Collected':
        ({ heapBytes } = message);
        return collected();
      case 'Fatal':
        return listener.failed(message.reason, message.stack);
    }
  }

  function channelToWorker(): Channel<ToWorker> {
    if (running !== undefined) return running.channel;
    const worker = new Worker(new URL('./worker-main.js', import.meta.url), {
      workerData: data,
      resourceLimits: youngMegabytes === undefined ? {} : { maxYoungGenerationSizeMb: youngMegabytes },
    });
    worker.on('error', (error) => listener.failed(`${error.name}: ${error.message}`, error.stack));
    worker.on('exit', (code) => {
      if (!isStopped) listener.failed(`it has ended with code ${code}`, undefined);
    });
    running = { worker, channel: openChannel<ToWorker, FromWorker>(worker, receive) };
    return running.channel;
  }

  const send: WorkerLink['send'] = (message, give) => {
    if (!isStopped) channelToWorker().send(message, give);
  };

  return {
    send,
    copyAhead: (current) => channelToWorker().copyAhead(current),
    direct: {
      send: (message, give) => send({ type: 'Direct', message }, give),
      onMessage: (received) => void (receiveDirect = received),
    },
    heap: {
      estimate: () => heapBytes,
      collect: () =>
        running &&
        new Promise((resolve) => {
          collected = resolve;
          send({ type: 'Collect' });
        }),
    },
    start: () =>
      (started ??= new Promise((resolve) => {
        answered = resolve;
        send({ type: 'Ping' });
      })),
    busyMs: () => running?.worker.performance.eventLoopUtilization().active ?? 0,
    ping() {
      if (running === undefined) return 0;
      send({ type: 'Ping' });
      unanswered += 1;
      return unanswered - 1;
    },
    async stop() {
      isStopped = true;
      running?.channel.close();
      await running?.worker.terminate();
    },
  };
}
