/** Reports of wall clocks: this node learns from those of others. */

import { clockRules } from '../actors/clocks.js';
import { clockReported, type ClockReading } from '../clock/cluster-time.js';
import type { NodeId } from '../machine/units.js';
import { setClusterTime, type NodeTurn } from './turn.js';

/** @param echo a time of this node's monotonic clock that is not after the report (`Probe.echo`). */
export function clockHeard(
  turn: NodeTurn,
  from: NodeId,
  reading: ClockReading | undefined,
  echo?: number,
): void {
  if (reading === undefined || reading.wall === 0) return;
  const { time, shown } = turn;
  const roundTripMs = echo === undefined ? undefined : Math.abs(shown.monotonic - echo);
  setClusterTime(
    turn,
    clockReported(time, shown, from, reading, () => clockRules(turn), roundTripMs),
  );
}
