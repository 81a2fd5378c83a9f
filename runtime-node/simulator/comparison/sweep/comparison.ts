/**
 * Runs the comparison, which checks the effects of overlapping and interrupted requests. First the tour sends each request without
 * faults. Then batches of experiments run, and each suspicious result is confirmed from a fresh start. The plan depends
 * only on the tour, so it is the same in all shards, after a resume, and with any number of jobs.
 */

import { performance } from 'node:perf_hooks';
import type { Found } from '../../../../sim/sweep/comparison-findings.js';
import { knowledgeOf } from '../../../../sim/comparison/knowledge.js';
import { MAX_POINTS } from '../../../../sim/comparison/points.js';
import { mainWritesOf } from '../../../../sim/comparison/repeats.js';
import { outcomeWithout } from '../../../../sim/comparison/rows.js';
import {
  planExperiments,
  routesWithMemory,
  writes,
  type Plan,
  type Planned,
  type Visit,
} from '../../../../sim/comparison/plan.js';
import { SEVERITY } from '../../../../sim/comparison/verdict.js';
import {
  COMPARISON,
  type BatchSummary,
  type ComparisonSummary,
} from '../../../../sim/sweep/comparison-summary.js';
import {
  stepsUsedBy,
  type ComparisonJob,
  type Experiment,
  type IdleWork,
  type Knowledge,
  type RequestStep,
} from '../../../../sim/scenario/comparison.js';
import type { Scenario } from '../../../../sim/scenario/scenario.js';
import { atMost, many } from '../../../../sim/story/rows.js';
import { failureOfSeed, type SweepReport } from '../../../../sim/sweep/report.js';
import { keyOf } from '../../../../sim/system/accept.js';
import { ALL_PROFILES } from '../../../../sim/system/choose-profile.js';
import { formOf } from '../../../../sim/system/form-of.js';
import { addOutcomes } from '../../../../sim/system/outcome.js';
import { runSystem, type Report } from '../../../../sim/system/run.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { inOwnTask } from '../../../support/own-task.js';
import { succeeds } from '../../../../sim/comparison/outcome.js';
import { RECORDED } from '../recorded-load.js';
import { neverSucceeded, summarizeReplay } from '../replay.js';
import { routesOf, type Examined, type Suspect } from '../examiner.js';
import { resultOf } from '../runs.js';
import type { ComparisonOptions } from '../settings.js';
import { chooseSteps } from '../steps.js';
import { comparisonOf, scenarioOfJob, withoutPrivateValues } from '../system.js';
import { partsOfTour, untriedOfTours, visitsOf, warningsOfTours } from '../tour.js';
import { unmatchedFailOn, unmatchedIdempotent } from '../unmatched.js';
import type { Difference } from './changes/git.js';
import { selectRoutes } from './changes/routes.js';
import type { Finding, OnWarning } from '../../sweep/failure-files.js';
import type { Pool } from '../../sweep/pool.js';
import { createProgress, type Progress } from '../../sweep/progress.js';
import { Reported } from './suspects.js';

export interface PhaseOptions {
  readonly jobs: number;
  readonly keepGoing: boolean;
  readonly quiet: boolean;
  /** The time limit. After it, no further batch of experiments begins; the first batch always runs. */
  readonly seconds: number;
  /** A later sweep may continue this one, and needs the same plan. */
  readonly isResumable: boolean;
  readonly difference?: Difference | undefined;
  readonly createPool: () => Pool;
  readonly onFinding: (finding: Finding) => void;
  readonly onWarning?: OnWarning | undefined;
  /** Gets the report after each batch and each failure. */
  readonly onProgress: (report: SweepReport) => void;
}

const QUICK_TOUR_STEPS = 10;
/**
 * An experiment that cannot be made in a run shared with others is repeated in runs of its own. At most this many experiments of
 * a batch are.
 */
const MAX_RESCUED = 2;
/** A batch stops confirming after this number of experiments whose suspects show nothing from a fresh start. */
const MAX_UNCONFIRMED = 4;
const EXAMPLES = 3;

