/** Makes many experiments in one running service. Their failures are only suspects, until a fresh start confirms them. */

import { examine } from '../../../sim/tester/comparison/experiment.js';
import type { Outcome } from '../../../sim/tester/comparison/outcome.js';
import { outcomeWithout } from '../../../sim/tester/comparison/rows.js';
import type { ComparisonJob } from '../../../sim/scenario/comparison.js';
import { examinerFor, type Examined, type Judging } from './examiner.js';
import type { Script } from './script.js';
import type { Trials } from './trials.js';

/** No experiment begins later in a run, because a recorded token often lasts only 15 minutes. */
const LAST_START_US = 600_000_000;

/** Returns the results of the first experiments, at least one. The others need another run. */
export function* screen(
  trials: Trials,
  { steps, experiments, knowledge }: Extract<ComparisonJob, { readonly type: 'screen' }>,
  judging: Judging,
): Script<readonly Examined[]> {
  const { service } = trials;
  const examined: Examined[] = [];
  const outcomes = new Map<string, Outcome>();
  // Noise belongs to the request that has shown it. A column that one fills by chance is still compared for the others.
  const noises = new Map<number, readonly string[]>();
  let { ends } = service;
  for (const experiment of experiments) {
    // Cached outcomes are comparable only if they began in exactly the same state. A restart of the service changes the state in
    // its memory.
    if (ends !== service.ends && trials.states.needsMemory(experiment.start)) {
      trials.states.forget();
      outcomes.clear();
      ({ ends } = service);
    }
    const { calls, start } = experiment;
    const noise = [
      ...knowledge.noise,
      ...(experiment.noise ?? []),
      ...calls.flatMap(({ step }) => noises.get(step) ?? []),
    ];
    const { examiner, sum } = examinerFor(judging, steps, { ...knowledge, noise }, false);
    const asking = examine(experiment, examiner);
    let next = asking.next();
    while (next.done !== true) {
      const { trial, round } = next.value;
      const name = JSON.stringify(next.value);
      const outcome =
        outcomes.get(name) ?? outcomeWithout(yield* trials.make(trial, round), knowledge.heartbeats);
      outcomes.set(name, outcome);
      next = asking.next(outcome);
    }
    examined.push(sum(next.value));
    if (calls.every(({ step }) => step === start.step)) noises.set(start.step, [...examiner.noise]);
    if (service.world.nowUs > LAST_START_US) break;
  }
  return examined;
}
