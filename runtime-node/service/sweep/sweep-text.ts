/** Formats a sweep's report as text and as JSON. */

import {
  COMPARISON,
  comparisonLines,
  describeDiscarded,
  describeReplay,
  describeSelection,
  remainderOfComparison,
} from '../../../sim/sweep/comparison-summary.js';
import { many } from '../../../sim/story/rows.js';
import { evidenceLines, warningsOf } from '../../../sim/sweep/evidence.js';
import { acceptedLines, groupNameOf, groupsOf } from '../../../sim/sweep/groups.js';
import { PURITY_SAMPLE } from '../../../sim/sweep/purity-sample.js';
import { IMPURE } from '../../../sim/system/guard.js';
import { warningLines } from '../../../sim/system/outcome.js';
import {
  isOfCalmRun,
  neverReached,
  seedsDone,
  wouldHaveShown,
  type SweepFailure,
  type SweepReport,
} from '../../../sim/sweep/report.js';
import { isThorough, sortedFindingsOf, untestedBy, verdictOf } from '../../../sim/sweep/verdict.js';
import { unjudgedLines } from '../../../sim/sweep/unjudged.js';

/** The command that runs a failure again. */
export type Again = (failure: SweepFailure) => string;

/** The `--json` output: the whole report, its verdict, and how to run each failure again. */
export function sweepJson(report: SweepReport, again: Again): object {
  const { valid, invalid, unknown } = report.verdicts;
  // These fields are left out, because `warnings` and `untested` already have their results.
  const { failures, reads: _, doubts: __, remedies: ___, uncalled: ____, findings: _____, ...rest } = report;
  const gaps = untestedBy(report);
  const warnings = warningsOf(report, isThorough(report));
  return {
    verdict: verdictOf(report),
    seeds: valid + invalid + unknown,
    ...rest,
    ...(warnings.length > 0 && { warnings }),
    ...(gaps.length > 0 && { untested: gaps }),
    neverReached: neverReached(report),
    failures: failures.map((failure) => ({ ...failure, reproduce: again(failure) })),
    groups: groupsOf(report).map(({ key, first, seeds }) => ({
      name: key,
      verdict: first.verdict,
      seeds,
      firstSeed: first.seed,
    })),
  };
}

/** @param told the failures that get a full report elsewhere. */
export function describeSweep(report: SweepReport, again: Again, told: readonly SweepFailure[] = []): string {
  const { verdicts, events, operations, virtualMs, realMs, rechecked, vacuous = 0 } = report;
  const seeds = verdicts.valid + verdicts.invalid + verdicts.unknown;
  const perSecond = Math.round((events * 1_000) / Math.max(1, realMs));
  const verdict = verdictOf(report);
  const missed = neverReached(report);
  const extraRuns = Object.entries(report.extraRuns ?? {}).map(
    ([profile, runs]) => `${runs} of \`${profile}\``,
  );
  return [
    verdictLine(report),
    `${events} events and ${operations} operations in ${Math.round(virtualMs / 1_000)} virtual seconds`,
    ...(extraRuns.length === 0 ? [] : [`the events include extra runs: ${extraRuns.join(' and ')}`]),
    `${(realMs / 1_000).toFixed(1)} s of real time, ${perSecond} events a second`,
    ...(rechecked === 0 ? [] : [`${many(rechecked, 'seed')} run twice, bit for bit the same`]),
    // Say how rare a bug the seeds may have missed. With three seeds or fewer, that rate would be 100 %.
    ...(verdict === 'valid' && seeds > 3
      ? [`${seeds} seeds can miss a bug that shows in less than ${rateOf(seeds)} of all runs`]
      : []),
    ...(vacuous === 0
      ? []
      : [`vacuous: in ${many(vacuous, 'valid seed')} the faults left no client an answer`]),
    ...(missed.length === 0 ? [] : [`never reached: ${missed.join('; ')}`]),
    ...closingLines(report),
    ...(verdict === 'invalid' ? [] : untestedBy(report).map((gap) => `untested: ${gap}`)),
    ...groupLines(report, again, told),
  ].join('\n');
}

/** The summary of the sweep's requests, faults and checks, followed by the warnings. */
export function closingLines(report: SweepReport): readonly string[] {
  return [
    ...comparisonLines(report.comparison),
    ...evidenceLines(report),
    ...checksOf(report),
    ...unjudgedLines(report),
    ...acceptedLines(report),
    ...warningLines(warningsOf(report, isThorough(report))),
  ];
}

/** Like `describeSweep` without the figures, for a sweep that has a failure to show. */
export function describeVerdict(report: SweepReport, again: Again, told: readonly SweepFailure[]): string {
  return [
    ...(report.notes ?? []),
    ...comparisonLines(report.comparison),
    ...acceptedLines(report),
    ...warningLines(report.warnings),
    verdictLine(report),
    ...groupLines(report, again, told),
  ].join('\n');
}

export function describeInterrupted(report: SweepReport, again: Again): string {
  return [
    ...comparisonLines(report.comparison, 'of Ctrl-C'),
    ...warningLines(report.warnings),
    `interrupted: ${many(groupsOf(report).length, 'failure')} so far, after ${many(seedsDone(report), 'seed')}`,
    ...groupLines(report, again, []),
  ].join('\n');
}

