/** The options of every call. */

import type { Known } from '../../../core/machine/known-options.js';
import type { Refuse } from '../../adapter/support/checking-calls.js';
import { NUMBER, SIGNAL } from '../../../core/machine/value-checks.js';
import { WavetankError } from './error.js';

/** The options that every method of a client takes. */
export interface CallOptions {
  /** How long to try, retries included. */
  readonly timeoutMs?: number;
  /** Ends the operation early, with the code `cancelled`. */
  readonly signal?: AbortSignal;
}

export const CALL: Known<CallOptions> = { timeoutMs: NUMBER, signal: SIGNAL };

export const invalidOption: Refuse = (operation, reason) =>
  new WavetankError({ operation, code: 'invalidInput', reason });
