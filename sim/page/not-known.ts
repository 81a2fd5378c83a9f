/** What a run does not show: the nodes without a recording, and the messages of which it is open whether they arrive. */

import type { Sent } from '../trace/causes.js';
import { lastOfNode, type Timeline } from '../trace/timeline.js';
import type { RunRecord } from './run.js';

export const NOT_RECORDED = 'not recorded';

/** Whether a recording lacks the node after line `n`. The node may run or be down then. */
export function isUnrecorded(timeline: Timeline, node: number, n: number): boolean {
  if (timeline.trace.header.origin !== 'recording') return false;
  const line = lastOfNode(timeline, node, n)?.line;
  return line === undefined || ('crash' in line && line.isUnrecorded === true);
}

/** For a message without a receipt: whether it may have arrived unseen, or could still arrive where the known part of the run ends. */
export function mayArrive(
  { timeline, causes, endUs, waiting }: RunRecord,
  { n, from, to, isUncertain }: Sent,
): boolean {
  const { lines, header } = timeline.trace;
  const sentUs = lines[n - 1]?.at ?? 0;
  if (isUncertain || header.origin === 'exploration') return true;
  if (waiting !== undefined)
    return waiting.some((one) => one.from === from && one.to === to && one.sent.line === n);
  const { network, disk, host } = header.scenario;
  const knownUs = lines[causes.ofEvents.length]?.at ?? endUs;
  // A message may wait for the running sync, and then for its own.
  return knownUs - sentUs <= network.maxDelayUs + 2 * (disk.maxSyncUs + host.turnUs);
}
