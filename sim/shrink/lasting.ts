/**
 * The pass for a failure under a lasting condition. Most need nothing of the run before it. The times of the condition stay as
 * they are: with less time to adapt, correct code would fail too, and the scenario could not show that the bug is fixed.
 */

import { withoutLasting } from '../scenario/lasting.js';
import type { Scenario } from '../scenario/scenario.js';
import { attempt, lower, type Pass } from './steps.js';

export function onlyLasting<S>(): Pass<S> {
  const what = 'only the lasting condition';
  return {
    name: what,
    *steps(hand) {
      const { lasting } = hand.best.calm;
      if (lasting === undefined) return;
      if (yield* attempt(hand, withoutLasting(hand.best), 'no lasting condition')) return;
      const { linger: _, ...rest } = hand.best;
      // The quiet time before the condition now includes the start of the nodes.
      const bare: Scenario<S> = {
        ...rest,
        faults: [],
        workload: { ...rest.workload, skip: [], operations: [] },
        calm: { ...rest.calm, atMs: Math.min(rest.calm.atMs, Math.max(1, 2 * lasting.afterMs)) },
        minimumMs: 0,
      };
      yield* attempt(hand, bare, what);
      const { thinkMs: __, ...idle } = lasting;
      yield* attempt(hand, { ...hand.best, calm: { ...hand.best.calm, lasting: idle } }, 'no load');
      const { best } = hand;
      if (best.workload.operations?.length !== 0) return;
      const withClients = (clients: number): Scenario<S> => ({
        ...best,
        workload: { ...best.workload, clients },
      });
      yield* lower(hand, { from: best.workload.clients, least: 1 }, withClients, 'fewer clients');
    },
  };
}
