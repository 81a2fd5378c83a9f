/** The way of a request from a client to a node, and of its answer. */

import type { NodeId } from '../../core/machine/units.js';
import { drawBetween, drawChance } from './chance.js';
import { pushEvent } from './event-queue.js';
import { clientFate, linkOf, takeLoss } from './network.js';
import { callAt, keyOf, type Attempt, type World } from './state.js';

/**
 * A client asks a node, over a link that delays and loses like the others. `onAnswer` is called when the answer
 * arrives, unless the request or the answer is lost or the node crashes: then it never is.
 *
 * @returns a number that no other request of the run has.
 */
export function ask<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  id: NodeId,
  request: Q,
  onAnswer: (answer: A, repliedAtUs: number) => void,
  attempt?: Attempt,
): number {
  const question = world.nextQuestion;
  world.nextQuestion += 1;
  const key = keyOf(world, question);
  const thereUs = clientDelay(world, key, { from: 0, to: id, kind: 'Ask' }, 0);
  if (thereUs === undefined) return question;
  const answered = (answer: A): void => {
    const repliedAtUs = world.nowUs;
    const backUs = clientDelay(world, key, { from: id, to: 0, kind: 'Answer' }, 4);
    if (takeLoss(world.network, linkOf(world.network, id, 0))) return;
    if (backUs !== undefined) callAt(world, world.nowUs + backUs, () => onAnswer(answer, repliedAtUs));
  };
  if (attempt !== undefined) for (const listener of world.listeners) listener.asked?.(answered, attempt);
  pushEvent(world.queue, world.nowUs + thereUs, { type: 'Request', node: id, request, answered });
  return question;
}

/** How long a client's request or answer takes; undefined when it is lost. */
function clientDelay<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  question: number,
  info: Parameters<typeof clientFate>[1],
  salt: number,
): number | undefined {
  const { network } = world.settings;
  const stream = world.clientStream;
  return clientFate(world.network, info, () =>
    !world.calm && drawChance(stream, network.lossChance, question, salt)
      ? undefined
      : drawBetween(stream, network.minDelayUs, network.maxDelayUs, question, salt + 1),
  );
}
