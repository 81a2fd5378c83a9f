/** The end of a sweep over many seeds: shrinks and saves its failures, and writes the report. */

import { failureText } from '../../../sim/story/report-text.js';
import type { SweepReport } from '../../../sim/sweep/report.js';
import { formOf } from '../../../sim/system/form-of.js';
import type { AnySystem } from '../../../sim/system/system.js';
import type { Findings } from './findings.js';
import { describeReport } from './report-text.js';
import { describeCoverage, describeSweep, describeVerdict } from './sweep-text.js';

/** @param profileOf the profile of a seed, where it has one. */
export function concludeSweep(
  system: AnySystem,
  flags: { readonly coverage?: boolean; readonly verbose?: boolean },
  report: SweepReport,
  findings: Findings,
  profileOf: (seed: number) => string | undefined,
): string {
  findings.keep();
  const worst = findings.worst();
  const all = findings.told();
  const stories = all
    .filter(({ isPrinted }) => isPrinted !== true)
    .map((each) => failureText(each.report, flags.verbose) + (all.length > 1 ? '\n' : ''));
  const failures = all.map(({ failure }) => failure);
  if (all.length > 0 && flags.verbose !== true && flags.coverage !== true)
    return [...stories, describeVerdict(report, findings.again, failures)].join('\n');
  const told =
    worst === undefined
      ? []
      : [
          describeReport(
            worst.report,
            worst.failure,
            undefined,
            worst.failure.profile ?? profileOf(worst.failure.seed),
          ),
          `reproduce  ${findings.again(worst.failure)}`,
          '',
        ];
  const coverage = flags.coverage === true ? [describeCoverage(report), ''] : [];
  const summary = describeSweep(
    report,
    findings.again,
    failures.length === 0 && worst !== undefined ? [worst.failure] : failures,
  );
  return [
    ...stories,
    ...told,
    ...coverage,
    summary,
    ...(formOf(system).sweeping.remarks?.(report.reached) ?? []),
  ].join('\n');
}
