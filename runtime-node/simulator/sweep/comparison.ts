/**
 * Runs the comparison, which checks each request's effects with and without a fault. First the tour sends each request without
 * faults. Then batches of experiments inject faults, and each suspicious result is confirmed from a fresh start. The plan depends
 * only on the tour, so it is the same in all shards, after a resume, and with any number of jobs.
 */

import { performance } from 'node:perf_hooks';
import {
  planExperiments,
  writes,
  type Plan,
  type Planned,
  type Visit,
} from '../../../sim/comparison/plan.js';
import { COMPARISON, type BatchSummary, type ComparisonSummary } from '../../../sim/comparison/summary.js';
import {
  stepsUsedBy,
  type ComparisonJob,
  type Experiment,
  type RequestStep,
} from '../../../sim/scenario/comparison.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { many } from '../../../sim/story/rows.js';
import { failureOfSeed, type SweepReport } from '../../../sim/sweep/report.js';
import { keyOf } from '../../../sim/system/accept.js';
import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import { addOutcomes } from '../../../sim/system/outcome.js';
import type { Report } from '../../../sim/system/run.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { inOwnTask } from '../../support/own-task.js';
import { succeeds } from '../../../sim/comparison/outcome.js';
import { RECORDED } from '../comparison/recorded-load.js';
import { neverSucceeded, summarizeReplay } from '../comparison/replay.js';
import { placeOf, resultOf, type Examined } from '../comparison/runs.js';
import type { ComparisonOptions } from '../comparison/settings.js';
import { chooseSteps } from '../comparison/steps.js';
import { comparisonOf, scenarioOfJob, withoutPrivateValues } from '../comparison/system.js';
import { partsOfTour, untriedOfTours, visitsOf, warningsOfTours } from '../comparison/tour.js';
import type { Finding } from './failure-files.js';
import type { Pool } from './pool.js';
import { createProgress, type Progress } from './progress.js';

export interface PhaseOptions {
  readonly jobs: number;
  readonly keepGoing: boolean;
  readonly quiet: boolean;
  /** The time limit. After it, no further batch of experiments begins; the first batch always runs. */
  readonly seconds: number;
  /** A later sweep may continue this one, and needs the same plan. */
  readonly isResumable: boolean;
  readonly createPool: () => Pool;
  readonly onFinding: (finding: Finding) => void;
  /** Gets the report after each batch. */
  readonly onProgress: (report: SweepReport) => void;
}

const QUICK_TOUR_STEPS = 10;
/**
 * An experiment that cannot be made in a run shared with others is repeated in runs of its own. At most this many experiments of
 * a batch are.
 */
const MAX_RESCUED = 2;
/** A batch stops confirming after this number of suspects that do not fail from a fresh start. */
const MAX_UNCONFIRMED = 4;
const EXAMPLES = 3;

type Suspect = NonNullable<Examined['suspect']>;

interface Ran {
  readonly scenario: Scenario;
  readonly report: Report;
}

/** Returns `start` with the summary and the failures of the comparison added. */
export async function runComparison(
  system: AnySystem,
  start: SweepReport,
  phase: PhaseOptions,
): Promise<SweepReport> {
  const options = comparisonOf(system);
  const calm = system.profiles?.find(({ name }) => name === system.firstProfile);
  if (options === undefined || calm === undefined || start.profile !== ALL_PROFILES) return start;
  const base = await inOwnTask(() => calm.storm(start.from));
  const pool = phase.createPool();
  try {
    return await new Comparison(options, base, pool, phase, start).run();
  } finally {
    pool.close();
  }
}

class Comparison {
  readonly #deadline: number;
  readonly #visits = new Map<number, Visit>();
  /** The names of the findings, by the source line of their statement. */
  readonly #groups = new Map<string, string>();
  readonly #found = new Set<string>();
  #knowledge: Plan['knowledge'] = { noise: [], unread: [], bookkeeping: [] };

  constructor(
    readonly options: ComparisonOptions,
    readonly base: Scenario,
    readonly pool: Pool,
    readonly phase: PhaseOptions,
    public report: SweepReport,
  ) {
    this.#deadline = performance.now() + phase.seconds * 1_000;
  }

