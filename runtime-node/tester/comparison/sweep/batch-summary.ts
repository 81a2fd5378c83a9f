/** Reports the warnings of a confirmed batch, and sums up what the batch has tried. */

import type { Found } from '../../../../sim/sweep/comparison-findings.js';
import type { Planned } from '../../../../sim/tester/comparison/plan.js';
import { MAX_POINTS } from '../../../../sim/tester/comparison/points.js';
import type { BatchSummary } from '../../../../sim/sweep/comparison-summary.js';
import type { Confirmed, BatchContext } from './confirmation.js';

/** An experiment with a failure gives no warnings, because they mostly have the same cause. */
export async function reportWarnings(
  { experiments, reported, reporter }: BatchContext,
  batch: readonly Planned[],
  { results, failed }: Confirmed,
): Promise<readonly Found[]> {
  const findings: Found[] = [];
  for (const [at, result] of results.entries())
    for (const warning of failed.has(at) ? [] : result.warnings) {
      const found = reported.add(warning);
      const { experiment } = batch[at] as Planned;
      const again =
        found.sameAs === undefined
          ? await reporter.reportWarning(
              found.name,
              experiments.scenarioOfWarning(experiment, result, warning),
            )
          : undefined;
      findings.push({ ...found, ...(again !== undefined && { again }) });
    }
  return findings;
}

export function summarizeBatch(
  { experiments }: BatchContext,
  batch: readonly Planned[],
  { results, findings: failures, problems, hasFinding }: Confirmed,
  ofWarnings: readonly Found[],
): BatchSummary {
  const sum = { experiments: results.length, pairs: 0, overlaps: 0, faults: 0 };
  const untried = new Set<string>();
  for (const [at, result] of results.entries()) {
    const { experiment } = batch[at] as Planned;
    const place = experiments.placeOf(experiment);
    const isPair = experiment.calls.length > 1;
    if (result.untried !== undefined) untried.add(`${place}, because ${result.untried}`);
    if (result.isCut === true)
      untried.add(`${place} at its later statements, because an experiment tries at most ${MAX_POINTS}`);
    sum[isPair ? 'overlaps' : 'faults'] += result.trials;
    sum.pairs += Number(isPair && result.trials > 0);
  }
  const findings = [...failures, ...ofWarnings];
  const warned = findings
    .filter(({ level }) => level === 'warning')
    .map(({ routes, text }) => [routes, text] as const);
  const warnings = [...new Set(warned.map((each) => each.join(': ')))];
  const discarded = results.reduce((all, result) => all + (result.discarded ?? 0), 0);
  return {
    ...sum,
    ...(discarded > 0 && { discarded }),
    untried: [...untried],
    warnings,
    warned,
    findings,
    problems,
    ...(hasFinding && { hasFinding }),
  };
}
