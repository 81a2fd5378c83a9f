/**
 * The clients for requests that a person has added to a scenario (`Ask` interventions). Each client has one request, and repeats
 * it only for a further intervention with the same id. Their operations go into the same history as those of the workload.
 */

import { nodeId } from '../../core/machine/units.js';
import type { Operation } from '../check/linearizability/history.js';
import type { ManualRequest } from '../scenario/intervention.js';
import { streamOf } from '../world/chance.js';
import { ask } from '../world/client-link.js';
import { callAt, type World } from '../world/state.js';
import type { Client, Load } from './load.js';

/** The name under which all attempts of a request are sent. */
export function nameOfManual(others: number, { id }: ManualRequest): string {
  return `${others + id}:1`;
}

/** @param others the number of the workload's clients. The manual clients are numbered after them. */
export function startManualClients<S, M, Q, A, D, I, O>(
  world: World<S, M, Q, A, D>,
  others: number,
  load: Load<Q, A, I, O>,
  history: Operation<I, O>[],
): void {
  const senders = new Map<number, (attempt: ManualRequest) => void>();
  for (const attempt of world.settings.interventions ?? []) {
    if (attempt.type !== 'Ask') continue;
    callAt(world, attempt.atUs, () => {
      const send = senders.get(attempt.id) ?? begin(attempt);
      senders.set(attempt.id, send);
      send(attempt);
    });
  }

  function begin(first: ManualRequest): (attempt: ManualRequest) => void {
    const number = others + first.id;
    const client: Client = { number, stream: streamOf(world.settings.seed, 'client', number), alias: 0 };
    const drawn = (first.request && load.manual?.(first.request)) ?? load.draw(client, 1);
    if ('request' in drawn) {
      return (attempt) =>
        ask(world, nodeId(attempt.node), drawn.request, (answer) => {
          for (const listener of world.listeners) listener.answered?.(attempt, answer);
        });
    }
    const request = load.toRequest(drawn, nameOfManual(others, first));
    const id = history.length;
    const open: Operation<I, O> = {
      id,
      client: `request ${first.id}`,
      ...drawn,
      invokedAt: world.nowUs,
      answeredAt: undefined,
      output: undefined,
    };
    history.push(open);
    let attempts = 0;
    return (attempt) => {
      const node = nodeId(attempt.node);
      attempts += 1;
      ask(world, node, request, (answer) => {
        for (const listener of world.listeners) listener.answered?.(attempt, answer);
        if (history[id] !== open) return;
        const output = load.hear(drawn, answer, node, client, attempts);
        if (output !== undefined) history[id] = { ...open, answeredAt: world.nowUs, output, node };
      });
    };
  }
}
