/**
 * Node accepts one connection in each iteration of its event loop. If each iteration has a long turn of the machine, a burst of clients
 * waits in the kernel's queue until they give up and connect again. The node then executes only requests that nobody waits for.
 * So a turn lets some short iterations go first while connections are arriving.
 */

/** In this thread, whose servers share one event loop. */
let accepted = 0;

/** A turn waits for this long at most, plus one iteration. It is well below the interval of heartbeats. */
export const LONGEST_YIELD_MS = 30;

export function noteAccepted(): void {
  accepted += 1;
}

/** Returns a function to ask once in each iteration: whether the turn should wait for the next one. */
export function yieldingToAccepts(): () => boolean {
  let seen = accepted;
  let since: number | undefined;
  return () => {
    const yields = seen < accepted && performance.now() - (since ??= performance.now()) < LONGEST_YIELD_MS;
    seen = accepted;
    if (!yields) since = undefined;
    return yields;
  };
}
