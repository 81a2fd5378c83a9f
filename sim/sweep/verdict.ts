/** The findings of a whole sweep, and its verdict. */

import { many } from '../story/rows.js';
import {
  finding,
  kindOf,
  sortFindings,
  untestedText,
  type Finding,
  type SortedFindings,
} from '../system/findings/finding.js';
import { verdictOfKinds, type FindingKind, type Verdict } from '../system/findings/kinds.js';
import { ENOUGH_SEEDS } from '../system/property.js';
import { gapsOfComparison } from './comparison-summary.js';
import { findingsOfCounts } from './evidence.js';
import { neverReached, seedsDone, type SweepReport } from './report.js';
import { gapsByOperator } from './unjudged.js';

/** Whether the seeds are so many that a goal which they have missed is out of reach. */
export function isThorough(report: SweepReport): boolean {
  return seedsDone(report) >= ENOUGH_SEEDS;
}

function findingsOf(report: SweepReport): readonly Finding[] {
  const seeds = seedsDone(report);
  const remedies = new Map(Object.entries(report.remedies ?? {}));
  const moreSeeds = (name: string): string =>
    `${name} had nothing to check in ${many(seeds, 'seed')}. Run more seeds, or let the clients or programs do what it looks at.`;
  return [
    ...(report.findings ?? []),
    ...gapsOfComparison(report.comparison).map((text) => finding('too little was compared', text)),
    // Without seeds, the counts say nothing.
    ...(seeds === 0 ? [] : findingsOfCounts(report, isThorough(report))),
    ...gapsByOperator(report),
    ...gapsByAccepted(report),
    ...neverChecked(report).map((name) =>
      finding('a check saw nothing', remedies.get(name) ?? moreSeeds(name), name),
    ),
    ...(isThorough(report) ? neverReached(report) : []).map((name) =>
      finding('a goal is never reached', `none of ${seeds} seeds reached: ${name}`, name),
    ),
  ];
}

export function sortedFindingsOf(report: SweepReport): SortedFindings {
  return sortFindings(findingsOf(report), report.accept);
}

/** The gaps in what the sweep has tested, each with its cause and remedy. */
export function untestedBy(report: SweepReport): readonly string[] {
  return sortedFindingsOf(report).untested.map(untestedText);
}

/** Whether the sweep is `valid` only because it is too short to say that a goal or the condition of a check is out of reach. */
export function needsMoreSeeds(report: SweepReport): boolean {
  const enough = { ...report, verdicts: { ...report.verdicts, valid: ENOUGH_SEEDS } };
  return !isThorough(report) && verdictOf(report) === 'valid' && verdictOf(enough) !== 'valid';
}

/** Reports a gap, which makes the verdict `unknown`, if accepted failures have ended every run early. */
function gapsByAccepted(report: SweepReport): readonly Finding[] {
  const ended = Object.values(report.endedBy ?? {}).reduce((sum, runs) => sum + runs, 0);
  return ended > 0 && ended >= seedsDone(report)
    ? [
        finding(
          'every run ends early',
          'every seed ended early at an accepted failure, so no run was checked to its end. Fix that failure, or run more seeds',
        ),
      ]
    : [];
}

/** The checks that had nothing to look at in any seed. */
export function neverChecked({ checked = {} }: SweepReport): readonly string[] {
  return Object.keys(checked).filter((name) => checked[name] === 0);
}

/** The verdict of a sweep, from the runs that are not valid and from its findings. A sweep without seeds has tested nothing. */
export function verdictOf(report: SweepReport): Verdict {
  const { verdicts, failures } = report;
  const ofRuns: readonly (readonly [FindingKind, boolean])[] = [
    ['broken', verdicts.invalid > 0 || failures.some(({ verdict }) => verdict === 'invalid')],
    ['untested', verdicts.unknown > 0 || failures.length > 0 || seedsDone(report) === 0],
  ];
  return verdictOfKinds([
    ...ofRuns.flatMap(([kind, isFound]) => (isFound ? kind : [])),
    ...sortedFindingsOf(report).untested.map(kindOf),
  ]);
}
