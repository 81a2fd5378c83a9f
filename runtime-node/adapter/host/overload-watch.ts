/**
 * Tells a node's machine whether the process has no idle time. The machine cannot measure that, and would take an overloaded leader
 * for a slow node (`core/health/measuring.ts`).
 */

import { onTick } from '../support/tick.js';

/** The share of an interval in which the event loop works. */
const OVERLOADED_FROM = 0.85;
/** The delays of an overload outlast it, so it ends only after this many quieter intervals. */
const QUIET_INTERVALS = 10;

/** @returns a function that stops the measurements. */
export function watchOverload(
  report: (isOverloaded: boolean) => void,
  read: () => { readonly idle: number; readonly active: number } = () => performance.eventLoopUtilization(),
): () => void {
  let before = read();
  let quiet = QUIET_INTERVALS;
  return onTick(() => {
    const now = read();
    const activeMs = now.active - before.active;
    const isFull = activeMs > OVERLOADED_FROM * (activeMs + now.idle - before.idle);
    const wasOverloaded = quiet < QUIET_INTERVALS;
    before = now;
    quiet = isFull ? 0 : Math.min(QUIET_INTERVALS, quiet + 1);
    if (wasOverloaded !== quiet < QUIET_INTERVALS) report(!wasOverloaded);
  });
}
