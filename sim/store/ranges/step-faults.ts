/** Crashes and pauses that fall between two steps of a split, a merge or the move of a replica. */

import { radixGet } from '../../../core/collections/radix-array.js';
import type { NodeId } from '../../../core/machine/units.js';
import { META_GROUP } from '../../../core/placement/roster.js';
import type { NodeWorld } from '../replicas.js';
import type { RunContext } from '../../system/system.js';
import { countEffect } from '../../world/fault-effects.js';
import { crashNode } from '../../world/crashes.js';
import { pauseNode, startNode } from '../../world/turns.js';
import { callAt } from '../../world/state.js';
import type { StepName, MoveFault } from './settings.js';

const MS = 1_000;

/**
 * Returns the function to call for each step of a range or replica move. If a fault waits for that step, the function injects it
 * after the node's current turn.
 */
export function armMoveFaults(
  world: NodeWorld,
  faults: readonly MoveFault[],
  context: RunContext,
): (actor: NodeId, name: string, step: StepName) => void {
  const waiting = [...faults];
  return (actor, name, step) => {
    const place = waiting.findIndex(({ after, atMs }) => after === step && atMs * MS <= world.nowUs);
    const [fault] = place < 0 || world.calm ? [] : waiting.splice(place, 1);
    if (fault === undefined) return;
    callAt(world, world.nowUs, () => {
      const victims = world.calm ? [] : victimsOf(world, fault, actor);
      if (victims.length === 0) return;
      countEffect(world.felt, `${fault.how} between steps`);
      context.reach(`${fault.how} after: ${name}`);
      const untilUs = world.nowUs + fault.downMs * MS;
      for (const node of victims) {
        if (fault.how === 'pause') pauseNode(world, node, untilUs);
        else {
          crashNode(world, node);
          callAt(world, untilUs, () => startNode(world, node));
        }
      }
    });
  };
}

function victimsOf({ nodes }: NodeWorld, { victim }: MoveFault, actor: NodeId): readonly NodeId[] {
  if (victim === 'actor') return [actor];
  return nodes.flatMap(({ id, state }) =>
    state !== undefined && (victim === 'all' || radixGet(state.groups, META_GROUP)?.raft.role === 'leader')
      ? [id]
      : [],
  );
}