interface Ran {
  readonly scenario: Scenario;
  readonly report: Report;
}

/** The results of a batch's experiments, and its last run. */
interface Screening {
  readonly examined: readonly Examined[];
  readonly ran: Ran;
}

/** Returns `start` with the summary and the failures of the comparison added. */
export async function runComparison(
  system: AnySystem,
  start: SweepReport,
  phase: PhaseOptions,
): Promise<SweepReport> {
  const options = comparisonOf(system);
  const calm = system.profiles?.find(({ name }) => name === formOf(system).sweeping.firstProfile);
  if (options === undefined || calm === undefined || start.profile !== ALL_PROFILES) return start;
  const base = await inOwnTask(() => calm.storm(start.from));
  const pool = phase.createPool();
  try {
    return await new Comparison(system, options, base, pool, phase, start).run();
  } finally {
    pool.close();
  }
}

class Comparison {
  readonly #deadline: number;
  readonly #visits = new Map<number, Visit>();
  readonly #reported = new Reported(this.#visits);
  readonly #found = new Set<string>();
  /** The noise of each step, from the first stage. */
  readonly #noises = new Map<number, readonly string[]>();
  #idle: IdleWork | undefined;
  #knowledge: Knowledge = { noise: [], unread: [], bookkeeping: [] };

