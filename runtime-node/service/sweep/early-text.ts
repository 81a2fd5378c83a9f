/** What a sweep prints of a failure while it goes on. */

import { reportText } from '../../../sim/story/report-text.js';
import type { FailureReport } from '../../../sim/story/report.js';
import { oneLine } from '../../../sim/story/rows.js';
import type { SweepFailure } from '../../../sim/sweep/report.js';
import { keyOf } from '../../../sim/system/accept.js';
import { rewriteLine } from '../../adapter/support/terminal.js';

const MAX_NAME_CHARS = 100;

/** One line for a failing seed, whose report follows when it is shrunk. */
export function printFound(
  failure: SweepFailure,
  again: string,
  stream: Pick<NodeJS.WriteStream, 'write' | 'isTTY'> = process.stderr,
): void {
  if (stream.isTTY) rewriteLine(stream, '');
  stream.write(
    `found: ${oneLine(keyOf(failure), MAX_NAME_CHARS)}. Its report follows. To repeat it: ${again}\n`,
  );
}

/** The whole report of a finding of the comparison, which needs no shrinking. */
export function printReport(report: FailureReport, isVerbose = false): void {
  printStory(reportText(report, 'broken', isVerbose));
}

/** Only for a terminal. A log needs just the final report. */
export function printEarlyReport(report: FailureReport, isVerbose = false): void {
  rewriteLine(process.stderr, '');
  process.stderr.write(
    `${reportText(report, 'broken', isVerbose)}\n\nThis is the smallest run so far. Shrinking goes on, and Ctrl-C keeps these files.\n\n`,
  );
}

export function printStory(text: string): void {
  if (process.stderr.isTTY) rewriteLine(process.stderr, '');
  process.stdout.write(`${text}\n\n`);
}
