/**
 * Stops work on the main thread after a limit of processor time. A timeout could not tell a pause of the process from a loop.
 *
 * The work runs in an evaluation of the inspector (`time-limit.ts`), and a second thread ends that evaluation. That thread must never
 * end other code: once it has set `STOPPING`, the main thread stays in the evaluation until it is ended.
 *
 * The inspector reaches only the main thread. Elsewhere, and without an inspector or a second thread, a long timeout serves instead.
 */

import { isMainThread, Worker } from 'node:worker_threads';
import { byInspector, completes, fastestEvaluate } from './time-limit.js';
import { BLOCKED_FACTOR, Cell, IDLE, ON_SLOW, STOPPING } from './watchdog-cells.js';

/**
 * Returns false if the work was stopped.
 *
 * @param onSlow is called about five times a second while the work runs. The work is suspended at any instruction meanwhile, so this
 * must use nothing that the work uses. It is not called within a native call.
 */
export type Watchdog = (work: () => void, limitMs: number, onSlow: () => void) => boolean;

const LAST_BATCH = 2 ** 31 - 1;
const LONGEST_MS = 2 ** 31 - 1;

let watchdog: Watchdog | undefined;

/** All nodes of a process share one thread, which sleeps while no work runs. */
export function startWatchdog(): Watchdog {
  return (watchdog ??= withThread());
}

function withThread(): Watchdog {
  const evaluate = isMainThread ? byInspector() : undefined;
  if (evaluate === undefined) return withTimeout;
  const cells = new Int32Array(new SharedArrayBuffer(4 * Object.keys(Cell).length));
  try {
    // The flags and preloaded modules of the process are not for this thread.
    new Worker(new URL('./watchdog-thread.js', import.meta.url), { workerData: cells, execArgv: [], env: {} })
      .on('error', () => Atomics.store(cells, Cell.isWatching, 0))
      .unref();
  } catch {
    // Node's permissions may forbid threads.
    return withTimeout;
  }
  let batch = 0;
  let callback: (() => void) | undefined;
  // The watchdog's call may come after the work has ended.
  Reflect.set(globalThis, Symbol.for(ON_SLOW), () => callback?.());

  return (work, limitMs, onSlow) => {
    if (Atomics.load(cells, Cell.isWatching) === 0) return withTimeout(work, limitMs);
    batch = (batch % LAST_BATCH) + 1;
    let hasReturned = false;
    const watched = (): void => {
      Atomics.store(cells, Cell.limitMs, Math.min(limitMs, LONGEST_MS));
      Atomics.store(cells, Cell.batch, batch);
      Atomics.notify(cells, Cell.batch);
      callback = onSlow;
      try {
        work();
        hasReturned = true;
      } finally {
        callback = undefined;
        while (Atomics.compareExchange(cells, Cell.batch, batch, IDLE) === STOPPING);
      }
    };
    completes(watched, evaluate, Infinity);
    callback = undefined;
    Atomics.store(cells, Cell.batch, IDLE);
    return hasReturned;
  };
}

function withTimeout(work: () => void, limitMs: number): boolean {
  return completes(work, fastestEvaluate(), BLOCKED_FACTOR * limitMs);
}
