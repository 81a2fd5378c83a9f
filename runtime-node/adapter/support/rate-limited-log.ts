/**
 * Keeps a repeated message from filling a log. The first is logged at once; repeats are counted and logged together, at most once
 * in an interval. For example, a misconfigured peer reconnects every second, forever.
 */

export interface SaySeldom {
  /** Calls `say` now, unless the subject was logged within the interval. `say` gets the number of repeats that were left out. */
  about(subject: string, say: (leftOut: number) => void): void;
}

/** @param intervalMs the minimum time between two messages about one subject. */
export function saySeldom(intervalMs: number, now: () => number = () => performance.now()): SaySeldom {
  const said = new Map<string, { at: number; leftOut: number }>();
  return {
    about(subject, say) {
      const last = said.get(subject);
      const at = now();
      if (last !== undefined && at - last.at < intervalMs) {
        last.leftOut += 1;
        return;
      }
      // Subjects may contain untrusted input, so the map is cleared before it grows without bound.
      if (said.size >= 1_000) said.clear();
      said.set(subject, { at, leftOut: 0 });
      say(last?.leftOut ?? 0);
    },
  };
}
