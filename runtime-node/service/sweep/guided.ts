/** A guided sweep: a guide chooses each scenario from the results of earlier ones, instead of drawing all independently. */

import type { Scenario } from '../../../sim/scenario/scenario.js';
import { createGuide } from '../../../sim/sweep/guide.js';
import { seedsToRun, type SeedResult, type SweepReport } from '../../../sim/sweep/report.js';
import type { AnySystem } from '../../../sim/system/system.js';
import type { Pool } from './pool.js';

/** The number of scenarios that a guide chooses before it learns their results. It does not depend on the number of workers. */
const GENERATION = 16;
/** A guide learns from this many scenarios; then a new guide begins. */
export const GUIDED_BLOCK = 256;

/** @param place the seed, or in a guided sweep the number of the scenario. */
export type Hear = (result: SeedResult, scenario: () => Scenario, place: number) => void;

/**
 * Runs the seeds in blocks of `GUIDED_BLOCK`. Each block has its own guide, so a seed has the same scenario in any shard and
 * after a resume.
 */
export async function runGuided(
  pool: Pool,
  system: AnySystem,
  start: SweepReport,
  isWanted: () => boolean,
  hear: Hear,
): Promise<void> {
  const { from, count } = start;
  const seeds = seedsToRun(start);
  let seed = seeds.next().value;
  while (seed !== undefined && isWanted()) {
    const first = seed - ((seed - from) % GUIDED_BLOCK);
    const open = new Set<number>();
    for (; seed !== undefined && seed < first + GUIDED_BLOCK; seed = seeds.next().value) open.add(seed);
    const block = { from: first, count: Math.min(GUIDED_BLOCK, from + count - first) };
    await guideBlock(pool, system, block, isWanted, (result, scenario, number) => {
      if (open.has(result.report.seed)) hear(result, scenario, first - from + number);
    });
  }
}

/** Runs whole generations, and gives the guide their results in scenario order, so that the workers' timing has no effect. */
async function guideBlock(
  pool: Pool,
  system: AnySystem,
  { from, count }: { readonly from: number; readonly count: number },
  isWanted: () => boolean,
  hear: Hear,
): Promise<void> {
  const guide = createGuide(system, from);
  for (let first = 1; first <= count && isWanted(); first += GENERATION) {
    const size = Math.min(GENERATION, count - first + 1);
    const scenarios = Array.from({ length: size }, (_, i) => guide.next(first + i));
    const waiting = scenarios.map((scenario, place) => ({ scenario, place }));
    const results = new Map<number, SeedResult>();
    await pool.run(
      () => waiting.shift(),
      (result, place) => void results.set(place, result),
    );
    scenarios.forEach((scenario, place) => {
      const result = results.get(place);
      if (result === undefined) return;
      guide.learn(scenario, result.report);
      hear(result, () => scenario, first + place);
    });
  }
}
