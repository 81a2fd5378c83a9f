/** The first phase: watches the idle service, and sends each request without faults. It learns all that the plan is made from. */

import { performance } from 'node:perf_hooks';
import { knowledgeOf } from '../../../../sim/tester/comparison/knowledge.js';
import type { Visit } from '../../../../sim/tester/comparison/plan.js';
import { outcomeWithout } from '../../../../sim/tester/comparison/rows.js';
import type { Knowledge, RequestStep } from '../../../../sim/scenario/comparison.js';
import { many } from '../../../../sim/story/rows.js';
import { createProgress } from '../../../service/sweep/progress.js';
import type { Watched } from '../idle.js';
import { resultOf } from '../runs.js';
import { chooseSteps } from '../steps.js';
import { partsOfTour, visitsOf, type Tour } from '../tour.js';
import { problemOf, type JobRunner, type Ran } from './job-runner.js';
import type { Reporter } from './reporter.js';

const QUICK_TOUR_STEPS = 10;

export interface Toured {
  readonly tours: readonly Tour[];
  /** Without the data that changes by itself. */
  readonly visits: readonly Visit[];
  readonly knowledge: Knowledge;
  readonly polls: Watched['background']['polls'];
  /** The requests that were not chosen, and those for which no time was left. */
  readonly leftOut: ReturnType<typeof chooseSteps>['leftOut'];
  readonly unsent: readonly RequestStep[];
  /** Why the idle service could not be watched. */
  readonly unwatched: string | undefined;
  readonly problems: readonly string[];
}

/** @param deadline the end of the whole comparison, by `performance.now()`. */
export async function tourService(runner: JobRunner, reporter: Reporter, deadline: number): Promise<Toured> {
  const { sequences, leftOut } = chooseSteps(reporter.options);
  reporter.announce(
    `at first, ${many(sequences.flat().length, 'request')} one at a time, which can take minutes`,
  );
  const [idle] = (await runner.runAll([{ type: 'idle', steps: sequences[0]?.slice(0, 1) ?? [] }])) as [Ran];
  const { watched } = resultOf(idle.report);
  runner.idle = watched?.idle;
  const { runs, unsent } = await runTour(runner, reporter, sequences, deadline);
  const problems: string[] = [];
  for (const ran of runs)
    if (!(await reporter.reportFailure(ran)) && resultOf(ran.report).tour === undefined)
      problems.push(`the comparison could not send all requests: ${problemOf(ran)}`);
  const tours = runs.flatMap(({ report }) => resultOf(report).tour ?? []);
  const { background = { polls: [], changing: [] } } = watched ?? {};
  const toured = visitsOf(tours, sequences.flat());
  const knowledge = knowledgeOf(toured, background);
  const { heartbeats = [] } = knowledge;
  const visits = toured.map(({ step, outcome, again }) => ({
    step,
    outcome: outcomeWithout(outcome, heartbeats),
    ...(again && { again: outcomeWithout(again, heartbeats) }),
  }));
  const unwatched = watched === undefined ? problemOf(idle) : undefined;
  return { tours, visits, knowledge, polls: background.polls, leftOut, unsent, unwatched, problems };
}

/**
 * The tour gets half of the comparison's time. A run cannot be cut short, so under a time limit the first runs are small. Shards and
 * resumable sweeps make the whole tour, because all of them must arrive at the same plan.
 */
async function runTour(
  runner: JobRunner,
  { phase, report }: Reporter,
  sequences: readonly (readonly RequestStep[])[],
  deadline: number,
): Promise<{ readonly runs: readonly Ran[]; readonly unsent: readonly RequestStep[] }> {
  const { seconds, isResumable, quiet, jobs } = phase;
  const isLimited = seconds < Infinity && !isResumable && report.shard.of === 1;
  const parts = partsOfTour(sequences, isLimited ? QUICK_TOUR_STEPS : undefined);
  const progress = createProgress(
    { name: `${report.system} (requests)`, seeds: parts.length, seconds, unit: 'runs' },
    quiet,
  );
  const runs: Ran[] = [];
  do {
    const wave = parts.splice(0, isLimited ? jobs : parts.length);
    runs.push(
      ...(await runner.runAll(
        wave.map((steps) => ({ type: 'tour', steps })),
        progress,
      )),
    );
  } while (parts.length > 0 && performance.now() < deadline - (seconds * 1_000) / 2);
  progress.finish();
  return { runs, unsent: parts.flat() };
}