function verdictLine(report: SweepReport): string {
  const { valid, invalid, unknown } = report.verdicts;
  const early = report.failures.filter(isOfCalmRun);
  const compared = early.filter(({ profile }) => profile === COMPARISON).length;
  const calm = early.length > compared ? '; the first run, without faults, failed' : '';
  const routes = many(report.comparison?.writing.length ?? 0, 'route');
  const found = compared > 0 ? `the comparison found ${many(compared, 'failure')} among ${routes}; ` : '';
  const verdict = verdictOf(report);
  const remainder = verdict === 'invalid' ? undefined : remainderOfComparison(report.comparison);
  const counts = `${many(valid + invalid + unknown, 'seed')}, ${invalid} failed, ${unknown} unknown`;
  const replay = report.comparison?.replay;
  const isUnexplained = verdict === 'unknown' && unknown === 0 && early.length === 0;
  return [
    `${verdict}: ${found}${counts}${calm}`,
    isUnexplained && whyUnknown(report),
    replay && describeReplay(replay),
    report.comparison && describeSelection(report.comparison),
    report.comparison && describeDiscarded(report.comparison),
    remainder,
  ]
    .filter(Boolean)
    .join('; ');
}

/** Why a sweep is `unknown` although none of its seeds is. Later lines have the details. */
function whyUnknown(report: SweepReport): string | undefined {
  return sortedFindingsOf(report).untested[0]?.rule;
}

function checksOf({ checked = {}, judged = {} }: SweepReport): readonly string[] {
  const done = [...new Set([...Object.keys(checked), ...Object.keys(judged)])].flatMap((name) => {
    const [seeds, times] = [checked, judged].map((all) => (Object.hasOwn(all, name) ? all[name] : undefined));
    const counts = [times && many(times, 'time'), seeds && many(seeds, 'seed')].filter(Boolean);
    return seeds === 0 || counts.length === 0 ? [] : `${name} (${counts.join(' in ')})`;
  });
  const idle = Object.keys(checked).filter((name) => checked[name] === 0);
  return [
    ...(done.length === 0 ? [] : [`checked: ${done.join('; ')}`]),
    ...(checked[IMPURE] === undefined
      ? []
      : [
          `purity is checked in the first ${PURITY_SAMPLE.first} seeds, in 1 of ${PURITY_SAMPLE.oneOf} others, and in every failure`,
        ]),
    ...(idle.length === 0
      ? []
      : [`not checked, because no run gave it anything to look at: ${idle.join('; ')}`]),
  ];
}

function rateOf(cleanRuns: number): string {
  const perHundredThousand = wouldHaveShown(cleanRuns);
  return `${Math.min(100, perHundredThousand / 1_000)} %`;
}

const GROUPS_SHOWN = 20;
/** The number of characters shown of each failure's detail. */
const DETAIL_SHOWN = 160;

/**
 * Lists each distinct failure once, with its share of the seeds. A failure without a full report gets an example, and the command
 * that reproduces it.
 */
function groupLines(report: SweepReport, again: Again, told: readonly SweepFailure[]): readonly string[] {
  if (report.failures.every((failure) => told.includes(failure)) && told.length < 2) return [];
  const groups = groupsOf(report);
  const lines = groups.slice(0, GROUPS_SHOWN).flatMap(({ key, first, seeds }) => {
    const share = seeds === 0 ? 'before the seeds' : `in ${seeds} of ${many(seedsDone(report), 'seed')}`;
    const head = `  ${first.verdict === 'invalid' ? '' : 'unknown, '}${key}, ${share}`;
    if (told.some((failure) => groupNameOf(failure) === groupNameOf(first))) return head;
    const [detail = ''] = first.detail.split('\n', 1);
    const run = isOfCalmRun(first) ? `${first.profile ?? ''} run` : `seed ${first.seed}`;
    return [head, `    ${run}: ${detail.slice(0, DETAIL_SHOWN)}`, `    ${again(first)}`];
  });
  const more = groups.length - GROUPS_SHOWN;
  const title = groups.length === 1 ? '1 failure:' : `${groups.length} different failures:`;
  return [title, ...lines, ...(more > 0 ? [`  … and ${more} more`] : [])];
}

const BAR = 30;

/** A histogram of the injected faults and the reached coverage points, by the number of seeds. */
export function describeCoverage(report: SweepReport): string {
  const { verdicts, felt, reached } = report;
  const seeds = Math.max(1, verdicts.valid + verdicts.invalid + verdicts.unknown);
  const plain = Object.entries(reached).filter(([name]) => !name.includes(' · '));
  return [
    `What the storms did, and in how many of ${seeds} seeds:`,
    ...rows(Object.entries(felt), seeds),
    '',
    'What was reached:',
    ...rows(plain, seeds),
    '',
    'Under which faults:',
    ...combinations(reached),
  ].join('\n');
}

function rows(counts: readonly (readonly [string, number])[], seeds: number): readonly string[] {
  return counts
    .toSorted(([, a], [, b]) => b - a)
    .map(([name, count]) => {
      const bar = '#'.repeat(Math.max(1, Math.round((count / seeds) * BAR)));
      return `  ${String(count).padStart(7)}  ${bar.padEnd(BAR)}  ${name}`;
    });
}

/** A line for each coverage point: the faults under which it was reached, most often first. */
function combinations(reached: Readonly<Record<string, number>>): readonly string[] {
  const byCoveragePoint = new Map<string, [string, number][]>();
  for (const [name, count] of Object.entries(reached)) {
    const [coveragePoint = '', fault] = name.split(' · ');
    if (fault === undefined || coveragePoint.includes(' term, as ')) continue;
    byCoveragePoint.set(coveragePoint, [...(byCoveragePoint.get(coveragePoint) ?? []), [fault, count]]);
  }
  return [...byCoveragePoint].map(
    ([coveragePoint, faults]) =>
      `  ${coveragePoint}: ${faults
        .toSorted(([, a], [, b]) => b - a)
        .map(([fault, count]) => `${fault} ${count}`)
        .join(', ')}`,
  );
}
