/** Plans the experiments from the tour, and says what the plan leaves out. It runs nothing, so the same tour gives the same plan. */

import { succeeds } from '../../../../sim/tester/comparison/outcome.js';
import { planExperiments, writes, type Plan } from '../../../../sim/tester/comparison/plan.js';
import type { ComparisonSummary } from '../../../../sim/sweep/comparison-summary.js';
import { atMost } from '../../../../sim/story/rows.js';
import { finding } from '../../../../sim/system/findings/finding.js';
import { RECORDED } from '../recorded-load.js';
import { neverSucceeded, summarizeReplay } from '../replay.js';
import type { ComparisonOptions } from '../settings.js';
import { untriedOfTours, adviceOfTours } from '../tour.js';
import { unmatchedIdempotent } from '../unmatched.js';
import type { Difference } from '../../../service/sweep/git.js';
import { outsideOf } from './changes/outside.js';
import { selectRoutes } from './changes/routes.js';
import type { Experiments } from './experiments.js';
import type { Toured } from './touring.js';

const EXAMPLES = 3;

/** The summary has no batches yet. */
export function planComparison(
  toured: Toured,
  experiments: Experiments,
  options: ComparisonOptions,
  difference: Difference | undefined,
): { readonly summary: ComparisonSummary; readonly plan: Plan } {
  const { tours, visits, polls } = toured;
  const used = tours.flatMap(({ files }) => files);
  const since =
    difference &&
    selectRoutes(difference, {
      visits,
      ofJobs: tours.flatMap(({ ofJobs }) => ofJobs),
      used,
      isOutside: outsideOf([...used, ...difference.ofSystem]),
    });
  const plan = planExperiments(visits, options.trials, polls, since?.changed);
  return { plan, summary: summarizePlan(toured, experiments, options, plan, since) };
}

function summarizePlan(
  { tours, visits, knowledge: { heartbeats = [] }, leftOut, unsent, unwatched, problems }: Toured,
  experiments: Experiments,
  options: ComparisonOptions,
  { overBudget, batches }: Plan,
  since: ComparisonSummary['since'],
): ComparisonSummary {
  const changing = heartbeats.filter((name) => !heartbeats.some((table) => name.startsWith(`${table}.`)));
  const writing = [...new Set(visits.filter(writes).map(({ step }) => step.route))];
  const isRecorded = options.sources.includes('recorded');
  const reached = new Set(
    batches.flat().map(({ experiment }) => experiments.visits.get(experiment.start.step)?.step.route),
  );
  const hasFailed = tours.some(({ lacked }) => lacked.length > 0)
    ? writing.length === 0
    : !visits.some(({ outcome }) => succeeds(outcome));
  const isUseless =
    hasFailed &&
    problems.length + unsent.length === 0 &&
    options.requests.every(([name]) => name === RECORDED);
  const discarded = visits.filter(({ outcome }) => outcome.isDiscarded === true).length;
  const sent = new Set(visits.map(({ step }) => step.route));
  const routes = [...new Set(unsent.map(({ route }) => route))].filter((route) => !sent.has(route));
  return {
    writing,
    ...(isUseless && { isUseless }),
    neverSucceeded: neverSucceeded(visits),
    ...(isRecorded && { replay: summarizeReplay(visits, options) }),
    ...(since && { since }),
    ...(discarded > 0 && { discarded }),
    notSent: leftOut,
    ...(unsent.length > 0 && { outOfTime: { requests: unsent.length, routes } }),
    planned: batches.flat().length,
    overBudget: {
      count: overBudget.length,
      examples: [...new Set(overBudget.map(({ experiment }) => experiments.placeOf(experiment)))].slice(
        0,
        EXAMPLES,
      ),
      trials: [...batches.flat(), ...overBudget].reduce((sum, { work }) => sum + work, 0),
    },
    untried: [
      ...untriedOfTours(tours),
      ...(changing.length === 0
        ? []
        : [`${atMost(changing, EXAMPLES, 'names').join(', ')}, because that changes without any request`]),
      ...writing
        .filter((route) => !reached.has(route) && (since?.changed?.includes(route) ?? true))
        .map((route) => `${route} at all, because of the budget`),
    ],
    warnings: [
      ...adviceOfTours(tours),
      ...(unsent.length === 0 ? unmatchedIdempotent(options.idempotent, visits) : []),
      ...(unwatched !== undefined && tours.length > 0
        ? [
            finding(
              'slow jobs are not compared',
              `slow background jobs take no part, because the idle service could not be watched: ${unwatched}`,
            ),
          ]
        : []),
    ].map(({ text }) => text),
    problems,
    batches: {},
  };
}
