/**
 * The run without faults that comes before the seeds of a system with a `firstProfile`. It is not one of the seeds, and is the same in
 * every shard.
 */

import { failureOfSeed, type SweepPlan } from '../../../sim/sweep/report.js';
import { formOf } from '../../../sim/system/form-of.js';
import type { Outcome } from '../../../sim/system/outcome.js';
import { runSystem } from '../../../sim/system/run.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { inOwnTask } from '../../adapter/support/own-task.js';
import type { Finding } from './failure-files.js';
import { sweepHooksOf } from './hooks.js';

export interface CalmRun {
  readonly warnings: readonly string[];
  readonly findings?: NonNullable<Outcome['findings']>;
  readonly notes?: readonly string[];
  /** The accepted failures, each with the count 0, because this run is not a seed. */
  readonly accepted?: Readonly<Record<string, number>>;
  readonly finding?: Finding;
  /** The system does not work even without faults, so running the seeds is pointless. */
  readonly endsSweep?: boolean;
}

/** Runs the system once without faults. Returns undefined for a system that has no such run. */
export async function runCalm(
  system: AnySystem,
  { profile, from }: SweepPlan,
  keepGoing: boolean,
): Promise<CalmRun | undefined> {
  const calm = system.profiles?.find(
    ({ name }) => name === formOf(system).sweeping.firstProfile && name !== profile,
  );
  if (calm === undefined) return undefined;
  // Drawing a scenario of programs may itself need a run.
  const scenario = await inOwnTask(() => calm.storm(from));
  const report = await inOwnTask(() => runSystem(system, scenario));
  const { warnings = [], findings = [], notes = [] } = report;
  const accepted = Object.fromEntries(Object.keys(report.accepted ?? {}).map((name) => [name, 0]));
  const failure = failureOfSeed({ report, rechecked: false, divergence: undefined });
  if (failure?.verdict !== 'invalid') return { warnings, findings, accepted };
  const { judgeCalmFailure } = sweepHooksOf(system);
  const judged = await judgeCalmFailure?.(system, { failure, report, scenario }, keepGoing);
  const endsSweep = judged?.endsSweep ?? false;
  return {
    warnings,
    notes,
    endsSweep,
    finding: { failure: { ...(judged?.failure ?? failure), profile: calm.name }, report, scenario },
  };
}
