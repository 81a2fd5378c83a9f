/**
 * More work for clients that have finished: the load under a lasting condition, and the requests after it. They are the same
 * clients, with one operation at a time and with rising numbers, so the history looks like that of a longer run.
 */

import type { Operation } from '../check/linearizability/history.js';
import { assert } from '../../core/machine/assert.js';
import { drawBetween } from '../world/chance.js';
import { callAt } from '../world/state.js';
import { createArrivals, type Arrive } from './arrivals.js';
import { askHealed, finalRound, retireFinalReads } from './final-requests.js';
import type { Client } from './load.js';
import { drawNode, performOperation, type ClientRun } from './operation.js';

/** A round may begin only when the clients have finished the one before. `Clients.unfinished` tells that. */
export interface FurtherRounds {
  readonly history: readonly Operation<unknown, unknown>[];
  /** Each client makes one operation after another, with about this pause between them. */
  work(thinkMs: number, untilUs: number): void;
  /** Lets further clients arrive at a rate. They are not waited for, so the run must end with them. @internal */
  readonly arrive: Arrive;
  /** Asks each healed node until it answers, or the lasting condition ends. */
  ask(): void;
  /** Makes the scenario's final requests again. */
  finish(limitUs: number): void;
}

export function furtherRounds<S, M, Q, A, D, I, O>(
  run: ClientRun<S, M, Q, A, D, I, O>,
  all: readonly Client[],
): FurtherRounds {
  const { world, settings, load, clients } = run;
  const begin = (parts: number): (() => void) => {
    assert(clients.unfinished === 0, () => `a round begins while ${clients.unfinished} clients still work`);
    retireFinalReads(clients.history);
    clients.silent = [];
    clients.unfinished = parts;
    return () => void (clients.unfinished -= 1);
  };
  const hasFinal = settings.finalRequests !== undefined && all.length > 0;
  return {
    history: clients.history,
    work(thinkMs, untilUs) {
      const done = begin(all.length);
      const first = Math.max(settings.operationsPerClient, clients.lastNumber ?? 0) + 1;
      const next = (client: Client, number: number): void => {
        const atUs = world.nowUs + drawBetween(client.stream, 500 * thinkMs, 1_500 * thinkMs, number, 6);
        if (atUs >= untilUs) return done();
        callAt(world, atUs, () => {
          const node = drawNode(world, client, number, 1, load);
          for (const listener of world.listeners)
            listener.operationBegun?.({ client: client.number, number, atUs, node }, true);
          performOperation(run, { client, number, drawn: load.draw(client, number), node }, () =>
            next(client, number + 1),
          );
        });
      };
      for (const client of all) next(client, first);
    },
    arrive: createArrivals(run),
    ask() {
      if (hasFinal && settings.finalRequests !== 'reads') askHealed(run, all, begin(1));
    },
    finish(limitUs) {
      if (hasFinal) finalRound(run, all, limitUs, begin(1));
    },
  };
}
