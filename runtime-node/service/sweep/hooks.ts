/** The steps of a sweep that a system can do in its own way. It has them in `toolHooks`, so its copies keep them. */

import type { SweepFailure, SweepReport } from '../../../sim/sweep/report.js';
import { formOf } from '../../../sim/system/form-of.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { BadFile } from './bad-file.js';
import type { Finding } from './failure-files.js';
import type { SweepOptions } from './options.js';
import type { Pool } from './pool.js';
import type { TaskHooks } from './task.js';

export interface SweepHooks extends TaskHooks {
  /** Decides what a failure of the first run, which has no faults, means for the sweep. By default the seeds still run. */
  readonly judgeCalmFailure?: (
    system: AnySystem,
    finding: Finding,
    keepGoing: boolean,
  ) => Promise<CalmFailure>;
  /** Runs a phase between that run and the seeds. It adds its results and its real time to `start`. Undefined if it did not run. */
  readonly runPhase?: (
    system: AnySystem,
    start: SweepReport,
    options: SweepOptions,
    createPool: () => Pool,
  ) => Promise<Phase | undefined>;
  /** By default every failure is. */
  readonly isWorthShrinking?: (finding: Finding) => boolean;
}

export interface CalmFailure {
  readonly failure: SweepFailure;
  /** The system does not work even without faults, so running the seeds is pointless. */
  readonly endsSweep: boolean;
}

export interface Phase {
  readonly report: SweepReport;
  readonly endsSweep: boolean;
}

export function sweepHooksOf(system: AnySystem): SweepHooks {
  return formOf(system).toolHooks;
}

/** Marks a system that has a comparison. If it lacks the hook for that phase, another release has defined it. */
const HAS_COMPARISON = Symbol.for('wavetank.comparison');

/** @throws BadFile if the sweep would leave out a phase of the system, and so could be `valid` without its checks. */
export function requireHooks(system: AnySystem): void {
  if (HAS_COMPARISON in system && sweepHooksOf(system).runPhase === undefined)
    throw new BadFile(
      `"${system.name}" was defined with an earlier release of Wavetank, whose comparison this release cannot run. ` +
        'Use the same release for both, for instance with `npx wavetank` in the project',
    );
}
