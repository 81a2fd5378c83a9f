/** Logs when this node's wall clock is wrong, by how much and compared with which nodes, and when it is right again. */

import { clockStatusOf, type ClusterTime } from '../../../core/clock/cluster-time.js';
import type { NodeState } from '../../../core/node/state.js';
import { CLOCK_REMEDY, distanceInWords } from '../../adapter/support/clock-words.js';
import type { Log } from '../../adapter/support/log.js';
import { onTick } from '../../adapter/support/tick.js';

/** @returns a function that stops the checks. */
export function watchClock(state: () => Pick<NodeState, 'time'>, log: Log): () => void {
  let said: ClusterTime['lastWrong'];
  let isWrong = false;
  const look = (): void => {
    const { time } = state();
    const { lastWrong, source } = time;
    const { wrong, others } = clockStatusOf(time);
    if (lastWrong !== undefined && lastWrong !== said) {
      said = lastWrong;
      isWrong = true;
      const { aheadMs } = lastWrong;
      const against =
        source === 'own' || others.length === 0
          ? 'what it should show by the monotonic clock'
          : `the clocks of a majority (heard from node ${others.map(({ node }) => node).join(', ')})`;
      log.warn(
        { event: 'clock-wrong', aheadMs, others },
        `the wall clock of this node is ${distanceInWords(aheadMs)} ${against}; timestamps do not follow it: ${CLOCK_REMEDY}`,
      );
    }
    if (!isWrong || wrong) return;
    isWrong = false;
    log.info({ event: 'clock-right' }, 'the wall clock of this node is used again');
  };
  return onTick(look);
}
