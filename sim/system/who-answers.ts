/**
 * Which nodes of a system answer clients when nothing goes wrong. In many systems all do. In others only a leader does, and the silence
 * of the rest is no failure. A short run without faults tells the two apart.
 */

import { smooth } from '../faults/generic-profiles.js';
import type { Scenario } from '../scenario/scenario.js';
import { takingRequests } from '../workload/operation.js';
import { withWholeLimit } from './repetition.js';
import { beginRun, withoutFaults } from './run.js';
import type { System } from './system.js';

export interface WhoAnswers {
  readonly who: 'all' | 'one' | 'none';
  /** The nodes that give no answer. */
  readonly silent: readonly number[];
}

/**
 * Finds out which nodes answer clients. `ask` runs a short scenario without faults. During that run, `running` maps the short
 * scenario to a callback, to which the run reports the nodes that gave no answer.
 */
export type AnswerProbe<Settings> = {
  ask(scenario: Scenario<Settings>): WhoAnswers;
  readonly running: WeakMap<Scenario<Settings>, (silent: readonly number[]) => void>;
};

/** The time that the nodes get to start, in multiples of `paceMs`. `TIMEOUT_PACES` is the least timeout of a request, in the same unit. */
const START_PACES = 8;
const TIMEOUT_PACES = 4;

export function createAnswerProbe<Settings, S, M, Q, A, D>(
  systemOf: () => System<Settings, S, M, Q, A, D>,
): AnswerProbe<Settings> {
  const running: AnswerProbe<Settings>['running'] = new WeakMap();
  /** The last result is cached, because shrinking runs many scenarios that need the same probe. */
  let last: { readonly text: string; readonly found: WhoAnswers } | undefined;
  return {
    running,
    ask(scenario) {
      const system = systemOf();
      const paceMs = system.paceMs?.(scenario.settings) ?? 1_000;
      const { workload } = scenario;
      const atMs = START_PACES * paceMs;
      const clientTimeoutMs = Math.max(workload.clientTimeoutMs, TIMEOUT_PACES * paceMs);
      const quiet: Scenario<Settings> = {
        ...smooth(withoutFaults(scenario)),
        interventions: [],
        workload: { ...workload, clientTimeoutMs, operations: [], finalRequests: 'answers and reads' },
        calm: { ...withWholeLimit(scenario).calm, atMs, heal: 'all', limitMs: 1_000 * clientTimeoutMs },
        minimumMs: atMs,
        linger: { events: 0, untilMs: 0 },
      };
      const text = scenario.schedule && JSON.stringify(quiet);
      if (last !== undefined && last.text === text) return last.found;
      let silent: readonly number[] = [];
      running.set(quiet, (nodes) => (silent = nodes));
      const run = beginRun(system, quiet, { endsUnsettled: true });
      run.advance(Infinity);
      run.report();
      const asked = takingRequests(run.world, run.world.nodes).length;
      const who = silent.length === 0 ? 'all' : silent.length < asked ? 'one' : 'none';
      if (text !== undefined) last = { text, found: { who, silent } };
      return { who, silent };
    },
  };
}
