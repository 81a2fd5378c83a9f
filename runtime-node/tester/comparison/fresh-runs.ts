/** Makes one experiment with a separate run for each trial. All runs have the same seed. */

import { REPEATS, type Question } from '../../../sim/tester/comparison/asking.js';
import { examine } from '../../../sim/tester/comparison/experiment.js';
import { describeFailing } from '../../../sim/tester/comparison/finding-text.js';
import type { Outcome } from '../../../sim/tester/comparison/outcome.js';
import { outcomeWithout } from '../../../sim/tester/comparison/rows.js';
import { WAIT_MS, type ComparisonJob, type Trial } from '../../../sim/scenario/comparison.js';
import { examinerFor, type Examined, type Judging } from './examiner.js';

export interface Decision {
  /** Absent if the run of `trial` has ended without an outcome. */
  readonly examined?: Examined;
  /** The trial that the scenario's own run repeats: the failing trial, if there is one. */
  readonly trial?: Trial | undefined;
  readonly broken?: {
    readonly property: string;
    readonly detail: string;
    readonly place: string;
    readonly outcome: Outcome;
  };
}

/** The outcomes of a trial and of its repeats, by the JSON of the trial. */
export type KnownOutcomes = Map<string, readonly Outcome[]>;

/** @param run makes the trials one after another, in a fresh run. */
export function decide(
  {
    steps,
    experiment,
    first,
    only,
    warning,
    knowledge,
  }: Extract<ComparisonJob, { readonly type: 'experiment' }>,
  judging: Judging,
  known: KnownOutcomes,
  run: (trials: readonly Trial[]) => readonly Outcome[],
): Decision {
  /**
   * A start is the largest cost. So a run also makes what will probably be asked next: the repeats of a serial order, which need
   * other random values than a fresh run draws, and the waits of a suspect.
   */
  function outcomeOf({ trial, round }: Question): Outcome | undefined {
    const name = JSON.stringify(trial);
    if ((known.get(name)?.length ?? 0) > round) return known.get(name)?.[round];
    if (trial === first && trial.waitMs === undefined) {
      const waitMs = trial.type === 'fault' && trial.at?.of !== 'job' ? WAIT_MS.long : WAIT_MS.short;
      const [outcome] = run([{ ...trial, waitMs }]);
      for (const [ms, each] of Object.entries(
        outcome?.earlier ?? (outcome === undefined ? {} : { 0: outcome }),
      ))
        known.set(ms === '0' ? name : JSON.stringify({ ...trial, waitMs: Number(ms) }), [each]);
      if (known.has(name)) return known.get(name)?.[round];
    }
    const isOrder = (trial.type === 'serial' || trial.type === 'eager') && trial.waitMs === undefined;
    known.set(name, run(Array<Trial>(isOrder ? REPEATS + 1 : 1).fill(trial)));
    return known.get(name)?.[round];
  }
  const { examiner, sum } = examinerFor({ ...judging, warning }, steps, knowledge, true);
  const asking = examine(experiment, examiner, first, only);
  let next = asking.next();
  while (next.done !== true) {
    const outcome = outcomeOf(next.value);
    // The scenario's own run repeats the trial, and so reports why it has failed.
    if (outcome === undefined) return { trial: next.value.trial };
    next = asking.next(outcomeWithout(outcome, knowledge.heartbeats));
  }
  const examined = sum(next.value);
  const [failing] = next.value.failings;
  if (failing === undefined) return { examined, trial: only === undefined ? first : undefined };
  const { property } = failing.verdict;
  const outcome = outcomeOf({ trial: failing.trial, round: 0 }) as Outcome;
  // An hour in which nothing happens would only fill the trace.
  const { waitMs: _, until: __, ...unwaited } = failing.trial;
  const early = property === 'half done' ? outcome.earlier?.[0] : undefined;
  return {
    examined,
    trial: early === undefined ? failing.trial : unwaited,
    broken: {
      property,
      detail: describeFailing(failing, examiner),
      place: examined.suspects[0]?.place ?? '',
      outcome: early ?? outcome,
    },
  };
}
