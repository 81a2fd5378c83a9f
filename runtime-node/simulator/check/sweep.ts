/** Runs the seeds of a test. They run on the test's thread, because a system contains functions and cannot be sent to another thread. */

import { COMPARISON } from '../../../sim/sweep/comparison-summary.js';
import { many } from '../../../sim/story/rows.js';
import { linesOfRun } from '../../../sim/sweep/evidence.js';
import {
  neverChecked,
  neverReached,
  remediesOf,
  seedsDone,
  untestedBy,
  type SeedResult,
  type SweepReport,
} from '../../../sim/sweep/report.js';
import { printable } from '../../support/terminal.js';
import type { Finding } from '../sweep/failure-files.js';
import { FirstFindings } from '../sweep/first-findings.js';
import { TurnStopped, withLastWords } from '../sweep/last-words.js';
import type { Standing } from '../sweep/stuck-run.js';
import { closingLines } from '../sweep/sweep-text.js';
import { runSweep } from '../sweep/sweep.js';
import { errorOf, errorOfAll, type Test } from './failure.js';
import { extentOf } from './options.js';

interface Extras {
  readonly onResult?: (result: SeedResult) => void;
  /** Accepts a seed that has no verdict. */
  readonly passes?: (finding: Finding) => boolean;
}

/**
 * Rejects unless every seed is valid. Returns the report, which must still be judged as a whole; undefined if only one seed was
 * repeated.
 */
export async function sweepInTest(
  test: Test,
  { onResult, passes }: Extras = {},
): Promise<SweepReport | undefined> {
  const extent = extentOf(test.options);
  const firsts = new FirstFindings();
  const keepGoing = test.options.keepGoing ?? test.system.keepGoing ?? false;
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
      onFinding(finding, place) {
        if (finding.failure.verdict === 'invalid' || passes?.(finding) !== true)
          firsts.add({ finding, place });
      },
    });
  const report = await withLastWords(() => ({ stderr: soFar() }), sweep).catch((error: unknown) => {
    if (error instanceof TurnStopped) process.stderr.write(soFar());
    throw error;
  });
  const worst = firsts.worst()?.finding;
  if ((keepGoing || worst?.failure.profile === COMPARISON) && worst?.failure.verdict === 'invalid')
    throw await errorOfAll(
      test,
      firsts.broken().map(({ finding }) => finding),
      report,
    );
  if (worst !== undefined)
    throw await errorOf(test, { ...worst, report: { ...worst.report, warnings: report.warnings ?? [] } });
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

/** What the runs have not tested although all passed, such as properties that had nothing to check, and goals that no seed reached. */
export function gapsOf(report: SweepReport): readonly string[] {
  const seeds = seedsDone(report);
  const missed = neverReached(report);
  return [
    ...untestedBy(report),
    ...remediesOf(report),
    ...neverChecked(report)
      .filter((name) => !Object.hasOwn(report.remedies ?? {}, name))
      .map(
        (name) =>
          `${name} had nothing to check in ${seeds} seeds. Run more seeds, or let the clients or programs do what it looks at.`,
      ),
    ...(missed.length === 0 ? [] : [`none of ${seeds} seeds reached: ${missed.join(', ')}`]),
  ];
}
