/** What the sweep gives the comparison, and the report that the comparison fills. */

import { COMPARISON, type ComparisonSummary } from '../../../../sim/sweep/comparison-summary.js';
import type { Scenario } from '../../../../sim/scenario/scenario.js';
import { failureOfSeed, type SweepReport } from '../../../../sim/sweep/report.js';
import { keyOf } from '../../../../sim/system/accept.js';
import { addOutcomes } from '../../../../sim/system/outcome.js';
import { inOwnTask } from '../../../adapter/support/own-task.js';
import type { Finding, OnWarning } from '../../../service/sweep/failure-files.js';
import type { Pool } from '../../../service/sweep/pool.js';
import type { ComparisonOptions } from '../settings.js';
import { withoutPrivateValues } from '../system.js';
import type { Difference } from '../../../service/sweep/git.js';
import type { Ran } from './job-runner.js';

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

/** All that the comparison hands out passes through here. So no scenario leaves with private values, and no failure leaves twice. */
export class Reporter {
  readonly #found = new Set<string>();

  constructor(
    readonly phase: PhaseOptions,
    readonly options: ComparisonOptions,
    public report: SweepReport,
  ) {}

  /** Whether the comparison should stop because of a failure. */
  isOver(): boolean {
    return this.#found.size > 0 && !this.phase.keepGoing;
  }

  /** Names a phase at its start, because no progress is printed until its first run is done. */
  announce(text: string): void {
    if (!this.phase.quiet) process.stderr.write(`comparing: ${text}\n`);
  }

  setSummary(comparison: ComparisonSummary): void {
    this.report = { ...this.report, comparison };
  }

  /** @param names the entries of `accept` that have covered a failure. */
  noteAccepted(names: readonly string[]): void {
    const accepted = Object.fromEntries(names.map((name) => [name, 0]));
    this.report = { ...this.report, ...addOutcomes(this.report, { accepted }) };
  }

  /** Returns whether the run has broken a property, also if that failure was reported before. */
  async reportFailure({ scenario, report }: Ran): Promise<boolean> {
    const found = failureOfSeed({ report, rechecked: false, divergence: undefined });
    if (found?.verdict !== 'invalid') return false;
    if (this.#found.has(keyOf(found))) return true;
    this.#found.add(keyOf(found));
    const failure = { ...found, profile: COMPARISON };
    this.report = { ...this.report, failures: [...this.report.failures, failure] };
    // Ctrl-C may come as soon as the finding is printed.
    this.phase.onProgress(this.report);
    // A report runs its scenario. Inside a promise job, that would load the whole service again in another thread.
    await inOwnTask(() =>
      this.phase.onFinding({ failure, report, scenario: withoutPrivateValues(scenario, this.options) }),
    );
    return true;
  }

  /** Returns the command that shows the warning again, if its scenario was saved. */
  reportWarning(name: string, scenario: Scenario): Promise<string | undefined> {
    return inOwnTask(() => this.phase.onWarning?.(name, withoutPrivateValues(scenario, this.options)));
  }
}
