/** What a caller asks of a sweep. */

import type { SeedResult, Shard } from '../../../sim/sweep/report.js';
import type { Finding, OnWarning } from './failure-files.js';
import type { Tried } from './reproduce.js';
import type { Standing } from './stuck-run.js';

/**
 * The options of a sweep, mostly the flags of `wavetank sim`. Those of `Tried` say how the system was loaded; workers load it in
 * the same way.
 */
export interface SweepOptions extends Partial<Tried> {
  readonly from: number;
  /** The sweep ends when it reaches `seeds` or `seconds`. It runs at least one seed, and finishes those that it has begun. */
  readonly seeds?: number | undefined;
  readonly seconds?: number | undefined;
  /**
   * `seeds` is only a default. The sweep then goes on until its budget is spent, and until it has reached its goals or has
   * shown that it cannot.
   */
  readonly mayGoOn?: boolean | undefined;
  readonly jobs?: number;
  /** A module that calls `serveSweep`. Without it, all seeds run in this thread. */
  readonly worker?: URL;
  readonly shard?: Shard;
  readonly report?: string;
  readonly resume?: boolean;
  readonly recheck?: number;
  readonly guided?: boolean;
  /** The caller shows the coverage. A guided sweep and one with a `report` count it anyway. */
  readonly coverage?: boolean | undefined;
  /** Default: the system's `keepGoing`. */
  readonly keepGoing?: boolean | undefined;
  /** Set if a single seed is repeated. The system's own phase before the seeds is then skipped. */
  readonly isRepeat?: true;
  /** Stops that phase. */
  readonly signal?: AbortSignal | undefined;
  /** Shows no progress. */
  readonly quiet?: boolean;
  /** Receives a function that returns the sweep's progress, replacing the previous one. That function reads no clock. */
  readonly onStanding?: (standing: () => Standing) => void;
  readonly onResult?: (result: SeedResult) => void;
  /** Gets each run that is not valid, with its index in the sweep. */
  readonly onFinding?: (finding: Finding, place: number) => void;
  readonly onWarning?: OnWarning;
}
