/** What the main thread and its watchdog thread share (`watchdog.ts`). */

/** The places in the shared `Int32Array`. */
export const Cell = {
  /** The number of the batch that runs, `IDLE` or `STOPPING`. Only the watchdog sets `STOPPING`, and only the main thread the others. */
  batch: 0,
  limitMs: 1,
  /** 1 once the watchdog runs. */
  isWatching: 2,
} as const;

export const IDLE = 0;
export const STOPPING = -1;

/** Time without the processor counts this much less towards a limit. So a call that blocks is stopped too, but later. */
export const BLOCKED_FACTOR = 4;

/** The global function that the watchdog calls on the main thread. The inspector takes source text, which can reach only globals. */
export const ON_SLOW = 'wavetank.slow';
