import type { Failure } from '../world/state.js';
import type { Costs } from './costs.js';
import type { Verdict } from './findings/kinds.js';
import type { Outcome } from './outcome.js';

/** The result of one simulated run. */
export interface Report extends Outcome {
  readonly verdict: Verdict;
  readonly seed: number;
  /** The number of inputs that machines have received. */
  readonly events: number;
  /** Client operations, and how many of them were answered. */
  readonly operations: number;
  readonly answered: number;
  readonly virtualMs: number;
  /** A hash of all events and of the final states of all nodes. */
  readonly hash: string;
  /** The property that broke; undefined unless the verdict is `invalid`. */
  readonly failure: Failure | undefined;
  /** Why the verdict is `unknown`, or why a run that did not finish or test everything is still no failure. Otherwise undefined. */
  readonly excuse: string | undefined;
  /** @internal Why no request of the clients got an answer, if that is so. */
  readonly vacuity?: string;
  /** @internal The name of the finding that has made the verdict `unknown`. */
  readonly untestedAs?: string;
  /** How often each fault was injected, and how often it had an effect. */
  readonly felt: Readonly<Record<string, number>>;
  /** How often each coverage point was reached. These are goals, kinds of step, and their combinations with faults. */
  readonly reached: Readonly<Record<string, number>>;
  /** For each check, by name: whether the run gave it anything to check. Absent if the system does not report this. */
  readonly checked?: Readonly<Record<string, boolean>>;
  /** Present for a system that `defineSystem` made. */
  readonly costs?: Costs;
}
