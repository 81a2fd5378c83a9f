/** Makes the jobs for experiments from what the tour has shown, and runs them: many in one run, or one from fresh starts. */

import {
  routesWithMemory,
  type Plan,
  type Planned,
  type Visit,
} from '../../../../sim/tester/comparison/plan.js';
import { mainWritesOf } from '../../../../sim/tester/comparison/repeats.js';
import {
  stepsUsedBy,
  type ComparisonJob,
  type Experiment,
  type Knowledge,
  type RequestStep,
} from '../../../../sim/scenario/comparison.js';
import type { Scenario } from '../../../../sim/scenario/scenario.js';
import { routesOf, type Examined, type Suspect } from '../examiner.js';
import { resultOf } from '../runs.js';
import type { JobRunner, Ran } from './job-runner.js';
import type { Toured } from './touring.js';

/** The results of a batch's first experiments, in their order. If some are missing, `ran` is the run that has failed to give them. */
export interface Screening {
  readonly examined: readonly Examined[];
  readonly ran: Ran;
}

/** The routes with a reported race of the worst kind; undefined in the first stage. */
export type Racing = readonly string[] | undefined;

export class Experiments {
  /** By the number of their step. */
  readonly visits = new Map<number, Visit>();
  readonly #knowledge: Knowledge;
  /** The noise of each step. Only the first stage writes it, and only later ones read it. */
  readonly #noises = new Map<number, readonly string[]>();

  constructor(
    readonly runner: JobRunner,
    { visits, knowledge }: Toured,
  ) {
    this.#knowledge = knowledge;
    const withMemory = routesWithMemory(visits);
    for (const { step, outcome } of visits)
      this.visits.set(step.number, {
        outcome,
        step: withMemory.has(step.route) ? { ...step, writes: mainWritesOf(outcome) } : step,
      });
  }

  placeOf(experiment: Experiment): string {
    return routesOf(experiment, (number) => this.visits.get(number)?.step.route);
  }

  /** Makes each batch in a run that its experiments share. So their failures are only suspects. */
  async screen(batches: Plan['batches'], racing: Racing): Promise<readonly Screening[]> {
    const runs = await this.runner.runAll(batches.map((batch) => this.#jobOf(batch, racing)));
    const all = runs.map((ran) => ({ ran, examined: resultOf(ran.report).examined ?? [] }));
    // A run that has lasted long leaves the rest of its batch to another.
    const rests = all.map(({ examined }, at) =>
      examined.length === 0 ? [] : (batches[at] ?? []).slice(examined.length),
    );
    const open = rests.filter(({ length }) => length > 0);
    const more = open.length === 0 ? [] : await this.screen(open, racing);
    return all.map((each, at) => {
      const rest = more[open.indexOf(rests[at] ?? [])];
      return rest === undefined ? each : { ran: rest.ran, examined: [...each.examined, ...rest.examined] };
    });
  }

  learnNoise(batch: readonly Planned[], { examined }: Screening): void {
    for (const [at, { learned }] of examined.entries())
      this.#noises.set((batch[at] as Planned).experiment.start.step, learned.noise);
  }

  /** Makes an experiment, or one trial of it, from fresh starts. */
  confirm(experiment: Experiment, examined: Examined, suspect?: Suspect): Promise<Ran> {
    return this.runner.runHere({
      ...this.#freshJob(experiment, examined),
      ...(suspect && { first: suspect.trial, only: 'first' }),
    });
  }

  /** A warning is not confirmed from a fresh start. The run of this scenario does that. */
  scenarioOfWarning(experiment: Experiment, examined: Examined, warning: Suspect): Scenario {
    return this.runner.scenarioOf({
      ...this.#freshJob(experiment, examined),
      first: warning.trial,
      tables: warning.tables,
      ...(warning.stale && { stale: warning.stale }),
      warning: warning.property,
    });
  }

  #jobOf(batch: readonly Planned[], racing: Racing): ComparisonJob {
    const experiments = batch.map(({ experiment }) => {
      const steps = racing === undefined ? [] : experiment.calls.map(({ step }) => step);
      return {
        ...experiment,
        noise: [...new Set(steps.flatMap((step) => this.#noises.get(step) ?? []))],
        racing: steps.filter((step) => racing?.includes(this.visits.get(step)?.step.route ?? '')),
      };
    });
    const common = { steps: this.#stepsOf(experiments), knowledge: this.#knowledge };
    return batch[0]?.isFresh === true
      ? { type: 'experiment', experiment: batch[0].experiment, ...common }
      : { type: 'screen', experiments, ...common };
  }

  /** The requests that these experiments need. Only a request from whose state an experiment starts keeps its `tables`. */
  #stepsOf(experiments: readonly Experiment[]): readonly RequestStep[] {
    const stepOf = (number: number): RequestStep => (this.visits.get(number) as Visit).step;
    const starts = experiments.map(({ start }) => stepOf(start.step).from);
    return [...stepsUsedBy(experiments, (number) => stepOf(number).from)]
      .sort((a, b) => a - b)
      .map(stepOf)
      .map(({ tables, ...step }) => ({ ...step, ...(tables && starts.includes(step.number) && { tables }) }));
  }

  #freshJob(
    experiment: Experiment,
    { learned }: Examined,
  ): Extract<ComparisonJob, { readonly type: 'experiment' }> {
    return {
      type: 'experiment',
      steps: this.#stepsOf([experiment]),
      experiment,
      knowledge: { ...this.#knowledge, ...learned },
    };
  }
}
