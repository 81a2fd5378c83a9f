/**
 * Checks that a leader whose disk has stalled hands over its groups. The rule uses the writes that the node has issued and the
 * completions that it has received, and not the node's own record of them.
 */

import { DEFAULT_TUNING } from '../../../core/settings/tuning.js';
import { radixForEach } from '../../../core/collections/radix-array.js';
import type { NodeId } from '../../../core/machine/units.js';
import type { NodeState } from '../../../core/node/state.js';
import type { NodeOptions } from '../../../core/settings/options.js';
import { PropertyBroken } from '../../world/state.js';
import type { NodeObserver } from './node-observer.js';
import type { Raft } from './raft/group-history.js';

type Timing = Pick<NodeOptions, 'diskStallMs' | 'heartbeatIntervalMs'>;

interface Stall {
  /** The time, by the node's clock, since which writes have been pending and none has completed. */
  readonly since: number;
  /** For each group: the times at which this node was still its leader, although it could have handed it over. */
  kept: ReadonlyMap<number, readonly number[]>;
}

/** The number of heartbeat intervals by which a leader may be late. */
const MAX_MISSED_HEARTBEATS = 3;

/** Wraps an observer so that it also checks that a leader with a stalled disk hands over its groups. */
export function watchStalls(observer: NodeObserver, timing: Timing): NodeObserver {
  const { diskStallMs = DEFAULT_TUNING.diskStallMs, heartbeatIntervalMs } = timing;
  const stalls = new Map<NodeId, Stall>();
  const look = (node: NodeId, stall: Stall, state: NodeState, now: number): void => {
    const kept = new Map<number, readonly number[]>();
    radixForEach(state.groups, ({ raft, away }, group) => {
      if (away !== undefined || !couldHandOver(raft, state, now - heartbeatIntervalMs)) return;
      const times = stall.kept.get(group) ?? [];
      const isLater = now - (times.at(-1) ?? -Infinity) >= heartbeatIntervalMs;
      kept.set(group, isLater ? [...times, now] : times);
      if (times.length <= MAX_MISSED_HEARTBEATS) return;
      throw new PropertyBroken(
        'a stalled disk ends a leadership',
        `node ${node} keeps leading group ${group}, although its disk has ended no write for ${now - stall.since} ms`,
      );
    });
    stall.kept = kept;
  };
  return {
    ...observer,
    started(node, boot, step, version) {
      stalls.delete(node);
      observer.started(node, boot, step, version);
    },
    stepped(node, before, turn, step, bent) {
      const { state } = step;
      const now = turn.now.monotonic;
      if (state.durableWrite !== before.durableWrite) stalls.delete(node);
      const stall = stalls.get(node);
      if (stall === undefined) {
        if (state.durableWrite < state.lastWrite) stalls.set(node, { since: now, kept: new Map() });
      } else if (now - stall.since >= diskStallMs) look(node, stall, state, now);
      observer.stepped(node, before, turn, step, bent);
    },
  };
}

/** Whether this node leads without a transfer, while all its followers vote, answer and have the whole log. */
function couldHandOver(raft: Raft, { membership }: NodeState, heardAfter: number): boolean {
  const { role, transfer, peers, log, config } = raft;
  if (role !== 'leader' || transfer !== undefined || peers.length === 0) return false;
  if (membership.leaving.length > 0 || membership.roster?.members.some(({ priority }) => priority === 0))
    return false;
  return peers.every(
    ({ peer, mode, match, heardAt }) =>
      config.voters.includes(peer) && mode === 'replicate' && match === log.lastIndex && heardAt > heardAfter,
  );
}
