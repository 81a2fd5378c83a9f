/**
 * Checks the events that a node lets its host defer to a later turn (`mayWait`). A turn with only such an event must commit,
 * answer and replicate nothing.
 */

import { DISK_POLL_MS } from '../../../core/actors/consensus/applying.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import type { Clocks, Step } from '../../../core/machine/machine.js';
import { groupMessagesOf } from '../../../core/messages/group-messages.js';
import type { NodeEffect, NodeMachine } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import { PropertyBroken } from '../../world/state.js';

/** Wraps a machine so that each deferrable event is tried in a turn whose result is discarded. */
export function checkingWaits(machine: NodeMachine): NodeMachine {
  if (machine.mayWait === undefined) return machine;
  // Events are tried at the time of the last turn, so that no timeout can fire in the trial.
  let now: Clocks | undefined;
  return {
    start(boot) {
      ({ now } = boot);
      return machine.start(boot);
    },
    step(state, turn) {
      ({ now } = turn);
      return machine.step(state, turn);
    },
    mayWait(state, event) {
      if (machine.mayWait?.(state, event) !== true) return false;
      if (now === undefined || (state.timerAt ?? Infinity) <= now.monotonic) return true;
      const work = workOf(state, machine.step(state, { now, entropy: 0, events: [event] }), now);
      if (work === undefined) return true;
      throw new PropertyBroken('only idle events wait', `${event.type} may wait, although its turn ${work}`);
    },
  };
}

function workOf(
  before: NodeState,
  { state, effects }: Step<NodeState, NodeEffect>,
  now: Clocks,
): string | undefined {
  let work: string | undefined;
  let appliesBacklog = false;
  radixForEach(state.groups, ({ raft, partition }, id) => {
    const earlier = radixGet(before.groups, id);
    appliesBacklog ||= partition.applied > (earlier?.partition.applied ?? Infinity);
    if (raft.commit > (earlier?.raft.commit ?? Infinity))
      work = `commits index ${raft.commit} of group ${id}`;
  });
  // A turn that writes to the disk is not checked further: a leader may start background work, and send it, in any turn that has
  // an event for its group.
  if (work !== undefined || effects.some(({ type }) => type === 'Persist')) return work;
  // Entries that wait for memory are applied in any turn of their group. They need no event, because a timer polls for them.
  if (appliesBacklog && (before.timerAt ?? Infinity) <= now.monotonic + DISK_POLL_MS) return undefined;
  for (const effect of effects) {
    if (effect.type === 'Reply') return 'answers a client';
    const [first] = effect.type === 'Send' ? effect.messages.flatMap(groupMessagesOf) : [];
    if (first !== undefined) return `sends ${first.message.type} of group ${first.group}`;
  }
  return undefined;
}
