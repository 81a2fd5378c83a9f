/** The outcome of an operation on holds that refers to no hold. */

import { ZERO_TIMESTAMP } from '../clock/hybrid-clock.js';
import type { HoldCode, HoldOutcome } from './hold-command.js';

export function nothing(code: HoldCode): HoldOutcome {
  return { family: 'hold', code, hold: '', expires: ZERO_TIMESTAMP, floor: ZERO_TIMESTAMP, live: 0 };
}
