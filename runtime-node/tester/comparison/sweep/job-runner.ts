/** Runs the jobs of the comparison, each as a scenario of the system. */

import type { ComparisonJob, IdleWork } from '../../../../sim/scenario/comparison.js';
import type { Scenario } from '../../../../sim/scenario/scenario.js';
import { runSystem, type Report } from '../../../../sim/system/run.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { inOwnTask } from '../../../adapter/support/own-task.js';
import type { Pool } from '../../../service/sweep/pool.js';
import type { Progress } from '../../../service/sweep/progress.js';
import { resultOf } from '../runs.js';
import { scenarioOfJob } from '../system.js';

export interface Ran {
  readonly scenario: Scenario;
  readonly report: Report;
}

export class JobRunner {
  /** The background work of the idle service. The first job learns it, and all later ones get it. */
  idle: IdleWork | undefined;

  /** @param base a scenario of the system without faults. */
  constructor(
    readonly system: AnySystem,
    readonly base: Scenario,
    readonly pool: Pool,
  ) {}

  scenarioOf(job: ComparisonJob): Scenario {
    return scenarioOfJob(this.base, { ...job, ...(this.idle && { idle: this.idle }) });
  }

  /** The runs are in the order of the jobs, whichever ends first. */
  async runAll(jobs: readonly ComparisonJob[], progress?: Progress): Promise<readonly Ran[]> {
    const tasks = jobs.map((job, place) => ({ scenario: this.scenarioOf(job), place }));
    const left = [...tasks];
    const reports = new Map<number, Report>();
    await this.pool.run(
      () => left.shift(),
      ({ report }, place) => {
        reports.set(place, report);
        progress?.advance();
      },
    );
    return tasks.map(({ scenario, place }) => ({ scenario, report: reports.get(place) as Report }));
  }

  /** Runs a job in this thread, which needs the same outcomes again if it writes a report. */
  async runHere(job: ComparisonJob): Promise<Ran> {
    const scenario = this.scenarioOf(job);
    return { scenario, report: await inOwnTask(() => runSystem(this.system, scenario)) };
  }
}

/** Why a run has no result. */
export function problemOf({ report }: Ran): string {
  return resultOf(report).problem ?? report.excuse ?? report.failure?.property ?? 'its run has no result';
}
