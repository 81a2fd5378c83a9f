/**
 * Decides which suspects of a screened batch are failures. In a shared run, one trial may disturb the next. So these rules hold:
 *
 * - A failure is reported only from a run with fresh starts. A suspect with the cause of a reported one needs no run of its own.
 * - A run that gives no result becomes a failure or a problem. Otherwise the sweep would pass without having compared.
 * - If a suspect is false, the trials that were skipped because of it are made after all.
 */

import type { Found } from '../../../../sim/sweep/comparison-findings.js';
import type { Planned } from '../../../../sim/tester/comparison/plan.js';
import { SEVERITY } from '../../../../sim/tester/comparison/verdict.js';
import type { Experiment } from '../../../../sim/scenario/comparison.js';
import { assert } from '../../../../core/machine/assert.js';
import type { Examined, Suspect } from '../examiner.js';
import { resultOf } from '../runs.js';
import type { Experiments, Racing, Screening } from './experiments.js';
import { problemOf, type Ran } from './job-runner.js';
import type { Reporter } from './reporter.js';
import type { Reported } from './suspects.js';

/**
 * An experiment that cannot be made in a run shared with others is repeated in runs of its own. At most this many experiments of
 * a batch are.
 */
const MAX_RESCUED = 2;
/** A batch stops confirming after this number of experiments whose suspects show nothing from a fresh start. */
const MAX_UNCONFIRMED = 4;
const NOT_ENDED = 'a part of the comparison has not ended';

/** What all batches of a comparison share. */
export interface BatchContext {
  readonly experiments: Experiments;
  readonly reported: Reported;
  readonly reporter: Reporter;
}

/** An experiment is named by its place in the batch. */
export interface Confirmed {
  readonly results: readonly Examined[];
  /** The experiments that have a failure, or share one with another. */
  readonly failed: ReadonlySet<number>;
  readonly findings: readonly Found[];
  readonly problems: readonly string[];
  /** Also true if a run has broken another property than the comparison's. */
  readonly hasFinding: boolean;
}

interface Placed {
  readonly suspect: Suspect;
  readonly at: number;
}

export function confirmBatch(
  context: BatchContext,
  batch: readonly Planned[],
  screening: Screening,
  racing: Racing,
): Promise<Confirmed> {
  return new Confirmation(context, batch, screening, racing).run();
}

class Confirmation {
  readonly #results: Examined[];
  /** The runs of the experiments whose trials all had fresh starts. */
  readonly #fresh: Map<number, Ran>;
  readonly #failed = new Set<number>();
  /** The experiments with a suspect that has shown nothing from a fresh start. */
  readonly #unconfirmed = new Set<number>();
  readonly #findings: Found[] = [];
  readonly #problems: string[] = [];
  #hasBrokenRun = false;

  constructor(
    readonly context: BatchContext,
    readonly batch: readonly Planned[],
    readonly screening: Screening,
    readonly racing: Racing,
  ) {
    this.#results = [...screening.examined];
    this.#fresh = new Map(batch[0]?.isFresh === true ? [[0, screening.ran]] : []);
  }

