/** Prepares a user's system for its runs, in the same way for a command, its workers and a test. */

import { narrowSystem } from '../../../sim/system/choose-profile.js';
import { checksAddedTo, withMistakes } from '../../../sim/system/definition-mistakes.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { withStepLimit } from './step-limit.js';
import { withModuleVariables } from './variables/reachable.js';

/** @throws Error that lists the profiles or variants if the given name is unknown. */
export function testedSystem(system: AnySystem, choice: Parameters<typeof narrowSystem>[1]): AnySystem {
  const whole = withMistakes(system, { uncalled: checksAddedTo(system) });
  return narrowSystem(withStepLimit(withModuleVariables(whole)), choice);
}
