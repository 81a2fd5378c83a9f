import { syncBuiltinESMExports } from 'node:module';
import type { TimerOptions } from 'node:timers';
import timers from 'node:timers/promises';
import { onTestFinished, vi } from 'vitest';

/**
 * Until the test ends, timers and clocks advance by at most `msPerTurn` in each turn of the event loop. A pause of the computer
 * then takes no time.
 *
 * Sockets stay real. Between two sockets of this process, each hop takes one turn. The clock does not wait for files, threads or
 * other processes.
 */
export function useTurnClock(msPerTurn = 1): void {
  const ticking = setInterval(() => vi.advanceTimersByTime(msPerTurn), 1);
  vi.useFakeTimers({
    toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance'],
  });
  // Vitest's fake timers do not replace this function.
  const fake = vi.spyOn(timers, 'setTimeout').mockImplementation(sleep);
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.useRealTimers();
    clearInterval(ticking);
    fake.mockRestore();
    syncBuiltinESMExports();
  });
}

function sleep<Value>(ms = 1, value?: Value, { signal }: TimerOptions = {}): Promise<Value> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const abort = (): void => {
      clearTimeout(timer);
      reject(signal?.reason as Error);
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener('abort', abort);
      resolve(value as Value);
    }, ms);
    signal?.addEventListener('abort', abort, { once: true });
  });
}
