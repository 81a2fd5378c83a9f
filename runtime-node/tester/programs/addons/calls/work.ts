/** The calls of Node-API and libuv that run work on the pool, or that let a thread call the main one. */

import type { Handle } from '../../node/process.js';
import { valueAt, writeWords } from '../native.js';
import { each, handler, type Answer, type Handlers, type Space } from '../space.js';
import { threadsOf, type Work } from '../threads.js';
import { GENERIC_FAILURE, INVALID_ARGUMENT, Table } from './lifetimes.js';

const [CANCELLED, QUEUE_FULL, CLOSING] = [11, 15, 16];
/** The duration of native work cannot be measured reproducibly, so it is drawn: half take less than 2 ms, and none more than this. */
const MAX_WORK_MS = 64;

function submit(space: Space, execute: Work['execute'], complete: () => void): Work {
  const { process } = space;
  const bound = process.bind(complete);
  const work = {
    execute,
    done: () => process.soon(bound, MAX_WORK_MS ** (process.kernel.random() ** 2) - 1),
  };
  threadsOf(space).submit(work);
  return work;
}

interface AsyncWork {
  readonly execute: number;
  readonly data: number;
  readonly complete: (status: number) => void;
  queued?: Work;
}

const works = (): Table<AsyncWork> => new Table();

const WORK: Handlers = {
  napi_create_async_work: handler('___wwww', (space, execute, complete, data, out) => {
    const finish = (status: number): void =>
      void (complete === 0 || space.enter(complete, space.guest.env(), status, data));
    space.local(works).add({ execute, data, complete: finish }, out);
  }),
  napi_queue_async_work: handler('_w', (space, key) =>
    space.local(works).with(key, (work) => {
      work.queued = submit(space, [work.execute, space.guest.env(), work.data], () => work.complete(0));
    }),
  ),
  napi_cancel_async_work: handler('_w', (space, key) =>
    space
      .local(works)
      .with(key, ({ queued, complete }) =>
        queued !== undefined && threadsOf(space).cancel(queued)
          ? space.process.soon(() => complete(CANCELLED))
          : GENERIC_FAILURE,
      ),
  ),
  napi_delete_async_work: handler('_w', (space, key) => space.local(works).delete(key)),
  uv_queue_work: handler('_www', (space, request, execute, complete) => {
    submit(space, [execute, request, 0], () => void (complete === 0 || space.enter(complete, request, 0)));
  }),
  // The simulated pool keeps the stores of `AsyncLocalStorage`, so an addon's own contexts and scopes have no effect.
  ...each(
    'napi_async_init napi_open_callback_scope',
    handler('___w', (_, out) => writeWords(out, 1)),
  ),
  ...each('napi_async_destroy napi_close_callback_scope', () => 0),
  napi_fatal_exception: handler('_w', ({ process }, error) =>
    process.uncaught(valueAt(error), 'uncaughtException'),
  ),
};

/** Lets a thread schedule a task on the main thread. It keeps the process alive, unless the addon unreferences it. */
class Waker implements Handle {
  isReferenced = true;
  isClosed = false;
  #isPending = false;
  readonly #task: () => void;

  constructor(
    readonly space: Space,
    task: () => void,
  ) {
    space.process.handles.add(this);
    this.#task = space.process.bindStores(task);
  }

  hasRef(): boolean {
    return this.isReferenced;
  }

