/** Reports of wall clocks: what this node adds to its messages, and what it learns from those of others. */

import { clockReported, type ClockReading } from '../clock/cluster-time.js';
import { wallMs, type NodeId } from '../machine/units.js';
import { rosterVoters } from '../placement/roster.js';
import { rosterOf } from '../actors/views.js';
import { setClusterTime, type NodeTurn } from './turn.js';

/** What this node tells others of its clock; undefined for nothing. */
export function clockReading({ shown, time }: NodeTurn): ClockReading | undefined {
  // A clock that is not set shows a time before 1970 on some machines: that is no report.
  if (shown.wall <= 0) return undefined;
  if (time.source !== 'majority') return { wall: shown.wall };
  return { wall: shown.wall, estimate: wallMs(Math.max(0, shown.monotonic + time.estimateMs)) };
}

export function clockHeard(turn: NodeTurn, from: NodeId, reading: ClockReading | undefined): void {
  if (reading === undefined || reading.wall === 0) return;
  const { options, time, shown } = turn;
  const { maxClockErrorMs } = options;
  const rules = () => ({ self: options.node, voters: rosterVoters(rosterOf(turn)), maxClockErrorMs });
  setClusterTime(turn, clockReported(time, shown, from, reading, rules));
}
