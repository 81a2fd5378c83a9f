/**
 * Reports to the node's state machine whether its threads have spare CPU time. The node delays writes briefly to join them into
 * one log entry, which saves CPU time. If the disks or the network are the bottleneck, that delay gains nothing
 * (`core/actors/gathering.ts`).
 */

import { hostRequest } from '../../../core/messages/admin.js';
import { onTick } from '../../adapter/support/tick.js';
import type { NodeHost } from '../node-host.js';

/**
 * Thresholds for the utilization of the busiest thread. They are far apart to avoid flapping, because delaying writes to join
 * them itself lowers the utilization.
 */
const SPARE_BELOW = 0.45;
const BUSY_FROM = 0.65;

/**
 * @param busyMs returns the total busy time of each thread so far.
 * @returns a function that stops the measurements.
 */
export function watchSpareCpu(
  host: Pick<NodeHost, 'request' | 'state' | 'now'>,
  busyMs: () => readonly number[] = () => [performance.eventLoopUtilization().active],
): () => void {
  let before = { atMs: host.now(), busyMs: busyMs(), writesWait: false };
  return onTick(() => {
    const { joining, coordination, hasSpareCpu: known = false } = host.state();
    const writesWait = [joining, coordination?.joining].some((one) => (one?.waiting.length ?? 0) > 0);
    const now = { atMs: host.now(), busyMs: busyMs(), writesWait };
    const mostMs = Math.max(...now.busyMs.map((ms, thread) => ms - (before.busyMs[thread] ?? 0)));
    const share = mostMs / (now.atMs - before.atMs);
    // The CPU counts as spare only if writes were waiting at both readings. An interval without writes says nothing about their
    // cost.
    const hasSpareCpu = known
      ? share < BUSY_FROM
      : share < SPARE_BELOW && before.writesWait && now.writesWait;
    before = now;
    // The request is rejected only when the node stops, so the error is ignored.
    if (hasSpareCpu !== known)
      host.request(hostRequest({ type: 'ReportSpareCpu', hasSpareCpu })).catch(() => undefined);
  });
}
