/**
 * The time for which one handle of a lock counts on its grant, by the holder's clock.
 *
 * It is counted from the first attempt that may have got it. So it ends in this process before it ends on any node, provided that
 * clock drift stays within the nodes' configured bound. A lease that has ended never begins again.
 */

import { WavetankError } from '../../service/client/error.js';
import { suspendedMs } from './suspension.js';

export interface Lease {
  readonly signal: AbortSignal;
  leftMs(): number;
  /** Sets the end, by `leaseClock`. */
  endAt(endsAt: number): void;
  /** Ends it no later than this. */
  limitTo(endsAt: number): void;
  end(reason: unknown): void;
}

export interface LeaseEvents {
  /** Its end has moved. */
  moved(): void;
  ended(): void;
}

/**
 * The longest delay of `setTimeout`; Node.js would fire a longer timer at once. A timer that is cut to this length does no harm:
 * it sets the next timer, or extends the lease early.
 */
export const LONGEST_TIMEOUT_MS = 2 ** 31 - 1;

/** The monotonic clock, with the time for which the machine was suspended. */
export function leaseClock(): number {
  return performance.now() + suspendedMs();
}

export function createLease(resource: string, firstEnd: number, events: LeaseEvents): Lease {
  const lost = new AbortController();
  let endsAt = firstEnd;
  let isOver = false;
  let timer: NodeJS.Timeout | undefined;

  function end(reason: unknown): void {
    if (isOver) return;
    isOver = true;
    clearTimeout(timer);
    events.ended();
    lost.abort(reason);
  }

  function leftMs(): number {
    if (isOver) return 0;
    const left = endsAt - leaseClock();
    if (left <= 0) end(leaseOver(resource));
    return Math.max(0, left);
  }

  function setTimer(): void {
    clearTimeout(timer);
    const afterMs = Math.max(0, Math.min(endsAt - leaseClock(), LONGEST_TIMEOUT_MS));
    timer = setTimeout(() => leftMs() > 0 && setTimer(), afterMs).unref();
  }

  function endAt(next: number): void {
    if (leftMs() === 0) return;
    endsAt = next;
    setTimer();
    events.moved();
  }

  setTimer();
  return {
    signal: checkedOnRead(lost.signal, leftMs),
    leftMs,
    endAt,
    limitTo(latest) {
      if (latest < endsAt) endAt(latest);
    },
    end,
  };
}

/** Makes every read of the signal check the clock first: after a pause of the process, the holder's code may run before the timer does. */
function checkedOnRead(signal: AbortSignal, check: () => void): AbortSignal {
  const read = (name: keyof AbortSignal): PropertyDescriptor => ({
    configurable: true,
    get(): unknown {
      check();
      return Reflect.get(AbortSignal.prototype, name, signal);
    },
  });
  return Object.defineProperties(signal, {
    aborted: read('aborted'),
    reason: read('reason'),
    throwIfAborted: read('throwIfAborted'),
  });
}

function leaseOver(resource: string): WavetankError {
  return new WavetankError({
    operation: `AcquireLock ${resource}`,
    code: 'lockDoesNotExist',
    reason: "its lease is over by this process's clock",
  });
}