  #isOver(): boolean {
    return this.#found.size > 0 && !this.phase.keepGoing;
  }

  async run(): Promise<SweepReport> {
    const { shard, comparison: saved, system } = this.report;
    const { seconds, quiet, jobs } = this.phase;
    const { summary, plan } = await this.#tour();
    const isSamePlan = saved?.planned === summary.planned && saved.writing.join() === summary.writing.join();
    const batches = new Map(
      Object.entries(isSamePlan ? saved.batches : {}).filter(([, batch]) => batch.hasFinding !== true),
    );
    const publish = (): void =>
      void (this.report = {
        ...this.report,
        comparison: { ...summary, batches: Object.fromEntries(batches) },
      });
    const open = [...plan.batches.entries()].filter(
      ([place]) => place % shard.of === shard.index - 1 && !batches.has(String(place)),
    );
    const progress = createProgress(
      { name: `${system} (comparison)`, seeds: open.length, seconds, unit: 'batches' },
      quiet,
    );
    publish();
    if (open.length > 0)
      this.#announce(
        `${many(open.flatMap(([, batch]) => batch).length, 'experiment')} with overlaps and faults`,
      );
    while (open.length > 0 && !this.#isOver()) {
      const wave = open.splice(0, jobs);
      const runs = await this.#runAll(wave.map(([, batch]) => this.#jobOf(batch)));
      for (const [at, [place, batch]] of wave.entries()) {
        if (!this.#isOver()) batches.set(String(place), await this.#conclude(batch, runs[at] as Ran));
        progress.advance();
      }
      publish();
      this.phase.onProgress(this.report);
      if (performance.now() >= this.#deadline) break;
    }
    progress.finish();
    return this.report;
  }

  async #tour(): Promise<{ readonly summary: ComparisonSummary; readonly plan: Plan }> {
    const { sequences, leftOut } = chooseSteps(this.options);
    const { runs, unsent } = await this.#runTour(sequences);
    const problems = runs.flatMap((ran) =>
      this.#hear(ran) || resultOf(ran.report).tour !== undefined
        ? []
        : `the comparison could not send all requests: ${problemOf(ran)}`,
    );
    const tours = runs.flatMap(({ report }) => resultOf(report).tour ?? []);
    const visits = visitsOf(tours, sequences.flat());
    for (const visit of visits) this.#visits.set(visit.step.number, visit);
    const plan = planExperiments(visits, this.options.trials);
    const polled = tours.flatMap((tour) => tour.polled);
    this.#knowledge = {
      ...plan.knowledge,
      unread: plan.knowledge.unread.filter((table) => !polled.includes(table)),
    };
    const { overBudget, batches } = plan;
    const writing = [...new Set(visits.filter(writes).map(({ step }) => step.route))];
    const isRecorded = this.options.sources.includes('recorded');
    const reached = new Set(
      batches.flat().map(({ experiment }) => this.#visits.get(experiment.start.step)?.step.route),
    );
    const hasFailed = tours.some(({ lacked }) => lacked.length > 0)
      ? writing.length === 0
      : !visits.some(({ outcome }) => succeeds(outcome));
    const isUseless =
      hasFailed &&
      problems.length + unsent.length === 0 &&
      this.options.requests.every(([name]) => name === RECORDED);
    const sent = new Set(visits.map(({ step }) => step.route));
    const routes = [...new Set(unsent.map(({ route }) => route))].filter((route) => !sent.has(route));
    return {
      plan,
      summary: {
        writing,
        ...(isUseless && { isUseless }),
        neverSucceeded: neverSucceeded(visits),
        ...(isRecorded && { replay: summarizeReplay(visits, this.options) }),
        notSent: leftOut,
        ...(unsent.length > 0 && { outOfTime: { requests: unsent.length, routes } }),
        planned: batches.flat().length,
        overBudget: {
          count: overBudget.length,
          examples: [...new Set(overBudget.map(({ experiment }) => this.#placeOf(experiment)))].slice(
            0,
            EXAMPLES,
          ),
          trials: [...batches.flat(), ...overBudget].reduce((sum, { work }) => sum + work, 0),
        },
        untried: [
          ...untriedOfTours(tours),
          ...writing
            .filter((route) => !reached.has(route))
            .map((route) => `${route} at all, because of the budget`),
        ],
        warnings: warningsOfTours(tours),
        problems,
        batches: {},
      },
    };
  }

  /**
   * Runs the tour, which sends each request without faults. It gets half of the comparison's time. A run cannot be cut short, so
   * under a time limit the first runs are small. Shards and resumable sweeps make the whole tour, because all of them must arrive
   * at the same plan.
   */
  async #runTour(
    sequences: readonly (readonly RequestStep[])[],
  ): Promise<{ readonly runs: readonly Ran[]; readonly unsent: readonly RequestStep[] }> {
    const { seconds, isResumable, quiet, jobs } = this.phase;
    const isLimited = seconds < Infinity && !isResumable && this.report.shard.of === 1;
    const parts = partsOfTour(sequences, isLimited ? QUICK_TOUR_STEPS : undefined);
    this.#announce(
      `at first, ${many(sequences.flat().length, 'request')} one at a time, which can take minutes`,
    );
    const progress = createProgress(
      { name: `${this.report.system} (requests)`, seeds: parts.length, seconds, unit: 'runs' },
      quiet,
    );
    const runs: Ran[] = [];
    do {
      const wave = parts.splice(0, isLimited ? jobs : parts.length);
      runs.push(
        ...(await this.#runAll(
          wave.map((steps) => ({ type: 'tour', steps })),
          progress,
        )),
      );
    } while (parts.length > 0 && performance.now() < this.#deadline - (seconds * 1_000) / 2);
    progress.finish();
    return { runs, unsent: parts.flat() };
  }

  /** Names a phase at its start, because no progress is printed until its first run is done. */
  #announce(text: string): void {
    if (!this.phase.quiet) process.stderr.write(`comparing: ${text}\n`);
  }

  #jobOf(batch: readonly Planned[]): ComparisonJob {
    const experiments = batch.map(({ experiment }) => experiment);
    const common = { steps: this.#stepsOf(experiments), knowledge: this.#knowledge };
    return batch[0]?.isFresh === true
      ? { type: 'experiment', experiment: batch[0].experiment, ...common }
      : { type: 'screen', experiments, ...common };
  }

  /** The requests that these experiments need. Only a request from whose state an experiment starts keeps its `tables`. */
  #stepsOf(experiments: readonly Experiment[]): readonly RequestStep[] {
    const stepOf = (number: number): RequestStep => (this.#visits.get(number) as Visit).step;
    const starts = experiments.map(({ start }) => stepOf(start.step).from);
    return [...stepsUsedBy(experiments, (number) => stepOf(number).from)]
      .sort((a, b) => a - b)
      .map(stepOf)
      .map(({ tables, ...step }) => ({ ...step, ...(tables && starts.includes(step.number) && { tables }) }));
  }

  async #conclude(batch: readonly Planned[], ran: Ran): Promise<BatchSummary> {
    const { examined = [], noise = [] } = resultOf(ran.report);
    const sum = { experiments: 0, pairs: 0, overlaps: 0, faults: 0 };
    const [warnings, untried] = [new Set<string>(), new Set<string>()];
    const problems: string[] = [];
    let [hasFinding, rescued, unconfirmed] = [false, 0, 0];
    if (examined.length === 0) {
      hasFinding = this.#hear(ran);
      if (!hasFinding) problems.push(`a part of the comparison has not ended: ${problemOf(ran)}`);
    }
    for (const [at, screened] of examined.entries()) {
      if (this.#isOver()) break;
      const { experiment, isFresh } = batch[at] as Planned;
      const place = this.#placeOf(experiment);
      let [result, last] = [screened, isFresh ? ran : undefined];
      const isNew = screened.suspect !== undefined && this.#groupOf(screened) === undefined;
      if (isNew && unconfirmed >= MAX_UNCONFIRMED)
        problems.push(
          `${place} looks wrong in a run with other trials. It was not tried from a fresh start, because too many such suspects were false`,
        );
      else if (!isFresh && (isNew || (screened.untried !== undefined && (rescued += 1) <= MAX_RESCUED))) {
        const job = {
          steps: this.#stepsOf([experiment]),
          experiment,
          knowledge: { ...this.#knowledge, noise },
        };
        [last] = await this.#runAll([
          { type: 'experiment', ...job, ...(screened.suspect && { first: screened.suspect.trial }) },
        ]);
        const [confirmed] = resultOf((last as Ran).report).examined ?? [];
        result = confirmed ?? screened;
        unconfirmed += Number(isNew && result.suspect === undefined);
        // Report it if the confirming run gave no result, so that a suspected bug does not vanish silently.
        if (confirmed === undefined && (last as Ran).report.verdict !== 'invalid')
          problems.push(`${place} could not be tried from a fresh start: ${problemOf(last as Ran)}`);
      }
      const [known, own] = [this.#groupOf(result), result.suspect && keyOfSuspect(result.suspect)];
      if (known !== undefined && known !== own)
        warnings.add(`"${own}" comes from the same statement as "${known}", so it has no report of its own`);
      else if (last !== undefined && this.#hear(pinned(last, result))) {
        hasFinding = true;
        for (const { suspect } of [screened, result])
          if (suspect !== undefined) this.#groups.set(this.#causeOf(suspect), keyOfSuspect(suspect));
      }
      if (result.untried !== undefined) untried.add(`${place}, because ${result.untried}`);
      for (const text of result.warnings) warnings.add(`${place}: ${text}`);
      this.report = {
        ...this.report,
        ...addOutcomes(this.report, {
          accepted: Object.fromEntries(result.accepted.map((name) => [name, 0])),
        }),
      };
      const trials = Math.max(screened.trials, result.trials);
      sum.experiments += 1;
      sum[experiment.type === 'faults' ? 'faults' : 'overlaps'] += trials;
      sum.pairs += Number(experiment.type !== 'faults' && trials > 0);
    }
    return {
      ...sum,
      untried: [...untried],
      warnings: [...warnings],
      problems,
      ...(hasFinding && { hasFinding }),
    };
  }

  /** The name of an earlier finding with the same cause. */
  #groupOf({ suspect }: Examined): string | undefined {
    if (suspect === undefined) return undefined;
    const key = keyOfSuspect(suspect);
    return this.#found.has(key) ? key : this.#groups.get(this.#causeOf(suspect));
  }

  /**
   * The key by which suspected bugs are grouped. It prefers the statement's source line to the route, because one faulty
   * middleware fails in every route.
   */
  #causeOf({ trial: { calls, at }, property, place, tables }: Suspect): string {
    const statements = this.#visits
      .get(calls[0]?.step ?? -1)
      ?.outcome.statements.filter(({ shape }) => shape === at?.shape);
    return JSON.stringify([property, tables, at?.shape, statements?.[(at?.nth ?? 1) - 1]?.source ?? place]);
  }

  /** Returns whether the run has broken a property. Each failure is passed on once. */
  #hear({ scenario, report }: Ran): boolean {
    const found = failureOfSeed({ report, rechecked: false, divergence: undefined });
    if (found?.verdict !== 'invalid') return false;
    if (this.#found.size < this.#found.add(keyOf(found)).size) {
      const failure = { ...found, profile: COMPARISON };
      this.report = { ...this.report, failures: [...this.report.failures, failure] };
      this.phase.onFinding({ failure, report, scenario: withoutPrivateValues(scenario, this.options) });
    }
    return true;
  }

  #placeOf(experiment: Experiment): string {
    return placeOf(experiment, (number) => this.#visits.get(number)?.step.route);
  }

  async #runAll(jobs: readonly ComparisonJob[], progress?: Progress): Promise<readonly Ran[]> {
    const tasks = jobs.map((job, place) => ({ scenario: scenarioOfJob(this.base, job), place }));
    const [left, reports] = [[...tasks], new Map<number, Report>()];
    await this.pool.run(
      () => left.shift(),
      ({ report }, place) => {
        reports.set(place, report);
        progress?.advance();
      },
    );
    return tasks.map(({ scenario, place }) => ({ scenario, report: reports.get(place) as Report }));
  }
}

/** Changes the scenario of a failed experiment so that a rerun begins with the trial that failed. */
function pinned({ scenario, report }: Ran, { suspect }: Examined): Ran {
  const { comparison } = scenario;
  if (comparison?.type !== 'experiment' || comparison.first !== undefined || suspect === undefined)
    return { scenario, report };
  const knowledge = { ...comparison.knowledge, noise: resultOf(report).noise ?? [] };
  return {
    report,
    scenario: { ...scenario, comparison: { ...comparison, knowledge, first: suspect.trial } },
  };
}

function keyOfSuspect({ property, place }: Suspect): string {
  return keyOf({ property, detail: '', place });
}

function problemOf({ report }: Ran): string {
  return resultOf(report).problem ?? report.excuse ?? 'its run has no result';
}
