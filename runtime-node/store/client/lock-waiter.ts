/**
 * The requests of one `acquire` that may wait. The leader keeps each for a short time, and the next one finds the same place in the
 * line (`core/actors/locks/lines.ts`).
 *
 * The first request only takes the place, because such a request can share a log entry with others, and most locks are free. The
 * last one does not wait: it gives up the place, and finds out whether the lock is still held.
 */

import { MAX_WAIT_MS } from '../../../core/operations/transaction-command.js';
import { sleepUnlessAborted } from '../../service/client/sleep.js';

const MIN_RETRY_MS = 100;
const JITTER_MS = 50;

export interface WaitOptions {
  readonly waitMs: number;
  readonly retryMs: number;
  /** The longest time without an answer. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  /** The lock is probably held, so the first request waits too. */
  readonly isContended: boolean;
}

/** Yields the `waitMs` of each request; undefined for the last one. The caller goes on only after a refusal. */
export async function* waitsOf(options: WaitOptions): AsyncGenerator<number | undefined> {
  const { waitMs, retryMs, timeoutMs, signal, isContended } = options;
  const until = performance.now() + waitMs;
  if (waitMs > 0 && !isContended) yield 0;
  for (let since = performance.now(); since < until; since = performance.now()) {
    const askedMs = Math.ceil(Math.min(until - since, MAX_WAIT_MS, timeoutMs / 2));
    yield askedMs;
    // A node answers at once if it has no room for a waiter.
    const now = performance.now();
    if (now - since >= askedMs / 2) continue;
    const pauseMs = Math.max(MIN_RETRY_MS, retryMs - JITTER_MS + 2 * JITTER_MS * Math.random());
    await sleepUnlessAborted(Math.min(until - now, pauseMs), signal);
    // A timer may fire a fraction of a millisecond early, so the clock cannot say that the time is over.
    if (pauseMs >= until - now) break;
  }
  yield undefined;
}
