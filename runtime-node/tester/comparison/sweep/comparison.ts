/**
 * Runs the comparison, which checks the effects of overlapping and interrupted requests. First the tour sends each request without
 * faults. Then batches of experiments run, and each suspicious result is confirmed from a fresh start. The plan depends
 * only on the tour, so it is the same in all shards, after a resume, and with any number of jobs.
 *
 * This file orders the batches. The steps are in `touring.ts`, `planning.ts`, `experiments.ts`, `confirmation.ts` and `batch-summary.ts`.
 */

import { performance } from 'node:perf_hooks';
import type { Plan } from '../../../../sim/tester/comparison/plan.js';
import type { BatchSummary, ComparisonSummary } from '../../../../sim/sweep/comparison-summary.js';
import { many } from '../../../../sim/story/rows.js';
import type { SweepReport } from '../../../../sim/sweep/report.js';
import { ALL_PROFILES } from '../../../../sim/system/choose-profile.js';
import { formOf } from '../../../../sim/system/form-of.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { inOwnTask } from '../../../adapter/support/own-task.js';
import { createProgress } from '../../../service/sweep/progress.js';
import { comparisonOf } from '../system.js';
import { reportWarnings, summarizeBatch } from './batch-summary.js';
import { confirmBatch, type BatchContext } from './confirmation.js';
import { Experiments, type Racing, type Screening } from './experiments.js';
import { JobRunner } from './job-runner.js';
import { Reporter, type PhaseOptions } from './reporter.js';
import { planComparison } from './planning.js';
import { Reported } from './suspects.js';
import { tourService } from './touring.js';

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
    const deadline = performance.now() + phase.seconds * 1_000;
    const runner = new JobRunner(system, base, pool);
    const reporter = new Reporter(phase, options, start);
    const toured = await tourService(runner, reporter, deadline);
    const experiments = new Experiments(runner, toured);
    const { summary, plan } = planComparison(toured, experiments, options, phase.difference);
    const reported = new Reported(experiments.visits);
    await runBatches({ experiments, reported, reporter }, plan, summary, deadline);
    return reporter.report;
  } finally {
    pool.close();
  }
}

/** The batches that an earlier sweep with the same plan has done. One with a finding runs again, because that may be corrected. */
function savedBatches(
  saved: ComparisonSummary | undefined,
  summary: ComparisonSummary,
): Map<string, BatchSummary> {
  const isSamePlan =
    saved?.planned === summary.planned &&
    saved.writing.join() === summary.writing.join() &&
    saved.since?.changed?.join() === summary.since?.changed?.join();
  return new Map(
    Object.entries(isSamePlan ? saved.batches : {}).filter(([, batch]) => batch.hasFinding !== true),
  );
}

async function runBatches(
  context: BatchContext,
  plan: Plan,
  summary: ComparisonSummary,
  deadline: number,
): Promise<void> {
  const { experiments, reported, reporter } = context;
  const { shard, comparison: saved, system } = reporter.report;
  const { seconds, quiet, jobs } = reporter.phase;
  const batches = savedBatches(saved, summary);
  const publish = (): void => reporter.setSummary({ ...summary, batches: Object.fromEntries(batches) });
  const open = [...plan.batches.entries()].filter(
    ([place]) => place % shard.of === shard.index - 1 && !batches.has(String(place)),
  );
  const count = open.flatMap(([, batch]) => batch).length;
  const progress = createProgress(
    { name: `${system} (comparison)`, seeds: count, seconds, unit: 'experiments' },
    quiet,
  );
  publish();
  if (count > 0) reporter.announce(`${many(count, 'experiment')} with overlaps and faults`);
  // A batch builds only on the earlier stages, and on all of them. So its findings do not depend on the number of jobs.
  const stageOf = (place = 0): number => plan.stages.filter((first) => first <= place).length;
  let stage = 0;
  let racing: Racing;
  while (open.length > 0 && !reporter.isOver()) {
    if (stageOf(open[0]?.[0]) > stage)
      racing = summary.writing.filter((route) => reported.hasWorstRace(route));
    stage = stageOf(open[0]?.[0]);
    const left = open.filter(([place]) => stageOf(place) === stage).length;
    const wave = open.splice(0, Math.min(jobs, left));
    const screenings = await experiments.screen(
      wave.map(([, batch]) => batch),
      racing,
    );
    for (const [at, [place, batch]] of wave.entries()) {
      const screening = screenings[at] as Screening;
      if (stage === 0) experiments.learnNoise(batch, screening);
      if (!reporter.isOver()) {
        const confirmed = await confirmBatch(context, batch, screening, racing);
        const warnings = await reportWarnings(context, batch, confirmed);
        for (const { accepted } of confirmed.results) reporter.noteAccepted(accepted);
        batches.set(String(place), summarizeBatch(context, batch, confirmed, warnings));
      }
      progress.advance(batch.length);
    }
    publish();
    reporter.phase.onProgress(reporter.report);
    if (performance.now() >= deadline) break;
  }
  progress.finish();
}
