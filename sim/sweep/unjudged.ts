/**
 * The lines in a sweep's report about properties that were not checked, because a simulated operator had interfered with the runs
 * of workflows.
 */

import { many } from '../story/rows.js';
import { finding, type Finding } from '../system/findings/finding.js';
import type { Outcome } from '../system/outcome.js';

interface Swept extends Outcome {
  readonly profile: string;
  readonly verdicts: Readonly<Record<string, number>>;
}

/**
 * By default one seed in four has a simulated operator. In a sweep of at most this many seeds, all of them may have one by
 * chance, which is not reported.
 */
const FEW_SEEDS = 4;

function seedsOf({ verdicts }: Swept): number {
  return Object.values(verdicts).reduce((sum, count) => sum + count, 0);
}

/** Lists the properties that the operator switched off in every seed. Each is a reason for the verdict `unknown`. */
export function gapsByOperator(report: Swept): readonly Finding[] {
  const { profile, unjudged = {}, judged = {} } = report;
  const seeds = seedsOf(report);
  if (profile !== 'operator' && seeds <= FEW_SEEDS) return [];
  const remedy = profile === 'operator' ? 'Run the sweep without `--profile operator`' : 'Run more seeds';
  return Object.keys(unjudged)
    .filter((name) => unjudged[name] === seeds && judged[name] === 0)
    .map((name) =>
      finding(
        'a check is switched off',
        `"${name}" was judged in no seed, because the actions of the operator switched it off in each. ${remedy}`,
        name,
      ),
    );
}

/**
 * The summary line on the properties that an operator switched off. An operator's action switches all of them off at once, so one
 * line is enough.
 */
export function unjudgedLines(report: Swept): readonly string[] {
  const { unjudged = {} } = report;
  const names = Object.keys(unjudged).map((name) => `"${name}"`);
  if (names.length === 0) return [];
  const seeds = seedsOf(report);
  const left = seeds - Math.max(...Object.values(unjudged));
  return [
    `because of the operator, ${names.join(', ')} ${names.length === 1 ? 'was' : 'were'} judged to the end in ${left} of ${many(seeds, 'seed')}`,
  ];
}
