/** Tells the operator of a replicated service that a clock is wrong, or was. */

import type { Clocks } from '../../../core/machine/machine.js';
import { monotonicMs, wallMs } from '../../../core/machine/units.js';
import { aheadMsOf, ownErrorMsOf } from '../../../core/replicated/clocks.js';
import type { ReplicatedState } from '../../../core/replicated/state.js';

/** A message that has waited makes its sender's clock seem behind. So only a large difference counts. */
const WRONG_MS = 10_000;

export interface ClockWarning {
  readonly event: 'time-ahead' | 'clock-wrong';
  readonly text: string;
}

/** The readings that the host gives to a turn. */
export function clocksNow(): Clocks {
  return { monotonic: monotonicMs(Math.floor(performance.now())), wall: wallMs(Date.now()) };
}

export function warningOfClocks(state: ReplicatedState, now: Clocks = clocksNow()): ClockWarning | undefined {
  const seconds = (ms: number): string => `${Math.round(Math.abs(ms) / 1_000)} s`;
  // Only a leader is sure to have heard a majority lately.
  const aheadMs = state.raft.role === 'leader' ? aheadMsOf(state, state.raft, now) : 0;
  if (aheadMs > WRONG_MS)
    return {
      event: 'time-ahead',
      text: `\`now\` of the service is ${seconds(aheadMs)} ahead of the clocks of a majority. Until they reach it, it stands still, and so do deadlines and the timers of \`at\`. If the clocks are right now, run \`wavetank reset-clock\``,
    };
  const errorMs = ownErrorMsOf(state, state.raft, now);
  if (Math.abs(errorMs) <= WRONG_MS) return undefined;
  return {
    event: 'clock-wrong',
    text: `the clock of this node is ${seconds(errorMs)} ${errorMs > 0 ? 'ahead of' : 'behind'} the time of a majority, which the service follows: repair the time synchronisation`,
  };
}
