/** Ctrl-C in a sweep: prints the findings so far, and how to resume. An unfinished sweep has no verdict. */

import { writeSync } from 'node:fs';
import type { SweepReport } from '../../../sim/sweep/report.js';
import { saveSweep } from '../../service/sweep/report-file.js';
import { describeInterrupted, sweepJson, type Again } from '../../service/sweep/sweep-text.js';
import { quoted } from '../../adapter/support/quoted.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { printable } from '../../adapter/support/terminal.js';
import { endBy } from '../shared/first-process.js';
import type { SimFlags } from './sim-flags.js';
import { FAILURE_FOLDER } from '../../adapter/support/ignored-folder.js';

const REPORT_FILE = `${FAILURE_FOLDER}/interrupted.json`;

export function endInterrupted(report: SweepReport, again: Again, flags: SimFlags): never {
  const resume = saveForResume(report, flags);
  const verdict = report.failures.some((each) => each.verdict === 'invalid') ? 'invalid' : 'unknown';
  const text =
    flags.json === true
      ? JSON.stringify({ ...sweepJson(report, again), verdict, resume })
      : `\n${describeInterrupted(report, again)}\nresume     ${resume}`;
  // The event loop must not run again, because a run may have been stopped in its middle.
  printAtOnce(printable(`${text}\n`));
  return endBy('SIGINT');
}

/** The signal may have stopped a write of `process.stdout`. That stream would then hold all further text until the write ends. */
function printAtOnce(text: string): void {
  let bytes = Buffer.from(text);
  while (bytes.length > 0) {
    try {
      bytes = bytes.subarray(writeSync(process.stdout.fd, bytes));
    } catch (error) {
      const isPipeFull = (error as NodeJS.ErrnoException).code === 'EAGAIN';
      if (!isPipeFull) return;
    }
  }
}

/** Returns the command, or why there is none. */
function saveForResume(report: SweepReport, flags: SimFlags): string {
  if (flags.seeds === undefined) return 'only a sweep with --seeds can be resumed';
  try {
    saveSweep(flags.report ?? REPORT_FILE, report);
  } catch (error) {
    return `the report cannot be saved: ${reasonOf(error)}`;
  }
  const words = [
    ...process.argv.slice(2),
    ...(flags.report === undefined ? ['--report', REPORT_FILE] : []),
    ...(flags.resume === true ? [] : ['--resume']),
  ];
  return `npx wavetank ${words.map(quoted).join(' ')}`;
}
