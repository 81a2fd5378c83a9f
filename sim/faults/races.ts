/**
 * Detects races at a node: it answers one peer while a message of the same type from another peer is in flight to it, as with two
 * requests for a vote or a lock. A node that restarts between the two must remember its first answer.
 */

import type { HostEffect, HostEvent } from '../../core/machine/machine.js';
import type { World } from '../world/state.js';

/** Called for every step. If the step is part of a race, the returned function gives the microseconds until the rival message arrives. */
export type Races = (
  node: number,
  events: readonly HostEvent<unknown, unknown>[],
  effects: readonly HostEffect<unknown, unknown, unknown>[],
) => (() => number | undefined) | undefined;

export function createRaces<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  messageType: (message: unknown) => string,
): Races {
  /** By node: the last message that it received. It is kept because the answer may wait for the disk, and come in a later step. */
  const lastHeard: ({ readonly from: number; readonly message: unknown } | undefined)[] = [];
  return (node, events, effects) => {
    for (const event of events) if (event.type === 'MessageReceived') lastHeard[node] = event;
    const heard = lastHeard[node];
    if (heard === undefined || !effects.some(({ type }) => type === 'Send')) return undefined;
    if (effects.some((effect) => effect.type === 'Send' && effect.to !== heard.from)) return undefined;
    return () => {
      const type = messageType(heard.message);
      const { items, times } = world.queue;
      let lastUs: number | undefined;
      items.forEach((item, place) => {
        if (item.type !== 'Event' || item.node !== node || item.event.type !== 'MessageReceived') return;
        if (item.event.from !== heard.from && messageType(item.event.message) === type)
          lastUs = Math.max(lastUs ?? 0, (times[place] as number) - world.nowUs);
      });
      return lastUs;
    };
  };
}
