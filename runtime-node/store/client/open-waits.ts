/**
 * The calls of one client that wait for a lock. A client that closes ends them first, and takes them out of their lines. A closed
 * connection alone may be noticed too late, and the lock would then stay with nobody for a whole lease.
 */

import { isWavetankError, WavetankError } from '../../service/client/error.js';

export interface OpenWaits {
  /** Runs a call, whose signal is aborted by the caller's signal or by `end`. */
  run<T>(signal: AbortSignal | undefined, call: (signal: AbortSignal) => Promise<T>): Promise<T>;
  /** Lets `end` wait for the request that takes a call out of its line. */
  leaving(request: Promise<unknown>): void;
  /** Undefined if there is nothing to wait for. */
  end(): Promise<void> | undefined;
}

/** @param patienceMs how long `end` waits for nodes that do not answer. */
export function createOpenWaits(patienceMs: number): OpenWaits {
  const stops = new Set<() => void>();
  const open = new Set<Promise<unknown>>();
  let isEnding = false;

  function track(work: Promise<unknown>): void {
    const forget = (): void => void open.delete(ended);
    const ended = work.then(forget, forget);
    open.add(ended);
  }

  async function untilNoneIsOpen(): Promise<void> {
    while (open.size > 0) await Promise.all(open);
  }

  return {
    async run(signal, call) {
      const own = new AbortController();
      const stop = (): void => own.abort(signal?.reason);
      stops.add(stop);
      signal?.addEventListener('abort', stop);
      if (isEnding || signal?.aborted === true) stop();
      const work = call(own.signal);
      track(work);
      try {
        return await work;
      } catch (error) {
        if (signal?.aborted === true || !isWavetankError(error) || error.code !== 'cancelled') throw error;
        const { operation, attempts, isOutcomeUnknown } = error;
        throw new WavetankError({
          operation,
          code: 'closed',
          reason: 'the client is closed',
          attempts,
          isOutcomeUnknown,
        });
      } finally {
        stops.delete(stop);
        signal?.removeEventListener('abort', stop);
      }
    },
    leaving: track,
    end() {
      isEnding = true;
      if (open.size === 0) return undefined;
      for (const stop of stops) stop();
      return new Promise((resolve) => {
        const timer = setTimeout(resolve, patienceMs);
        void untilNoneIsOpen().then(() => resolve(clearTimeout(timer)));
      });
    },
  };
}
