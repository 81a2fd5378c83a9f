/**
 * Strikes: crashes and pauses that wait for a step of a move or of a commit. The steps follow each other within a few round trips,
 * so a fault at a random time would seldom fall between two of them.
 */

import { radixGet } from '../../core/collections/radix-array.js';
import type { NodeId } from '../../core/machine/units.js';
import { META_GROUP } from '../../core/placement/roster.js';
import type { RunContext } from '../system/system.js';
import { crashNode } from '../world/crashes.js';
import { countEffect } from '../world/fault-effects.js';
import { callAt } from '../world/state.js';
import { pauseNode, startNode } from '../world/turns.js';
import type { NodeWorld } from './replicas.js';
import type { Strike } from './strike-settings.js';

const MS = 1_000;

/** To be called for each step, with the node that has taken it and with its name in the coverage. */
export type AtStep<Step> = (actor: NodeId, name: string, step: Step) => void;

/** If a strike waits for a step, the returned function injects it after the node's current turn. */
export function armStrikes<Step>(
  world: NodeWorld,
  strikes: readonly Strike<Step>[],
  context: RunContext,
): AtStep<Step> {
  const waiting = [...strikes];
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

function victimsOf({ nodes }: NodeWorld, { victim }: Strike<unknown>, actor: NodeId): readonly NodeId[] {
  if (victim === 'actor') return [actor];
  return nodes.flatMap(({ id, state }) =>
    state !== undefined && (victim === 'all' || radixGet(state.groups, META_GROUP)?.raft.role === 'leader')
      ? [id]
      : [],
  );
}
