/** Describes moves of ranges, replicas and leaders, for the report and the log. */

import type { PlannedMove } from '../../../core/messages/placement-admin.js';
import { nameNodes } from '../../../core/placement/roster.js';
import type { RangeMove } from '../../../core/placement/map-records.js';
import type { Move } from '../protocol/placement-report.js';
import { boundsText, keyText } from '../protocol/range-words.js';

export function rangeMoveOf({
  kind,
  span,
  source,
  target,
  reason,
}: Omit<RangeMove, 'number' | 'phase'>): Move {
  const keys = `${boundsText(span.start, span.end)} of ${keyText(span.keySpace)}`;
  return { kind, partitionId: source, description: `${keys}: partition ${source} to ${target}`, reason };
}

export function replicaMoveOf(
  partitionId: number,
  from: readonly number[],
  to: readonly number[],
  reason: string,
): Move {
  let what = `${nameNodes(from)} to ${nameNodes(to)}`;
  if (to.length === 0) what = from.length === 0 ? 'its replicas change' : `leaves ${nameNodes(from)}`;
  else if (from.length === 0) what = `comes to ${nameNodes(to)}`;
  return { kind: 'replica', partitionId, description: `partition ${partitionId}: ${what}`, reason };
}

export function leaderMoveOf(partitionId: number, to: number, reason: string): Move {
  return {
    kind: 'leader',
    partitionId,
    description: `partition ${partitionId}: led by ${nameNodes([to])}`,
    reason,
  };
}

export function plannedMoveOf({ partition, kind, from, to, reason }: PlannedMove): Move {
  if (kind === 'leader') return leaderMoveOf(partition, to, reason);
  return { ...replicaMoveOf(partition, from === 0 ? [] : [from], to === 0 ? [] : [to], reason), kind };
}
