/**
 * Chooses which runs of a sweep check that steps are pure: the first seeds, a fixed share of the later seeds, and every run that
 * does not pass.
 *
 * The remaining runs do not freeze states or repeat steps, but make all other checks. After the seeds of a default sweep, they do
 * not copy and freeze plain messages and records either. The choice depends only on the seed, so the
 * number of jobs and shards does not change it.
 */

import type { Scenario } from '../scenario/scenario.js';
import { formOf } from '../system/form-of.js';
import { NO_COPIES } from '../system/guard.js';
import { addOutcomes } from '../system/outcome.js';
import { endingAtRepeats, mayRepeat } from '../system/repetition.js';
import type { RunSetup } from '../system/run-listener.js';
import { runListened } from '../system/run.js';
import type { System } from '../system/system.js';
import { withRecheck } from './determinism.js';
import type { SeedResult } from './report.js';

/**
 * The `first` seeds of a sweep are checked, and then one seed in `oneOf`. That is a prime, so that every profile of the rotation
 * gets its share.
 */
export const PURITY_SAMPLE = { first: 8, oneOf: 11 } as const;
const COPYING_SEEDS = 20;

export interface Sampling {
  /** The percentage of seeds that are run twice. */
  readonly recheckPercent: number;
  /** The first seed of the sweep. */
  readonly from: number;
  /** The first seed whose report needs all coverage and its costs. By default none does. */
  readonly countsFrom?: number | undefined;
}

export function runSampled<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  { recheckPercent, from, countsFrom = Infinity }: Sampling,
  setupOf: () => RunSetup<S, M, Q, A, D> = () => ({}),
): SeedResult {
  const { firstRecheckPercent, sweeping } = formOf(system);
  const percent =
    (scenario.seed === from ? firstRecheckPercent?.(recheckPercent) : undefined) ?? recheckPercent;
  const run = (chosen: Scenario<Settings>): SeedResult => {
    const setup = { ...setupOf(), skipsCounts: scenario.seed < countsFrom };
    const { inspector } = setup;
    const plain = runListened(system, chosen, setup);
    const report = { ...plain, ...(inspector && addOutcomes(plain, inspector.outcome(plain))) };
    return withRecheck(system, chosen, report, percent);
  };
  if (sweeping.withoutPurityChecks === undefined) return run(scenario);
  const { seed } = scenario;
  const isChosen = (seed >= from && seed < from + PURITY_SAMPLE.first) || seed % PURITY_SAMPLE.oneOf === 0;
  const unchecked = sweeping.withoutPurityChecks(scenario);
  const sharing = seed < from + COPYING_SEEDS ? unchecked : { ...unchecked, [NO_COPIES]: true };
  let quick = isChosen ? undefined : run(sharing);
  if (quick !== undefined && passes(quick)) return quick;
  const short = endingAtRepeats(system, scenario);
  let checked: SeedResult = { ...run(short), isPurityChecked: true };
  const { failure: early, virtualMs } = checked.report;
  const { atMs, limitMs, repeatsMs = Infinity } = short.calm;
  // An early end can also fail the judge, because the final reads have not agreed yet.
  const mayBeCut = early !== undefined && early.lasting === undefined && virtualMs >= atMs + repeatsMs;
  if ((mayRepeat(early) || mayBeCut) && virtualMs < atMs + limitMs) {
    const whole = quick ?? run(sharing);
    if (whole.report.failure?.property === early?.property) return { ...whole, isPurityChecked: true };
    checked = { ...run(scenario), isPurityChecked: true };
  }
  if (quick === undefined || !passes(checked)) return checked;
  // A machine may compare objects by their identity, and then behaves differently without copies. That is no divergence.
  if (sharing !== unchecked && run(sharing).report.hash === quick.report.hash) quick = run(unchecked);
  if (passes(quick)) return checked;
  const { failure, verdict } = quick.report;
  const first = failure === undefined ? `is ${verdict}` : `breaks "${failure.property}"`;
  return { ...checked, divergence: quick.divergence ?? `the first run ${first}, but the second is valid` };
}

function passes({ report, divergence }: SeedResult): boolean {
  return report.verdict === 'valid' && divergence === undefined;
}