  /** Schedules the task. Several calls may be coalesced into one run of it. */
  wake(): void {
    if (this.#isPending) return;
    this.#isPending = true;
    this.space.process.post(() => {
      this.#isPending = false;
      if (!this.isClosed) this.#task();
    });
  }

  end(): void {
    this.isClosed = true;
    this.space.process.handles.delete(this);
  }
}

interface SafeFunction {
  readonly waker: Waker;
  readonly context: number;
  readonly maxQueued: number;
  readonly queue: number[];
  users: number;
  isAborted: boolean;
}

const safeFunctions = (): Table<SafeFunction> => new Table();
const withSafe = (space: Space, key: number, use: (safe: SafeFunction) => Answer): Answer =>
  space.local(safeFunctions).with(key, use);

const SAFE_FUNCTIONS: Handlers = {
  napi_create_threadsafe_function: handler(
    '_w__wwwwwww',
    (space, handle, maxQueued, users, data, finalize, context, callJs, out) => {
      if (users === 0 || (handle === 0 && callJs === 0)) return INVALID_ARGUMENT;
      const target = handle === 0 ? 0 : valueAt(handle);
      // Each task handles one item, so that the promise jobs of a call run before the next call.
      const waker: Waker = new Waker(space, () => {
        const item = safe.isAborted ? undefined : safe.queue.shift();
        if (item !== undefined) {
          waker.wake();
          threadsOf(space).wake(key, 1);
          return void (callJs === 0
            ? (target as () => void)()
            : space.enter(callJs, space.guest.env(), target, context, item));
        }
        if (safe.users > 0 && !safe.isAborted) return;
        waker.end();
        if (safe.users === 0) space.local(safeFunctions).delete(key);
        if (finalize !== 0) space.enter(finalize, space.guest.env(), data, context);
        for (const left of callJs === 0 ? [] : safe.queue.splice(0)) space.enter(callJs, 0, 0, context, left);
      });
      const safe: SafeFunction = { waker, context, maxQueued, users, queue: [], isAborted: false };
      const key = space.local(safeFunctions).add(safe, out);
      return 0;
    },
  ),
  'call safe function': handler('ww', (space, key, item) =>
    withSafe(space, key, (safe) => {
      if (safe.isAborted || safe.users === 0) return CLOSING;
      if (safe.maxQueued > 0 && safe.queue.length >= safe.maxQueued) return QUEUE_FULL;
      safe.queue.push(item);
      return safe.waker.wake();
    }),
  ),
  napi_acquire_threadsafe_function: handler('w', (space, key) =>
    withSafe(space, key, (safe) => (safe.isAborted || safe.users === 0 ? CLOSING : void (safe.users += 1))),
  ),
  napi_release_threadsafe_function: handler('wi', (space, key, aborts) =>
    withSafe(space, key, (safe) => {
      if (safe.users === 0) return INVALID_ARGUMENT;
      safe.users -= 1;
      safe.isAborted ||= aborts === 1;
      if (safe.isAborted) threadsOf(space).wake(key, Infinity);
      return safe.waker.wake();
    }),
  ),
  napi_get_threadsafe_function_context: handler('ww', (space, key, out) =>
    withSafe(space, key, ({ context }) => writeWords(out, context)),
  ),
  napi_ref_threadsafe_function: handler('_w', (space, key) =>
    withSafe(space, key, ({ waker }) => void (waker.isReferenced = true)),
  ),
  napi_unref_threadsafe_function: handler('_w', (space, key) =>
    withSafe(space, key, ({ waker }) => void (waker.isReferenced = false)),
  ),
};

/** The wakers, by the address of their `uv_async_t`. No other kind of libuv handle can be created. */
const wakers = (): Map<number, Waker> => new Map();
const withWaker = (use: (waker: Waker) => void): Handlers[string] =>
  handler('w', (space, address) => {
    const waker = space.local(wakers).get(address);
    if (waker !== undefined) use(waker);
  });
/** A dummy `uv_loop_t`. Every function that takes a loop is simulated or refused, so its memory is never used. */
const loop = (space: Space): number => space.keep(new Uint8Array(1_024));

const LIBUV: Handlers = {
  napi_get_uv_event_loop: handler('_w', (space, out) => writeWords(out, space.local(loop))),
  ...each('uv_default_loop _ZN4node19GetCurrentEventLoopEPN2v87IsolateE', (space) => space.local(loop)),
  uv_async_init: handler('_ww', (space, address, callback) => {
    space
      .local(wakers)
      .set(address, new Waker(space, () => void (callback === 0 || space.enter(callback, address))));
  }),
  uv_async_send: withWaker((waker) => waker.wake()),
  uv_ref: withWaker((waker) => (waker.isReferenced = true)),
  uv_unref: withWaker((waker) => (waker.isReferenced = false)),
  uv_close: handler('ww', (space, address, callback) => {
    space.local(wakers).get(address)?.end();
    space.local(wakers).delete(address);
    if (callback !== 0) space.process.postClose(() => void space.enter(callback, address));
  }),
};

export const WORK_CALLS: Handlers = { ...WORK, ...SAFE_FUNCTIONS, ...LIBUV };
