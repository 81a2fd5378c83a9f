/** The report of a sweep in a file, from which the sweep can be resumed. */

import { existsSync, renameSync } from 'node:fs';
import { parseJsonFile } from '../../../core/data/json-file.js';
import { differenceInPlan, SWEEP_FORMAT, type SweepReport } from '../../../sim/sweep/report.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import { BadFile } from './bad-file.js';
import { writeOutput } from '../../adapter/support/output-file.js';
import { filledIn } from '../../adapter/support/hiding.js';

/**
 * The saved report of the same sweep, or `fresh` if there is no such file.
 *
 * @param mayGoOn whether the number of seeds is open.
 * @throws BadFile
 */
export function resumeSweep(file: string, fresh: SweepReport, mayGoOn: boolean = false): SweepReport {
  if (!existsSync(file)) return fresh;
  const read = readSweep(file);
  const saved = mayGoOn ? { ...read, count: Math.max(read.count, fresh.count) } : read;
  const field = differenceInPlan(saved, mayGoOn ? { ...fresh, count: saved.count } : fresh);
  if (field === undefined) return saved;
  throw new BadFile(
    `${file} is of another sweep: its ${field} is ${saved[field] ?? 'not set'}, that of this one ${fresh[field] ?? 'not set'}; ` +
      'give the same options again, or another file',
  );
}

/** @throws BadFile */
export function readSweep(file: string): SweepReport {
  try {
    const value = parseJsonFile(filledIn(readTextFile(file))) as Partial<SweepReport>;
    if (value.wavetank !== 'sweep') throw new Error('it does not say {"wavetank":"sweep", …}');
    if (value.format !== 1 && value.format !== SWEEP_FORMAT) {
      throw new Error(
        `its format is ${String(value.format)}; this version reads formats 1 and ${SWEEP_FORMAT}`,
      );
    }
    return value as SweepReport;
  } catch (error) {
    throw new BadFile(`${file} is no report of a sweep: ${reasonOf(error)}`, { cause: error });
  }
}

/** Writes a temporary file and renames it, so that a killed sweep leaves a complete report. */
export function saveSweep(file: string, report: SweepReport): void {
  writeOutput(`${file}.new`, sweepFileText(report));
  renameSync(`${file}.new`, file);
}

export function sweepFileText(report: SweepReport): string {
  return `${JSON.stringify(report)}\n`;
}
