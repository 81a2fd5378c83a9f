/** Waiting on shared memory. All threads of a process take turns in one real thread, so none can run while another one blocks. */

import { current, type Process } from '../process.js';

type Cells = Int32Array;

interface Waiter {
  readonly cells: Cells;
  readonly index: number;
  wake(result: string): void;
}

const waiters = (): Set<Waiter> => new Set();
const { load, xor } = Atomics;

/**
 * Whether a waiter waits on this cell. Each thread has its own object for a shared buffer, so only a test write shows that two
 * are the same memory.
 */
function isAt(waiter: Waiter, cells: Cells, index: number): boolean {
  const bit = (typeof load(cells, index) === 'bigint' ? 1n : 1) as number;
  const before = load(waiter.cells, waiter.index);
  xor(cells, index, bit);
  const isSame = load(waiter.cells, waiter.index) !== before;
  xor(cells, index, bit);
  return isSame;
}

function waitBlocking(process: Process, timeoutMs: number): void {
  const hasThreads = process.mainThread.threads.size > 0;
  // Exit instead of waiting. A logger may wait for its worker thread at exit, and that wait would never end here.
  if (hasThreads && process.isExiting) process.exit(Number(process.emitter.exitCode ?? 0));
  if (!(timeoutMs < Infinity))
    process.refuse(
      'Atomics.wait without a timeout',
      'No other thread can run meanwhile. Use Atomics.waitAsync or messages.',
    );
  if (hasThreads)
    process.notify({
      type: 'Warning',
      text: 'Atomics.wait always takes its whole timeout, because no other thread can run meanwhile.',
    });
  process.clock.spend(timeoutMs);
}

/** The guards' replacements for the members of `Atomics`. */
export const ATOMICS = {
  wait(cells: Cells, index: number, expected: number, timeoutMs: number = Infinity): string {
    if (load(cells, index) !== expected) return 'not-equal';
    if (!(timeoutMs <= 0)) waitBlocking(current(), timeoutMs);
    return 'timed-out';
  },

  waitAsync(cells: Cells, index: number, expected: number, timeoutMs: number = Infinity): object {
    if (load(cells, index) !== expected) return { async: false, value: 'not-equal' };
    if (timeoutMs <= 0) return { async: false, value: 'timed-out' };
    const process = current();
    const all = process.mainThread.local(waiters);
    const value = new Promise((resolve) => {
      const alarm = { at: undefined, fire: () => waiter.wake('timed-out'), hasRef: () => false };
      const waiter: Waiter = {
        cells,
        index,
        wake(result) {
          all.delete(waiter);
          process.timers.clear(alarm);
          process.post(() => resolve(result));
        },
      };
      all.add(waiter);
      if (timeoutMs < Infinity) process.timers.set(alarm, process.clock.loopMs + Math.ceil(timeoutMs));
    });
    return { async: true, value };
  },

  notify(cells: Cells, index: number, count: number = Infinity): number {
    const woken = [...current().mainThread.local(waiters)]
      .filter((waiter) => isAt(waiter, cells, index))
      .slice(0, Math.max(0, count));
    for (const waiter of woken) waiter.wake('ok');
    return woken.length;
  },
};
