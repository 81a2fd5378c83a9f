/** The different failures of a sweep, and the ones that its system accepts. */

import { many } from '../story/rows.js';
import { keyOf, meantByEntry } from '../system/accept.js';
import { nameOf } from '../system/findings/finding.js';
import { seedsDone, type SweepFailure, type SweepReport } from './report.js';
import { sortedFindingsOf } from './verdict.js';

/** The failures with one verdict, property and place. */
export interface FailureGroup {
  readonly key: string;
  readonly first: SweepFailure;
  /** The number of failing seeds. The preliminary runs before the seeds do not count. */
  readonly seeds: number;
}

export function groupNameOf(failure: SweepFailure): string {
  return `${failure.verdict} ${keyOf(failure)}`;
}

/**
 * Groups the failures of a sweep. Groups with the verdict `invalid` come first; otherwise the order is that of each group's first
 * failure.
 */
export function groupsOf({ failures }: Pick<SweepReport, 'failures'>): readonly FailureGroup[] {
  const groups = new Map<string, FailureGroup>();
  for (const failure of failures) {
    const name = groupNameOf(failure);
    const { first = failure, seeds = 0 } = groups.get(name) ?? {};
    groups.set(name, { key: keyOf(failure), first, seeds: seeds + Number(failure.profile === undefined) });
  }
  const rank = ({ first }: FailureGroup): number => Number(first.verdict !== 'invalid');
  return [...groups.values()].sort((a, b) => rank(a) - rank(b));
}

/** How often each entry of `accept` occurred. */
export function acceptedLines(report: SweepReport): readonly string[] {
  const { accept = {}, accepted = {}, endedBy = {}, count, shard } = report;
  const isWhole = seedsDone(report) >= count && shard.of === 1 && report.comparison?.since === undefined;
  const known = [
    ...groupsOf(report).flatMap(({ key, first }) => [key, first.property]),
    ...Object.keys({ ...report.checked, ...report.judged }),
  ];
  const ofSweep = sortedFindingsOf(report);
  return Object.entries(accept).flatMap(([name, reason]) => {
    if (ofSweep.accepted.includes(name)) return `accepted: ${name} (${reason})`;
    const [runs, ended] = [accepted, endedBy].map((all) =>
      Object.hasOwn(all, name) ? all[name] : undefined,
    );
    if (runs !== undefined) {
      const cut = ended === undefined ? '' : `; it ended ${ended} of them early`;
      return `accepted ${runs === 0 ? 'before the seeds' : `in ${runs} of ${many(seedsDone(report), 'seed')}`}${cut}: ${name} (${reason})`;
    }
    const meant = meantByEntry(name, [...known, ...ofSweep.untested.map(nameOf)]);
    const advice =
      report.failures.length === 0 ? '' : '. If it means a failure below, copy the name of that one';
    const remedy =
      meant === undefined ? `If it is fixed, remove it from \`accept\`${advice}` : `Did you mean "${meant}"?`;
    return isWhole
      ? `accepted, but it did not occur in ${many(seedsDone(report), 'seed')}: ${name}. ${remedy}`
      : [];
  });
}
