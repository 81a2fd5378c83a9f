/**
 * The one timer for the periodic checks of a process. An idle process pays far more for waking up than for a check, so the checks
 * share their wake-ups. The timer does not keep the process alive.
 */

export const TICK_MS = 200;

interface Follower {
  readonly check: () => void;
  readonly everyTicks: number;
}

interface Ticker {
  readonly followers: Set<Follower>;
  stop(): void;
}

/** A program's tests may replace the timers for a while. A check stays with the timers that it began with. */
const tickers = new WeakMap<typeof setInterval, Ticker>();

/** Calls `check` in each interval, which is rounded up to whole ticks. @returns a function that stops that. */
export function onTick(check: () => void, intervalMs: number = TICK_MS): () => void {
  const { followers, stop } = tickers.get(setInterval) ?? startTicker();
  const follower = { check, everyTicks: Math.ceil(intervalMs / TICK_MS) };
  followers.add(follower);
  return () => {
    if (followers.delete(follower) && followers.size === 0) stop();
  };
}

function startTicker(): Ticker {
  const [start, clear] = [setInterval, clearInterval];
  const followers = new Set<Follower>();
  let ticks = 0;
  const timer = start(() => {
    ticks += 1;
    for (const { check, everyTicks } of followers) if (ticks % everyTicks === 0) check();
  }, TICK_MS).unref();
  const stop = (): void => {
    clear(timer);
    tickers.delete(start);
  };
  const ticker = { followers, stop };
  tickers.set(start, ticker);
  return ticker;
}
