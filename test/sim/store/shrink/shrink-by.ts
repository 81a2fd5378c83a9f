/** Shrinks a scenario by a function that stands for its run. */

import type { Scenario } from '../../../../sim/scenario/scenario.js';
import { shrinkBy, type Fails, type ShrinkOptions, type Shrunk } from '../../../../sim/shrink/shrink.js';

/** Undefined if the scenario does not fail. */
export function shrink<S>(
  scenario: Scenario<S>,
  fails: Fails<S>,
  options: ShrinkOptions<S> = {},
): Shrunk<S> | undefined {
  const first = fails(scenario);
  return first && shrinkBy(scenario, first, fails, options);
}
