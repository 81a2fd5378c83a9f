import { onTestFinished, vi } from 'vitest';

export interface VirtualTimers {
  /** Runs the timers of so many milliseconds, and the promises between them. */
  advance(ms: number): Promise<void>;
  /** Runs until no timer is left. */
  finish(): Promise<void>;
}

type Timer = { run: (() => void) | undefined };

/** Replaces `setTimeout` and the monotonic clock until the test ends. Vitest's fake timers are too slow for thousands of timers. */
export function useVirtualTimers(): VirtualTimers {
  const due = new Map<number, Timer[]>();
  let [now, pending] = [0, 0];
  const end = (timer: Timer | undefined): void => {
    if (timer?.run === undefined) return;
    timer.run = undefined;
    pending -= 1;
  };
  vi.stubGlobal('performance', { now: () => now });
  vi.stubGlobal('clearTimeout', end);
  vi.stubGlobal('setTimeout', (run: (...given: unknown[]) => void, ms: number, ...given: unknown[]) => {
    const at = now + Math.max(1, Math.ceil(ms));
    const timer = { run: () => run(...given) };
    if (due.get(at)?.push(timer) === undefined) due.set(at, [timer]);
    pending += 1;
    return timer;
  });
  onTestFinished(() => void vi.unstubAllGlobals());

  async function advance(ms: number): Promise<void> {
    await new Promise(setImmediate);
    for (const until = now + ms; now < until;) {
      const timers = due.get((now += 1));
      if (timers === undefined) continue;
      due.delete(now);
      for (const timer of timers) {
        const { run } = timer;
        end(timer);
        run?.();
      }
      await new Promise(setImmediate);
    }
  }

  return {
    advance,
    async finish() {
      do await advance(100);
      while (pending > 0);
    },
  };
}
