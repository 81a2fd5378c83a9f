/** What this node knows of the wall clocks of the cluster, and what it reports of its own. */

import type { ClockReading } from '../clock/cluster-time.js';
import { boundsOfMajority, type Bounds, type ClockRules } from '../clock/majority-time.js';
import { wallMs } from '../machine/units.js';
import { rosterVoters } from '../placement/roster.js';
import type { Turn } from './turn.js';
import { rosterOf } from './views.js';

/** This node's report of its clock; undefined if it has none. */
export function clockReading({ shown, time }: Turn): ClockReading | undefined {
  // On some computers a clock that is not set shows a time before 1970. Such a time is not reported.
  if (shown.wall <= 0) return undefined;
  if (time.source !== 'majority') return { wall: shown.wall };
  return { wall: shown.wall, estimate: wallMs(Math.max(0, shown.monotonic + time.estimateMs)) };
}

export function clockRules(turn: Turn): ClockRules {
  const { node: self, maxClockErrorMs, maxClockDriftPercent: driftPercent } = turn.options;
  const voters = turn.shared?.voters ?? rosterVoters(rosterOf(turn));
  return { self, voters, maxClockErrorMs, driftPercent };
}

export function majorityTime(turn: Turn): Bounds {
  const { shown, now, time } = turn;
  // A clock that has just jumped ahead does not count yet, even if it is the only one.
  const own = { leastMs: Math.min(shown.wall, now.wall) - now.monotonic, mostMs: shown.wall - now.monotonic };
  return boundsOfMajority(time.reports, own, now.monotonic, clockRules(turn));
}
