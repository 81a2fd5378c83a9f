/**
 * The report of a sweep that the watchdog ends because a run hangs. A limit in real time proves no bug, so that run's verdict is
 * `unknown`.
 */

import { joinStretches, type SweepFailure, type SweepReport } from '../../../sim/sweep/report.js';
import type { StuckTurn } from './last-words.js';

export const TURNS_END = 'every turn ends';

/** The progress of a sweep. */
export interface Standing {
  readonly report: SweepReport;
  /** The profile of the sweep's initial run without faults. It is set only during that run. */
  readonly firstProfile?: string | undefined;
}

export function withStuckRun({ report, firstProfile }: Standing, { seed, detail }: StuckTurn): SweepReport {
  const failure: SweepFailure = { seed, verdict: 'unknown', property: TURNS_END, detail, atMs: 0 };
  if (firstProfile !== undefined)
    return { ...report, failures: [{ ...failure, profile: firstProfile }, ...report.failures] };
  return {
    ...report,
    done: joinStretches([...report.done, { from: seed, count: 1 }]),
    verdicts: { ...report.verdicts, unknown: report.verdicts.unknown + 1 },
    failures: [...report.failures, failure].toSorted((a, b) => a.seed - b.seed),
  };
}
