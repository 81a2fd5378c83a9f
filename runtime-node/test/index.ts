/** `wavetank/test`: runs many simulations as `wavetank sim` does, from Vitest, Jest and `node:test`. */

import { cloneIntoThisRealm } from '../support/realm.js';
import { raiseDefaultTimeout } from '../simulator/check/runner-timeout.js';

export { check } from '../systems/check.js';
export type { CheckOptions } from '../simulator/check/options.js';
export { grade, type GradeOptions } from '../exercises/grade.js';
export type { Grade, StageFailure, StageGrade } from '../exercises/result.js';

raiseDefaultTimeout();
cloneIntoThisRealm();
