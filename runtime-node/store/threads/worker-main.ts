/** The entry file of a worker thread. It runs the worker's state machine, whose only network is the channel to the main thread. */

import { parentPort, workerData, type MessagePort } from 'node:worker_threads';

import { MAIN_THREAD, threadAddress, type ThreadPost } from '../../../core/messages/thread-post.js';
import type { PostToMain, PostToWorker } from '../../../core/node/threads/posts.js';
import { createWorkerThread } from '../../../core/node/threads/worker-thread.js';
import type { ClientAnswer } from '../../../core/operations/command.js';
import { realEnvironment } from '../../adapter/host/environment.js';
import { startHost, type StoragePort } from '../../adapter/host/host.js';
import { observeLiveHeap } from '../../adapter/support/live-heap.js';
import type { Log } from '../../adapter/support/log.js';
import type { NodeHost } from '../node-host.js';
import { openChannel } from './channel.js';
import { serveDirect } from './direct-worker.js';
import { withEncodedRecords } from './encoded-records.js';
import type { FromWorker, ToWorker, WorkerData } from './messages.js';
import { createReturns } from './returns.js';
import '../../adapter/host/digests.js';

const { thread, options, limits, origin } = workerData as WorkerData;
const channel = openChannel<FromWorker, ToWorker>(parentPort as MessagePort, receive);
let deliver: (body: PostToWorker) => void;
let receiveDirect: (message: unknown) => void;
let stack: unknown;

const ignore = (): void => undefined;
/** A worker logs nothing itself. It keeps the stack of a fatal error for the main thread, which logs it. */
const log: Log = {
  debug: ignore,
  info: ignore,
  warn: ignore,
  error: ignore,
  fatal: (fields) => void ({ stack } = fields),
};

function lacksStorage(): never {
  throw new Error('the machine of a worker thread has no storage of its own');
}

const storage: StoragePort<never> = { start: ignore, write: lacksStorage, read: lacksStorage };
const returns = createReturns({
  channel,
  state: () => host.state(),
  deliver: (body) => deliver(body),
});
const host = startWorkerHost();
const heap = observeLiveHeap();
const emptyBytes = heap.estimate();
const heapBytes = (): number => Math.max(0, heap.estimate() - emptyBytes);

function startWorkerHost(): Omit<NodeHost, 'work' | 'stages' | 'effects' | 'types'> {
  return startHost({
    machine: createWorkerThread(options, thread),
    stored: [],
    storage,
    transport: {
      start(received) {
        deliver = (body) => received(threadAddress(MAIN_THREAD), [{ type: 'ThreadPost', body }]);
      },
      send(_main, posts) {
        for (const { body } of posts as readonly ThreadPost[]) {
          const give: ArrayBuffer[] = [];
          channel.send({ type: 'ThreadPost', body: withEncodedRecords(body as PostToMain, give) }, give);
          returns.sent(body as PostToMain);
        }
      },
    },
    log,
    onFatal: (reason) => channel.send({ type: 'Fatal', reason, stack }),
    senses: realEnvironment(origin),
  });
}

serveDirect({
  link: {
    send: (message, give) => channel.send({ type: 'Direct', message }, give),
    onMessage: (received) => void (receiveDirect = received),
  },
  request: (direct, group) => host.request({ direct, group }) as Promise<ClientAnswer>,
  limits,
});

function receive(message: ToWorker): void {
  switch (message.type) {
    case 'ThreadPost':
      return returns.received(message.body as PostToWorker);
    case 'Direct':
      return receiveDirect(message.message);
    case 'Copy':
      return returns.copy(message.group);
    case 'Ping':
      return channel.send({ type: 'Pong', heapBytes: heapBytes() });
    case 'Collect':
      heap.collect();
      return channel.send({ type: 'Collected', heapBytes: heapBytes() });
  }
}
