/** Puts the messages between nodes on the network. Each passes `sendMessage` once, whatever then becomes of it. */

import { takeDurable } from '../../core/machine/held-sends.js';
import type { Send } from '../../core/machine/machine.js';
import type { NodeId } from '../../core/machine/units.js';
import { streamOf } from './chance.js';
import { departureOf, withDeparture } from './departures.js';
import { pushEvent } from './event-queue.js';
import { mangle } from './mangle.js';
import { arrivals, linkOf, takeLoss } from './network.js';
import type { SimNode, World } from './state.js';

export function sendAll<S, M, Q, A, D>(world: World<S, M, Q, A, D>, from: NodeId, send: Send<M>): void {
  const line = departureOf(send);
  for (const message of send.messages) sendMessage(world, from, send.to, message, line);
}

/**
 * Sends a message over the simulated network.
 *
 * @param line the trace line that sent it, in a recorded run.
 * @param sentUs is earlier than now for a message that was sent during a schedule and
 * was still in flight at its end.
 */
export function sendMessage<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  from: NodeId,
  to: NodeId,
  message: M,
  line: number | undefined,
  sentUs = world.nowUs,
): void {
  const isLost = takeLoss(world.network, linkOf(world.network, from, to));
  if (world.chain === undefined) transmit(world, from, to, message, line, sentUs, isLost);
  else
    world.chain.pass(from, to, message, () => transmit(world, from, to, message, line, world.nowUs, isLost));
}

function transmit<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  from: NodeId,
  to: NodeId,
  message: M,
  line: number | undefined,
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
    const event = withDeparture({ type: 'MessageReceived', from, message: arriving } as const, line);
    pushEvent(world.queue, atUs, { type: 'Event', node: to, event, link, connection });
  }
}

export function sendDurable<S, M, Q, A, D>(world: World<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  if (node.heldSends.length === 0) return;
  for (const send of takeDurable(node.heldSends, node.durableWrite)) sendAll(world, node.id, send);
}
