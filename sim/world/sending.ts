/** Puts the messages between nodes on the network. Each passes `sendMessage` once, whatever then becomes of it. */

import { takeDurable } from '../../core/machine/held-sends.js';
import type { NodeId } from '../../core/machine/units.js';
import { streamOf } from './chance.js';
import { pushEvent } from './event-queue.js';
import { mangle } from './mangle.js';
import { arrivals, linkOf, takeLoss } from './network.js';
import type { SimNode, World } from './state.js';

/**
 * Sends a message over the simulated network. @param sentUs is earlier than now for a message that was sent during a schedule and
 * was still in flight at its end.
 */
export function sendMessage<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  from: NodeId,
  to: NodeId,
  message: M,
  sentUs = world.nowUs,
): void {
  const isLost = takeLoss(linkOf(world.network, from, to));
  if (world.chain === undefined) transmit(world, from, to, message, sentUs, isLost);
  else world.chain.pass(from, to, message, () => transmit(world, from, to, message, world.nowUs, isLost));
}

function transmit<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  from: NodeId,
  to: NodeId,
  message: M,
  sentUs: number,
  isLost: boolean,
): void {
  const { network } = world;
  const link = linkOf(network, from, to);
  const { connection } = link;
  // A message that an intervention drops still goes through the network's draws, so that the delays of the other messages do not
  // change.
  for (const { atUs, corrupt } of arrivals(network, from, to, message, sentUs)) {
    if (isLost) continue;
    if (corrupt !== undefined && network.settings.checksums) continue;
    const arriving =
      corrupt === undefined
        ? message
        : mangle(message, streamOf(network.seed, 'damage', `${from}>${to}`), corrupt);
    const event = { type: 'MessageReceived', from, message: arriving } as const;
    pushEvent(world.queue, atUs, { type: 'Event', node: to, event, link, connection });
  }
}

export function sendDurable<S, M, Q, A, D>(world: World<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  if (node.heldSends.length === 0) return;
  for (const { to, messages } of takeDurable(node.heldSends, node.durableWrite))
    for (const message of messages) sendMessage(world, node.id, to, message);
}
