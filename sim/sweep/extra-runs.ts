/**
 * The runs that a sweep adds to a seed that has passed: short bursts, and a chain of faults. They replace no seed, and only look for
 * failures. Each is an ordinary seed of its profile, so `--profile` and `--seed` repeat it.
 */

import type { Scenario } from '../scenario/scenario.js';
import { chooseProfile } from '../system/choose-profile.js';
import { formOf } from '../system/form-of.js';
import type { AnySystem } from '../system/system.js';
import type { ExtraRun, SeedResult } from './report.js';

/** A sweep that is limited to this many seeds is a quick look, and has no extra runs. */
export const QUICK_SEEDS = 20;

/** The bursts of seed 7 have the seeds from 70 on. They end when they have this share of the events of the seed and its chain. */
const BURSTS = { ofSeed: 10, share: 1 / 3 };

/** If an extra run does not pass, its result becomes that of the seed. */
export function withExtraRuns(
  system: AnySystem,
  own: SeedResult,
  run: (scenario: Scenario) => SeedResult,
): SeedResult {
  const { seed } = own.report;
  const profiles = formOf(system).sweeping.extraProfiles?.(seed) ?? [];
  if (profiles.length === 0 || !passes(own)) return own;
  const runs: Record<string, number> = {};
  let { events, accepted } = own.report;
  const failureOf = (extra: ExtraRun): SeedResult | undefined => {
    const result = run(scenarioOfExtra(system, extra));
    runs[extra.profile] = (runs[extra.profile] ?? 0) + 1;
    events += result.report.events;
    if (result.report.accepted !== undefined) accepted = { ...result.report.accepted, ...accepted };
    return passes(result) ? undefined : { ...result, report: { ...result.report, seed }, extra };
  };
  let failed = profiles.includes('chains') ? failureOf({ profile: 'chains', seed }) : undefined;
  const untilEvents = events * (1 + BURSTS.share);
  const bursts = profiles.includes('bursts') ? BURSTS.ofSeed : 0;
  for (let i = 0; i < bursts && failed === undefined && events < untilEvents; i += 1)
    failed = failureOf({ profile: 'bursts', seed: (seed % MAX_SEED) * BURSTS.ofSeed + i });
  const result = failed ?? { ...own, report: { ...own.report, ...(accepted && { accepted }) } };
  return { ...result, extraRuns: runs, extraEvents: events - result.report.events };
}

const MAX_SEED = Math.floor(Number.MAX_SAFE_INTEGER / BURSTS.ofSeed);

export function scenarioOfExtra(system: AnySystem, { profile, seed }: ExtraRun): Scenario {
  return chooseProfile(system, profile).storm(seed);
}

/** A run without any answer has tested little, but that is the verdict of the seed itself. */
function passes({ report, divergence }: SeedResult): boolean {
  return divergence === undefined && (report.verdict === 'valid' || report.vacuity !== undefined);
}
