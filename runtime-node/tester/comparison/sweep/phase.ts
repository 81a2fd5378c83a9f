/** The comparison as the phase of a sweep that comes before its seeds. It gets at most half of the time. */

import { performance } from 'node:perf_hooks';
import type { SweepReport } from '../../../../sim/sweep/report.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import type { Phase } from '../../../service/sweep/hooks.js';
import type { SweepOptions } from '../../../service/sweep/options.js';
import type { Pool } from '../../../service/sweep/pool.js';
import { saveSweep } from '../../../service/sweep/report-file.js';
import type { Difference } from '../../../service/sweep/git.js';
import { runComparison } from './comparison.js';

export interface ComparingOptions extends SweepOptions {
  /** Limits the comparison to the routes that run this changed code. */
  readonly difference?: Difference | undefined;
}

export async function compareBeforeSeeds(
  system: AnySystem,
  start: SweepReport,
  options: ComparingOptions,
  createPool: () => Pool,
): Promise<Phase | undefined> {
  const { seconds = Infinity, jobs = 1, keepGoing = false, report: file } = options;
  const startedAt = performance.now();
  const compared = await runComparison(system, start, {
    jobs: options.worker === undefined ? 1 : jobs,
    keepGoing,
    quiet: options.quiet === true,
    seconds: seconds / 2,
    difference: options.difference,
    isResumable: file !== undefined,
    createPool,
    onFinding: (finding) => options.onFinding?.(finding, 0),
    onWarning: options.onWarning,
    onProgress(report) {
      const soFar = { ...report, count: options.seeds ?? 0 };
      options.signal?.throwIfAborted();
      options.onStanding?.(() => ({ report: soFar }));
      if (file !== undefined) saveSweep(file, soFar);
    },
  });
  if (compared === start) return undefined;
  const hasFailed = compared.failures.length > start.failures.length;
  return {
    report: { ...compared, realMs: compared.realMs + Math.round(performance.now() - startedAt) },
    endsSweep: (hasFailed && !keepGoing) || compared.comparison?.isUseless === true,
  };
}
