/**
 * What the handler of a workflow may do beyond release 0.3.0. The nodes of a cluster must handle a message alike, so a rule applies only
 * when the upgrade to its release is finalized. What a run must keep for its replay is in the run (`Run.rules`), and never changes.
 */

import type { EntityInput } from './input.js';

export interface RunRules {
  // Release 0.4.0, with the feature `recordedInputs`.
  /** Steps record their inputs. So changed code is noticed and can be accepted, and the inputs limit how many steps begin at once. */
  readonly recordsInputs: boolean;
  /** A run knows what has started it, and its idempotency keys come from that. */
  readonly recordsOrigins: boolean;
  /** A run knows its children, and tells a child why it stops waiting for it. */
  readonly tracksChildren: boolean;
  /** An error of a branch passes through the `finally` blocks of its owners. */
  readonly unwindsBranches: boolean;
  /** A run can be cancelled once more during its clean-up. */
  readonly cancelsAgain: boolean;

  // Release 0.5.0, with the feature `keysFromInputs`.
  /** Idempotency keys come from the inputs of steps, and not from their places. */
  readonly derivesKeys: boolean;
  /** A workflow may read the input of a step only when the step begins. */
  readonly readsInputsLate: boolean;
  /** The stack frames in an input do not count as a change of it. */
  readonly ignoresStackFrames: boolean;
  /** A child outlives a parent that has failed, or that has not started it. */
  readonly sparesChildren: boolean;
  readonly abortsLosersOfRaces: boolean;
  /** Runs that wait for one another are noticed. */
  readonly findsCycles: boolean;

  // Release 0.6.0, with the feature `namedKeys`.
  /** An effect may name its own idempotency key. */
  readonly hasNamedKeys: boolean;
  /** A resumed run asks its failed children again. */
  readonly asksFailedChildren: boolean;
  /** A run notices a child that holds up its clean-up. */
  readonly watchesCleanUps: boolean;
}

function rulesOfRelease(minor: 3 | 4 | 5 | 6): RunRules {
  return {
    recordsInputs: minor >= 4,
    recordsOrigins: minor >= 4,
    tracksChildren: minor >= 4,
    unwindsBranches: minor >= 4,
    cancelsAgain: minor >= 4,
    derivesKeys: minor >= 5,
    readsInputsLate: minor >= 5,
    ignoresStackFrames: minor >= 5,
    sparesChildren: minor >= 5,
    abortsLosersOfRaces: minor >= 5,
    findsCycles: minor >= 5,
    hasNamedKeys: minor >= 6,
    asksFailedChildren: minor >= 6,
    watchesCleanUps: minor >= 6,
  };
}

export const NO_RUN_RULES: RunRules = rulesOfRelease(3);
const OF_0_4 = rulesOfRelease(4);
const OF_0_5 = rulesOfRelease(5);
const OF_0_6 = rulesOfRelease(6);

export function runRulesOf(input: EntityInput): RunRules {
  if (input.hasRows !== true || input.isBeforeRunRules === true) return NO_RUN_RULES;
  if (input.isBeforeThirdRules === true) return OF_0_4;
  return input.isBeforeFourthRules === true ? OF_0_5 : OF_0_6;
}