  async run(): Promise<Confirmed> {
    await this.#resultIn(this.screening.ran, NOT_ENDED);
    // The batch would count as done, and a resumed sweep would never make the others.
    assert(
      this.#results.length === this.batch.length || this.#problems.length > 0 || this.#hasBrokenRun,
      () => `${this.#results.length} of ${this.batch.length} experiments have a result, and nothing says why`,
    );
    await this.#rescueUntried();
    let round = this.#worstFirst();
    while (round.length > 0) {
      const further: Placed[] = [];
      for (const placed of round) further.push(...(await this.#confirm(placed)));
      round = further;
    }
    return {
      results: this.#results,
      failed: this.#failed,
      findings: this.#findings,
      problems: this.#problems,
      hasFinding: this.#hasBrokenRun || this.#findings.length > 0,
    };
  }

  async #rescueUntried(): Promise<void> {
    for (const [at, screened] of this.screening.examined.entries()) {
      if (this.#fresh.size === MAX_RESCUED) return;
      if (screened.untried === undefined || screened.suspects.length > 0 || this.#fresh.has(at)) continue;
      const run = await this.context.experiments.confirm(this.#experimentAt(at), screened);
      this.#fresh.set(at, run);
      this.#results[at] = (await this.#resultIn(run, this.#notFresh(at))) ?? screened;
    }
  }

  /** The report of a worse suspect covers the milder ones of its route. A fresh run shows only its first suspect. */
  #worstFirst(): readonly Placed[] {
    return this.#results
      .flatMap((result, at) =>
        result.suspects.slice(0, this.#fresh.has(at) ? 1 : undefined).map((suspect) => ({ suspect, at })),
      )
      .sort(
        ({ suspect: a }, { suspect: b }) =>
          b.severity - a.severity || Number(a.isShared) - Number(b.isShared),
      );
  }

  /** Returns the further suspects that have turned up. */
  async #confirm({ suspect, at }: Placed): Promise<readonly Placed[]> {
    const { experiments, reporter, reported } = this.context;
    if (reporter.isOver() || this.#joinReported(suspect, at)) return [];
    if (!this.#fresh.has(at) && !this.#unconfirmed.has(at) && this.#unconfirmed.size === MAX_UNCONFIRMED) {
      this.#problems.push(
        `${suspect.routes} looks wrong in a run with other trials. It was not tried from a fresh start, because too many such suspects were false`,
      );
      return [];
    }
    const screened = this.#results[at] as Examined;
    const run = this.#fresh.get(at) ?? (await experiments.confirm(this.#experimentAt(at), screened, suspect));
    const result = await this.#resultIn(run, this.#notFresh(at));
    if (result === undefined) return [];
    const { warnings, accepted } = result;
    this.#results[at] = {
      ...screened,
      warnings: [...screened.warnings, ...warnings],
      accepted: [...screened.accepted, ...accepted],
    };
    const [confirmed] = result.suspects;
    if (confirmed === undefined) {
      if (warnings.length + accepted.length === 0) this.#unconfirmed.add(at);
      return screened.hasSkipped === true ? this.#trySkipped(at, screened, warnings) : [];
    }
    // The fresh start may show another failure than the suspect, and that may be known.
    if (!this.#joinReported(confirmed, at) && (await reporter.reportFailure(pinned(run, result)))) {
      this.#findings.push(reported.add(confirmed));
      this.#failed.add(at);
    }
    return [];
  }

  /** Counts the suspect with an earlier report, if one is as bad or has its cause. Returns whether it has. */
  #joinReported(suspect: Suspect, at: number): boolean {
    const { reported } = this.context;
    const mayBeSame =
      suspect.severity > SEVERITY.other && (suspect.isShared || suspect.trial.type === 'fault');
    const isCovered = reported.covers(suspect) || (this.#failed.has(at) && mayBeSame);
    if (!isCovered && reported.firstLike(suspect) === undefined) return false;
    if (!isCovered) this.#findings.push(reported.add(suspect));
    this.#failed.add(at);
    return true;
  }

  /** Screens the experiment again with all trials, and returns its new suspects. That skips none, so the rounds end. */
  async #trySkipped(
    at: number,
    screened: Examined,
    warnings: readonly Suspect[],
  ): Promise<readonly Placed[]> {
    const whole = { ...(this.batch[at] as Planned), experiment: { ...this.#experimentAt(at), tries: 'all' } };
    const [again] = await this.context.experiments.screen([[whole]], this.racing);
    const all = (await this.#resultIn((again as Screening).ran, NOT_ENDED)) ?? screened;
    this.#results[at] = { ...all, warnings: [...all.warnings, ...warnings] };
    const tried = new Set(screened.suspects.map(({ trial }) => JSON.stringify(trial)));
    return all.suspects
      .filter(({ trial }) => !tried.has(JSON.stringify(trial)))
      .map((suspect) => ({ suspect, at }));
  }

  /** The first result of a run. If it has none, its failure is reported, or else this problem. */
  async #resultIn(run: Ran, problem: string): Promise<Examined | undefined> {
    const [result] = resultOf(run.report).examined ?? [];
    if (result !== undefined) return result;
    if (await this.context.reporter.reportFailure(run)) this.#hasBrokenRun = true;
    else this.#problems.push(`${problem}: ${problemOf(run)}`);
    return undefined;
  }

  #experimentAt(at: number): Experiment {
    return (this.batch[at] as Planned).experiment;
  }

  #notFresh(at: number): string {
    return `${this.context.experiments.placeOf(this.#experimentAt(at))} could not be tried from a fresh start`;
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
