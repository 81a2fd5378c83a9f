/** Spreads the sending of large values to many watchers over turns of the event loop, so that requests are served in between. */

/** Paced work gets as much time as all other work had since its last turn, within these bounds. */
const MIN_MS = 2;
const MAX_MS = 50;

/** The waiting sends of all connections in this thread, which share one event loop. Each connection has at most one entry. */
const waiting = new Set<() => void>();
let yieldedAt: number | undefined;

/** Does the work in a later turn, in the order of arrival. */
export function paced(work: () => void): void {
  waiting.add(work);
  if (yieldedAt === undefined) yieldTurn();
}

function yieldTurn(): void {
  yieldedAt = performance.now();
  setImmediate(takeTurn, yieldedAt);
}

function takeTurn(since: number): void {
  const now = performance.now();
  const until = now + Math.min(MAX_MS, Math.max(MIN_MS, now - since));
  for (const work of waiting) {
    waiting.delete(work);
    work();
    if (performance.now() >= until) break;
  }
  yieldedAt = undefined;
  if (waiting.size > 0) yieldTurn();
}
