/** `check`: runs many seeds, or a saved scenario, as a test. It passes exactly when `wavetank sim` would exit with 0. */

import { fileURLToPath } from 'node:url';
import { runOnceOrTwice } from '../../../sim/sweep/determinism.js';
import { failureOfSeed, neverReached, seedsDone, type SweepReport } from '../../../sim/sweep/report.js';
import { untestedBy, verdictOf } from '../../../sim/sweep/verdict.js';
import { withWholeLimit } from '../../../sim/system/repetition.js';
import { inOwnTask } from '../../adapter/support/own-task.js';
import { printable } from '../../adapter/support/terminal.js';
import { loadScenario } from '../sweep/scenario-file.js';
import { RECHECK_PERCENT } from '../sweep/task.js';
import { errorOf, type Test } from './failure.js';
import { sweepInTest } from './sweep.js';

export async function runTest(test: Test): Promise<void> {
  const { scenario } = test.options;
  if (scenario !== undefined) return checkScenario(test, String(scenario));
  const report = await sweepInTest(test);
  if (report === undefined) return;
  demandValid(report);
  const missed = missedGoals(report);
  if (missed !== undefined) process.stderr.write(printable(`"${report.system}": ${missed}\n`));
}

/** @throws Error that says what the sweep has left untested. */
export function demandValid(report: SweepReport): void {
  if (verdictOf(report) !== 'valid')
    throw new Error(printable(`"${report.system}" has no verdict: ${untestedBy(report).join('\n')}`));
}

export function missedGoals(report: SweepReport): string | undefined {
  const missed = neverReached(report);
  return missed.length === 0 ? undefined : `none of ${seedsDone(report)} seeds reached: ${missed.join(', ')}`;
}

export async function checkScenario(test: Test, place: string): Promise<void> {
  const { system, options } = test;
  const file = place.startsWith('file:') ? fileURLToPath(place) : place;
  const scenario = withWholeLimit(
    loadScenario(file, system, options.variant, () => 'give that system to check'),
  );
  const result = await inOwnTask(() => runOnceOrTwice(system, scenario, RECHECK_PERCENT));
  const failure = failureOfSeed(result);
  if (failure !== undefined) throw await errorOf(test, { failure, report: result.report, scenario }, file);
  const { excuse } = result.report;
  if (excuse !== undefined) process.stderr.write(printable(`note: ${file}: ${excuse}\n`));
}
