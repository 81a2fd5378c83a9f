/** Measures suspensions of the computer: the monotonic clock stops during one, but leases keep running. */

import { uptime } from 'node:os';

/**
 * If the wall clock jumps by this much against the monotonic clock, the computer may have been suspended, or its clock may have
 * been set. Only then is the uptime read to decide, which includes suspensions but costs a system call.
 */
const JUMP_MS = 200;
/** A smaller gain of the uptime does not count as a suspension, because some systems give the uptime in whole seconds. */
const MIN_SUSPENSION_MS = 1_100;

let known: { wallAhead: number; uptimeAhead: number; suspendedMs: number } | undefined;

/** How long the computer has been suspended since the first call. */
export function suspendedMs(): number {
  const now = performance.now();
  const wallAhead = Date.now() - now;
  if (known !== undefined && Math.abs(wallAhead - known.wallAhead) < JUMP_MS) return known.suspendedMs;
  const uptimeAhead = uptime() * 1_000 - performance.now();
  const gained = uptimeAhead - (known?.uptimeAhead ?? uptimeAhead);
  const before = known?.suspendedMs ?? 0;
  known = { wallAhead, uptimeAhead, suspendedMs: before + (gained >= MIN_SUSPENSION_MS ? gained : 0) };
  return known.suspendedMs;
}
