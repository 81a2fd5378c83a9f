/** Watches the service while it gets no request, to learn what its background jobs poll and what they keep changing. */

import type { Background } from '../../../sim/tester/comparison/plan.js';
import { changedNames } from '../../../sim/tester/comparison/rows.js';
import type { IdleWork, StepTable } from '../../../sim/scenario/comparison.js';
import { Polls } from './polls.js';
import { StateError } from './questions.js';
import { sleep, type Script } from './script.js';
import type { Service } from './service.js';

const WATCH_MS = 320_000;

export interface Watched {
  readonly background: Background;
  readonly idle: IdleWork;
}

/** @param tables recorded rows, because a job may need one, such as its cursor. */
export function* watchIdle(service: Service, tables: readonly StepTable[] | undefined): Script<Watched> {
  const { stores, traffic } = service;
  try {
    yield* service.restore(stores.withTables(stores.state, tables), 'usual');
  } catch (error) {
    // The tour reports why these tables cannot be loaded.
    if (!(error instanceof StateError)) throw error;
  }
  yield* service.settle();
  traffic.polls = new Polls();
  traffic.isLearning = true;
  // Data that changes in both halves of the time keeps changing, and is no work that was left over.
  const halves: (readonly string[])[] = [];
  while (halves.length < 2) {
    yield* stores.look();
    const { state } = stores;
    stores.forgetReceived();
    yield* sleep(service.world, WATCH_MS / 2);
    yield* stores.look();
    halves.push(changedNames(stores.changesSince(state)));
  }
  const polls = [...traffic.polls.all].flatMap(([shape, { sent, server, periodUs }]) =>
    (traffic.polls.has(shape) ? stores.tablesOf(server, sent).tables : []).map((table) => ({
      table,
      periodMs: Math.ceil(periodUs / 1_000) || WATCH_MS,
      reads: sent.kind === 'sql' && /^select\b/i.test(sent.subject),
    })),
  );
  return {
    background: { polls, changing: halves[0]?.filter((name) => halves[1]?.includes(name)) ?? [] },
    idle: { statements: traffic.polls.idle, tables: [...new Set(polls.map(({ table }) => table))] },
  };
}
