/**
 * Logs when this node gains or loses the leadership of partitions, the main event of interest in a healthy cluster. Each node
 * logs only its own changes, so a change appears once.
 */

import { emptyRadixArray, radixFirstDifference, radixGet } from '../../../core/collections/radix-array.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import type { Log } from '../../adapter/support/log.js';
import { onTick } from '../../adapter/support/tick.js';

/** The maximum number of partitions that one log line names. */
const MAX_NAMED = 20;

/** Each check costs time only for the groups that have changed. @returns a function that stops the checks. */
export function watchLeadership(state: () => Pick<NodeState, 'groups'>, log: Log): () => void {
  const led = new Set<number>();
  let seen: NodeState['groups'] = emptyRadixArray<GroupState>();
  const look = (): void => {
    const { groups } = state();
    const won: number[] = [];
    const lost: number[] = [];
    let term = 0;
    let id = radixFirstDifference(seen, groups, 0);
    for (; id !== undefined; id = radixFirstDifference(seen, groups, id + 1)) {
      const raft = radixGet(groups, id)?.raft;
      const leads = raft?.role === 'leader';
      if (leads === led.has(id)) continue;
      if (leads) {
        led.add(id);
        won.push(id);
        term = Math.max(term, raft.term);
      } else {
        led.delete(id);
        lost.push(id);
      }
    }
    seen = groups;
    if (won.length > 0) log.info({ event: 'leads', partitions: won, term }, `now leads ${name(won)}`);
    if (lost.length > 0)
      log.info({ event: 'leads-no-more', partitions: lost }, `no longer leads ${name(lost)}`);
  };
  return onTick(look);
}

function name(groups: readonly number[]): string {
  const named = groups.slice(0, MAX_NAMED).join(', ');
  const others = groups.length - MAX_NAMED;
  return `partition${groups.length === 1 ? '' : 's'} ${named}${others > 0 ? ` and ${others} others` : ''}`;
}
