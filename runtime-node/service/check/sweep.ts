/** Runs the seeds of a test. They run on the test's thread, because a system contains functions and cannot be sent to another thread. */

import { COMPARISON } from '../../../sim/sweep/comparison-summary.js';
import { many } from '../../../sim/story/rows.js';
import { linesOfRun } from '../../../sim/sweep/evidence.js';
import type { SeedResult, SweepReport } from '../../../sim/sweep/report.js';
import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import { printable } from '../../adapter/support/terminal.js';
import { printFound } from '../sweep/early-text.js';
import { createFindings } from '../sweep/findings.js';
import { TurnStopped, withLastWords } from '../sweep/last-words.js';
import type { Standing } from '../sweep/stuck-run.js';
import { closingLines } from '../sweep/sweep-text.js';
import { runSweep } from '../sweep/sweep.js';
import { againOf, errorOf, errorOfAll, type Test } from './failure.js';
import { extentOf } from './options.js';

/**
 * Rejects unless every seed is valid. Returns the report, which must still be judged as a whole; undefined if only one seed was
 * repeated.
 */
export async function sweepInTest(
  test: Test,
  onResult?: (result: SeedResult) => void,
): Promise<SweepReport | undefined> {
  const extent = extentOf(test.options);
  const keepGoing = test.options.keepGoing ?? test.system.keepGoing ?? false;
  const findings = createFindings(test.system, {
    ...test.options,
    profile: ALL_PROFILES,
    from: extent.from,
    keepGoing,
    leavesReports: true,
    onFound: (failure) => printFound(failure, againOf(failure).command),
  });
  let standing: (() => Standing) | undefined;
  const soFar = (): string =>
    standing === undefined ? '' : textOf(standing().report, resultsSoFar(standing().report));
  const sweep = (): Promise<SweepReport> =>
    runSweep(test.system, {
      onStanding: (now) => (standing = now),
      ...extent,
      signal: test.options.signal,
      keepGoing,
      ...(test.options.profile !== undefined && { profile: test.options.profile }),
      onResult(result) {
        test.options.signal?.throwIfAborted();
        onResult?.(result);
      },
      onFinding: findings.add,
    });
  const report = await withLastWords(() => ({ stderr: soFar() }), sweep).catch((error: unknown) => {
    if (error instanceof TurnStopped) process.stderr.write(soFar());
    throw error;
  });
  const worst = findings.worst();
  if ((keepGoing || worst?.failure.profile === COMPARISON) && worst?.failure.verdict === 'invalid')
    throw await errorOfAll(test, findings.due(), report);
  if (worst !== undefined) {
    const [{ finding } = { finding: worst }] = findings.due();
    throw await errorOf(test, { ...finding, report: { ...finding.report, warnings: report.warnings ?? [] } });
  }
  const lines = extent.isRepeat === true ? linesOfRun(report) : closingLines(report);
  if (lines.length > 0) process.stderr.write(textOf(report, lines));
  return extent.isRepeat === true ? undefined : report;
}

function textOf({ system }: SweepReport, lines: readonly string[]): string {
  return printable(lines.map((line) => `"${system}": ${line}\n`).join(''));
}

function resultsSoFar(report: SweepReport): readonly string[] {
  const { valid, unknown } = report.verdicts;
  return [`until then, ${many(valid, 'valid seed')} and ${unknown} unknown`, ...closingLines(report)];
}
