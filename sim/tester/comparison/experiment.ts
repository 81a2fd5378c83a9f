/** Runs one experiment: all overlaps of two requests, or all faults of one request or of its job. */

import { present } from '../../../core/machine/assert.js';
import type { Screened, Trial } from '../../scenario/comparison.js';
import { ask, watched, type Asking } from './asking.js';
import { judgeCrash } from './judge-crash.js';
import { judgeTrial, type Learning } from './judge-trial.js';
import type { Outcome } from './outcome.js';
import { listTrials } from './trial-list.js';
import { headlineOf, SEVERITY, severityOf, type Reference, type Verdict } from './verdict.js';

export type Level = 'fails' | 'warning';

export interface Examiner extends Learning {
  /** Undefined if the finding is accepted. */
  levelOf(failing: Failing): Level | undefined;
}

/** A trial with a failure or a warning. */
export interface Failing {
  readonly trial: Trial;
  readonly outcome: Outcome;
  readonly references: readonly Reference[];
  readonly verdict: Verdict;
}

export interface Conclusion {
  /**
   * The number of overlaps or faults that were tried and judged. It is 0 if the requests do not succeed and write from this start
   * state, or cannot conflict.
   */
  readonly trials: number;
  /** The first trial of each different warning. */
  readonly warnings: readonly Failing[];
  /** The worst first. */
  readonly failings: readonly Failing[];
  /** Why the experiment, or a part of it, could not be run, although its request succeeded when it was first sent alone (in the tour). */
  readonly untried?: string;
  /** The number of trials that were not judged, because they or their serial orders made an outside call that was not recorded. */
  readonly discarded?: number;
  /** Set if a request has more statements that matter than an experiment tries. */
  readonly isCut?: true;
  /** Set if trials were left out because of a failure. They are needed if a fresh start does not confirm it. */
  readonly hasSkipped?: true;
}

/**
 * @param first a trial that failed earlier. If it passes now, the service's code may have changed, so all trials are tried.
 * @param only ends the experiment if `first` could be judged.
 */
export function* examine(
  experiment: Screened,
  examiner: Examiner,
  first?: Trial,
  only?: 'first',
): Asking<Conclusion> {
  const warnings = new Map<string, Failing>();
  const failings: Failing[] = [];
  let trials = 0;
  let untried: string | undefined;
  let discarded = 0;
  function discards(outcome: Outcome): boolean {
    const isDiscarded = outcome.isDiscarded === true;
    if (isDiscarded) untried ??= outcome.problem;
    discarded += Number(isDiscarded);
    return isDiscarded;
  }
  const attempt = (trial: Trial): Asking<void> => watched(judge(trial), discards);
  function* judge(trial: Trial): Asking<void> {
    const outcome = yield* ask(trial);
    untried ??= outcome.problem;
    if (!outcome.isReached) return;
    const { verdict, references } = yield* judgeTrial(trial, outcome, examiner);
    // A serial trial that could not be run has no changes, and would be mistaken for an order in which the requests write
    // nothing.
    const { problem } = references.find((each) => each.outcome.problem !== undefined)?.outcome ?? {};
    if (problem !== undefined) return void (untried ??= problem);
    trials += 1;
    for (const each of [verdict, judgeCrash(trial, outcome, references)])
      if (each !== undefined) note({ trial, outcome, references, verdict: each });
  }
  function note(failing: Failing): void {
    const { verdict } = failing;
    const level = examiner.levelOf(failing);
    if (level === 'fails') failings.push(failing);
    // A failed call adds nothing if another fault has shown the same. Only that one gets the time for a repair.
    const isShown =
      verdict.property === 'failed call' &&
      verdict.tables.every((table) => failings.some((each) => each.verdict.tables.includes(table)));
    if (level === 'warning' && !isShown && !warnings.has(headlineOf(verdict)))
      warnings.set(headlineOf(verdict), failing);
  }
  if (first !== undefined) {
    yield* attempt(first);
    if (failings.length > 0 || (only !== undefined && trials > 0))
      return { trials, warnings: [...warnings.values()], failings };
    trials = 0;
    delete examiner.sideData;
  }
  // The list copes with an order that could not be made, so it goes on.
  const list = present(
    yield* watched(listTrials(experiment, examiner.noise), (outcome) => {
      discards(outcome);
      return false;
    }),
    () => 'the list of trials was stopped',
  );
  let hasSkipped = false;
  for (const trial of list.trials) {
    const worst = failings.filter(({ verdict }) => severityOf(verdict) === SEVERITY.worst);
    if (examiner.isFresh && worst.length > 0) break;
    const isKnown = worst.some(
      (each) => each.trial.type === 'overlap' && each.trial.calls[0]?.step === trial.calls[0]?.step,
    );
    if (isKnown && experiment.tries !== 'all') hasSkipped = true;
    else yield* attempt(trial);
  }
  untried ??= list.untried;
  return {
    trials,
    warnings: [...warnings.values()],
    failings: failings.sort(
      (a, b) => severityOf(b.verdict) - severityOf(a.verdict) || Number(isShared(a)) - Number(isShared(b)),
    ),
    ...(untried !== undefined && { untried }),
    ...(discarded > 0 && { discarded }),
    ...(hasSkipped && { hasSkipped }),
    ...(list.isCut === true && { isCut: true }),
  };
}

/** Whether either request may have the bug. Otherwise B has run as a whole inside A, so A has it. */
export function isShared({ trial, outcome }: Failing): boolean {
  return trial.type === 'overlap' && (trial.at === undefined || outcome.wasBlocked === true);
}
