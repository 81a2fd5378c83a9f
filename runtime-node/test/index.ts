/** `wavetank/test`: runs many simulations as `wavetank sim` does, from Vitest, Jest and `node:test`. */

import { cloneIntoThisRealm } from '../adapter/support/realm.js';
import { raiseDefaultTimeout } from '../service/check/runner-timeout.js';

export { check } from '../tools/systems/check.js';
export type { CheckOptions } from '../service/check/options.js';
export { drive } from '../tools/systems/drive.js';
export type { DriveOptions, DriverOf } from '../service/check/drive.js';
export type {
  Asked,
  Driver,
  MessageChoice,
  NodeChoice,
  NodeName,
  SeenMessage,
} from '../../sim/hand/driver-types.js';
export { grade, type GradeOptions } from '../tools/exercises/grade.js';
export type { Grade, StageFailure, StageGrade } from '../tools/exercises/result.js';

raiseDefaultTimeout();
cloneIntoThisRealm();
