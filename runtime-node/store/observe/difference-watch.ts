/** Logs that a replica's state has differed from that of the majority. The repair is often over before anybody looks. */

import { radixForEach } from '../../../core/collections/radix-array.js';
import type { NodeState } from '../../../core/node/state.js';
import type { Log } from '../../adapter/support/log.js';

/** Returns a function that logs each new difference in a state once. */
export function createDifferenceLog(log: Log): (state: Pick<NodeState, 'groups'>) => void {
  let told = new Map<number, number>();
  return ({ groups }) => {
    const found = new Map<number, number>();
    radixForEach(groups, ({ comparison }, partition) => {
      const index = comparison?.outvotedAt;
      if (index === undefined) return;
      found.set(partition, index);
      if (told.get(partition) === index) return;
      log.error(
        { event: 'state-differs', partition, index },
        `the state of partition ${partition} differed from that of the majority at log index ${index}. This node replaces it by a ` +
          'copy, but may have given wrong answers before. Check its memory and its disk, and that all nodes have the same settings',
      );
    });
    told = found;
  };
}