  constructor(
    readonly system: AnySystem,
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
    const isSamePlan =
      saved?.planned === summary.planned &&
      saved.writing.join() === summary.writing.join() &&
      saved.since?.changed?.join() === summary.since?.changed?.join();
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
    const count = open.flatMap(([, batch]) => batch).length;
    const progress = createProgress(
      { name: `${system} (comparison)`, seeds: count, seconds, unit: 'experiments' },
      quiet,
    );
    publish();
    if (count > 0) this.#announce(`${many(count, 'experiment')} with overlaps and faults`);
    // A batch builds only on the earlier stages, and on all of them. So its findings do not depend on the number of jobs.
    const stageOf = (place = 0): number => plan.stages.filter((first) => first <= place).length;
    let stage = 0;
    let racing: readonly string[] | undefined;
    while (open.length > 0 && !this.#isOver()) {
      if (stageOf(open[0]?.[0]) > stage)
        racing = summary.writing.filter((route) => this.#reported.hasWorstRace(route));
      stage = stageOf(open[0]?.[0]);
      const left = open.filter(([place]) => stageOf(place) === stage).length;
      const wave = open.splice(0, Math.min(jobs, left));
      const screenings = await this.#screen(
        wave.map(([, batch]) => batch),
        racing,
      );
      for (const [at, [place, batch]] of wave.entries()) {
        const screening = screenings[at] as Screening;
        for (const [index, { learned }] of stage > 0 ? [] : screening.examined.entries())
          this.#noises.set((batch[index] as Planned).experiment.start.step, learned.noise);
        if (!this.#isOver()) batches.set(String(place), await this.#conclude(batch, screening, racing));
        progress.advance(batch.length);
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
    this.#announce(
      `at first, ${many(sequences.flat().length, 'request')} one at a time, which can take minutes`,
    );
    const idle = await this.#runAll([{ type: 'idle', steps: sequences[0]?.slice(0, 1) ?? [] }]);
    const { watched } = resultOf((idle[0] as Ran).report);
    this.#idle = watched?.idle;
    const { runs, unsent } = await this.#runTour(sequences);
    const problems: string[] = [];
    for (const ran of runs)
      if (!(await this.#hear(ran)) && resultOf(ran.report).tour === undefined)
        problems.push(`the comparison could not send all requests: ${problemOf(ran)}`);
    const tours = runs.flatMap(({ report }) => resultOf(report).tour ?? []);
    const { background = { polls: [], changing: [] } } = watched ?? {};
    const toured = visitsOf(tours, sequences.flat());
    this.#knowledge = knowledgeOf(toured, background);
    const { heartbeats = [] } = this.#knowledge;
    const changing = heartbeats.filter((name) => !heartbeats.some((table) => name.startsWith(`${table}.`)));
    const visits = toured.map(({ step, outcome, again }) => ({
      step,
      outcome: outcomeWithout(outcome, heartbeats),
      ...(again && { again: outcomeWithout(again, heartbeats) }),
    }));
    const withMemory = routesWithMemory(visits);
    for (const { step, outcome } of visits)
      this.#visits.set(step.number, {
        outcome,
        step: withMemory.has(step.route) ? { ...step, writes: mainWritesOf(outcome) } : step,
      });
    const { difference } = this.phase;
    const since =
      difference &&
      selectRoutes(
        difference,
        visits,
        tours.flatMap(({ ofJobs }) => ofJobs),
        tours.flatMap(({ files }) => files),
      );
    const plan = planExperiments(visits, this.options.trials, background.polls, since?.changed);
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
        ...(since && { since }),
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
          ...(changing.length === 0
            ? []
            : [
                `${atMost(changing, EXAMPLES, 'names').join(', ')}, because that changes without any request`,
              ]),
          ...writing
            .filter((route) => !reached.has(route) && (since?.changed?.includes(route) ?? true))
            .map((route) => `${route} at all, because of the budget`),
        ],
        warnings: [
          ...warningsOfTours(tours),
          ...(unsent.length === 0 ? unmatchedIdempotent(this.options.idempotent, visits) : []),
          ...(watched === undefined && tours.length > 0
            ? [
                `slow background jobs take no part, because the idle service could not be watched: ${problemOf(idle[0] as Ran)}`,
              ]
            : []),
        ],
        problems: problems.length > 0 ? problems : unmatchedFailOn(this.options.failOn, [...sent, ...routes]),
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

  /** @param racing the routes with a reported race of the worst kind; undefined in the first stage. */
  async #screen(
    batches: Plan['batches'],
    racing: readonly string[] | undefined,
  ): Promise<readonly Screening[]> {
    const runs = await this.#runAll(batches.map((batch) => this.#jobOf(batch, racing)));
    const all = runs.map((ran) => ({ ran, examined: resultOf(ran.report).examined ?? [] }));
    // A run that has lasted long leaves the rest of its batch to another.
    const rests = all.map(({ examined }, at) =>
      examined.length === 0 ? [] : (batches[at] ?? []).slice(examined.length),
    );
    const open = rests.filter(({ length }) => length > 0);
    const more = open.length === 0 ? [] : await this.#screen(open, racing);
    return all.map((each, at) => {
      const rest = more[open.indexOf(rests[at] ?? [])];
      return rest === undefined ? each : { ran: rest.ran, examined: [...each.examined, ...rest.examined] };
    });
  }

  #jobOf(batch: readonly Planned[], racing: readonly string[] | undefined): ComparisonJob {
    const experiments = batch.map(({ experiment }) => {
      const steps = racing === undefined ? [] : experiment.calls.map(({ step }) => step);
      return {
        ...experiment,
        noise: [...new Set(steps.flatMap((step) => this.#noises.get(step) ?? []))],
        racing: steps.filter((step) => racing?.includes(this.#visits.get(step)?.step.route ?? '')),
      };
    });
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

  async #conclude(
    batch: readonly Planned[],
    { examined, ran }: Screening,
    racing: readonly string[] | undefined,
  ): Promise<BatchSummary> {
    const results = [...examined];
    const problems: string[] = [];
    const findings: Found[] = [];
    const experimentAt = (at: number): Experiment => (batch[at] as Planned).experiment;
    /** The runs of the experiments whose trials all had fresh starts. */
    const fresh = new Map(batch[0]?.isFresh === true ? [[0, ran]] : []);
    let hasFinding = false;
    const resultIn = async (run: Ran, problem: string): Promise<Examined | undefined> => {
      const [result] = resultOf(run.report).examined ?? [];
      if (result !== undefined) return result;
      if (await this.#hear(run)) hasFinding = true;
      else problems.push(`${problem}: ${problemOf(run)}`);
      return undefined;
    };
    const notFresh = (at: number): string =>
      `${this.#placeOf(experimentAt(at))} could not be tried from a fresh start`;
    await resultIn(ran, 'a part of the comparison has not ended');
    for (const [at, screened] of examined.entries()) {
      if (
        screened.untried === undefined ||
        screened.suspects.length > 0 ||
        fresh.has(at) ||
        fresh.size === MAX_RESCUED
      )
        continue;
      fresh.set(at, await this.#confirm(experimentAt(at), screened));
      results[at] = (await resultIn(fresh.get(at) as Ran, notFresh(at))) ?? screened;
    }

    const suspects = results
      .flatMap((result, at) =>
        result.suspects.slice(0, fresh.has(at) ? 1 : undefined).map((suspect) => ({ suspect, at })),
      )
      .sort(
        ({ suspect: a }, { suspect: b }) =>
          b.severity - a.severity || Number(a.isShared) - Number(b.isShared),
      );
    const failed = new Set<number>();
    const unconfirmed = new Set<number>();
    const needsReport = (suspect: Suspect, at: number): boolean => {
      const mayBeSame =
        suspect.severity > SEVERITY.warning && (suspect.isShared || suspect.trial.type === 'fault');
      const isCovered = this.#reported.covers(suspect) || (failed.has(at) && mayBeSame);
      if (!isCovered && this.#reported.firstLike(suspect) === undefined) return true;
      if (!isCovered) findings.push(this.#reported.add(suspect));
      failed.add(at);
      return false;
    };
    for (const { suspect, at } of suspects) {
      if (this.#isOver() || !needsReport(suspect, at)) continue;
      const screened = results[at] as Examined;
      if (!fresh.has(at) && !unconfirmed.has(at) && unconfirmed.size === MAX_UNCONFIRMED) {
        problems.push(
          `${suspect.routes} looks wrong in a run with other trials. It was not tried from a fresh start, because too many such suspects were false`,
        );
        continue;
      }
      const run = fresh.get(at) ?? (await this.#confirm(experimentAt(at), screened, suspect));
      const result = await resultIn(run, notFresh(at));
      if (result === undefined) continue;
      const {
        warnings,
        accepted,
        suspects: [confirmed],
      } = result;
      results[at] = {
        ...screened,
        warnings: [...screened.warnings, ...warnings],
        accepted: [...screened.accepted, ...accepted],
      };
      if (confirmed === undefined && warnings.length + accepted.length === 0) unconfirmed.add(at);
      if (confirmed === undefined && screened.hasSkipped === true) {
        const whole = { ...(batch[at] as Planned), experiment: { ...experimentAt(at), tries: 'all' } };
        const [again] = await this.#screen([[whole]], racing);
        const all =
          (await resultIn((again as Screening).ran, 'a part of the comparison has not ended')) ?? screened;
        results[at] = { ...all, warnings: [...all.warnings, ...warnings] };
        const tried = new Set(screened.suspects.map(({ trial }) => JSON.stringify(trial)));
        suspects.push(
          ...all.suspects
            .filter(({ trial }) => !tried.has(JSON.stringify(trial)))
            .map((each) => ({ suspect: each, at })),
        );
      }
      if (confirmed === undefined || !needsReport(confirmed, at) || !(await this.#hear(pinned(run, result))))
        continue;
      findings.push(this.#reported.add(confirmed));
      failed.add(at);
    }
    hasFinding ||= findings.length > 0;

    const sum = { experiments: results.length, pairs: 0, overlaps: 0, faults: 0 };
    const untried = new Set<string>();
    for (const [at, result] of results.entries()) {
      const place = this.#placeOf(experimentAt(at));
      const isPair = experimentAt(at).calls.length > 1;
      if (result.untried !== undefined) untried.add(`${place}, because ${result.untried}`);
      if (result.isCut === true)
        untried.add(`${place} at its later statements, because an experiment tries at most ${MAX_POINTS}`);
      for (const warning of failed.has(at) ? [] : result.warnings)
        findings.push(await this.#warn(experimentAt(at), result, warning));
      const accepted = Object.fromEntries(result.accepted.map((name) => [name, 0]));
      this.report = { ...this.report, ...addOutcomes(this.report, { accepted }) };
      sum[isPair ? 'overlaps' : 'faults'] += result.trials;
      sum.pairs += Number(isPair && result.trials > 0);
    }
    const warned = findings
      .filter(({ level }) => level === 'warning')
      .map(({ routes, text }) => [routes, text] as const);
    const warnings = [...new Set(warned.map((each) => each.join(': ')))];
    return {
      ...sum,
      untried: [...untried],
      warnings,
      warned,
      findings,
      problems,
      ...(hasFinding && { hasFinding }),
    };
  }

  /** A warning is not confirmed from a fresh start. The run of its scenario does that. */
  async #warn(experiment: Experiment, examined: Examined, warning: Suspect): Promise<Found> {
    const found = this.#reported.add(warning);
    if (found.sameAs !== undefined) return found;
    const job = {
      ...this.#freshJob(experiment, examined),
      first: warning.trial,
      tables: warning.tables,
      ...(warning.stale && { stale: warning.stale }),
      warning: warning.property,
    };
    const again = await inOwnTask(() =>
      this.phase.onWarning?.(found.name, withoutPrivateValues(this.#scenarioOf(job), this.options)),
    );
    return { ...found, ...(again !== undefined && { again }) };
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

  /** Makes an experiment, or one trial of it, from fresh starts. It runs in this thread, which needs the same outcomes for the report. */
  async #confirm(experiment: Experiment, examined: Examined, suspect?: Suspect): Promise<Ran> {
    const scenario = this.#scenarioOf({
      ...this.#freshJob(experiment, examined),
      ...(suspect && { first: suspect.trial, only: 'first' }),
    });
    return { scenario, report: await inOwnTask(() => runSystem(this.system, scenario)) };
  }

  /** Returns whether the run has broken a property. Each failure is passed on once. */
  async #hear({ scenario, report }: Ran): Promise<boolean> {
    const found = failureOfSeed({ report, rechecked: false, divergence: undefined });
    if (found?.verdict !== 'invalid') return false;
    if (this.#found.size < this.#found.add(keyOf(found)).size) {
      const failure = { ...found, profile: COMPARISON };
      this.report = { ...this.report, failures: [...this.report.failures, failure] };
      // A report runs its scenario. Inside a promise job, that would load the whole service again in another thread.
      await inOwnTask(() =>
        this.phase.onFinding({ failure, report, scenario: withoutPrivateValues(scenario, this.options) }),
      );
      this.phase.onProgress(this.report);
    }
    return true;
  }

  #placeOf(experiment: Experiment): string {
    return routesOf(experiment, (number) => this.#visits.get(number)?.step.route);
  }

  #scenarioOf(job: ComparisonJob): Scenario {
    return scenarioOfJob(this.base, { ...job, ...(this.#idle && { idle: this.#idle }) });
  }

  async #runAll(jobs: readonly ComparisonJob[], progress?: Progress): Promise<readonly Ran[]> {
    const tasks = jobs.map((job, place) => ({ scenario: this.#scenarioOf(job), place }));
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

/** Changes the scenario of a failed experiment so that a rerun begins with the trial that failed, and goes on if that passes. */
function pinned({ scenario, report }: Ran, { suspects: [suspect], learned }: Examined): Ran {
  if (scenario.comparison?.type !== 'experiment' || suspect === undefined) return { scenario, report };
  const { only: _, ...job } = scenario.comparison;
  const comparison = {
    ...job,
    knowledge: { ...job.knowledge, ...learned },
    first: suspect.trial,
    tables: suspect.tables,
    ...(suspect.stale && { stale: suspect.stale }),
  };
  return { report, scenario: { ...scenario, comparison } };
}

function problemOf({ report }: Ran): string {
  return resultOf(report).problem ?? report.excuse ?? report.failure?.property ?? 'its run has no result';
}
