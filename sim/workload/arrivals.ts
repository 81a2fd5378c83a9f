/**
 * Clients that arrive at a rate, whether or not the earlier ones have their answers. Only such load can exceed what a system serves.
 *
 * Each sends its request once, so every retry in the run is the system's own. A client still has one operation at a time: one that
 * has its answer comes back with the next number, and one that has given up never does.
 */

import { drawBetween, streamOf } from '../world/chance.js';
import { callAt } from '../world/state.js';
import type { Client } from './load.js';
import { drawNode, performOperation, type ClientRun } from './operation.js';

/** A time in which clients arrive. */
export interface Wave {
  readonly fromUs: number;
  readonly untilUs: number;
  /** The mean time between two arrivals. */
  readonly gapUs: number;
  readonly timeoutMs: number;
}

/** Lets the clients of a wave arrive, and calls `done` when all of them have an answer or have given up. */
export type Arrive = (wave: Wave, done?: () => void) => void;

/** Values such as `1000 * client + number` must stay distinct. */
const MAX_NUMBER = 999;

export function createArrivals<S, M, Q, A, D, I, O>(run: ClientRun<S, M, Q, A, D, I, O>): Arrive {
  const { world, settings, load, clients } = run;
  const seed = settings.seed ?? world.settings.seed;
  const idle: { readonly client: Client; readonly number: number }[] = [];
  const newClient = (): Client => {
    // These clients are numbered after those of the workload and of the interventions.
    const manual = (world.settings.interventions ?? []).map((each) => (each.type === 'Ask' ? each.id : 0));
    clients.arrived = (clients.arrived ?? 0) + 1;
    const number = settings.clients + Math.max(0, ...manual) + clients.arrived;
    return { number, stream: streamOf(seed, 'client', number), alias: 0, asked: [] };
  };
  const begin = (finalTimeoutMs: number, done: () => void): void => {
    const { client, number } = idle.shift() ?? { client: newClient(), number: 1 };
    const node = drawNode(world, client, number, 1);
    performOperation(
      run,
      { client, number, drawn: load.draw(client, number), node, finalTimeoutMs, asker: `${client.number}.0` },
      (isAnswered) => {
        if (isAnswered && number < MAX_NUMBER) idle.push({ client, number: number + 1 });
        done();
      },
    );
  };
  return ({ fromUs, untilUs, gapUs, timeoutMs }, done) => {
    const stream = streamOf(seed, 'arrivals', fromUs);
    // The wave itself counts as open until its last client has arrived.
    let open = 1;
    const close = (): void => {
      open -= 1;
      if (open === 0) done?.();
    };
    const next = (afterUs: number, count: number): void => {
      const atUs = afterUs + drawBetween(stream, Math.ceil(gapUs / 2), Math.ceil(1.5 * gapUs), count, 0);
      if (atUs >= untilUs) return callAt(world, afterUs, close);
      callAt(world, atUs, () => {
        open += 1;
        begin(timeoutMs, close);
        next(atUs, count + 1);
      });
    };
    next(fromUs, 0);
  };
}
