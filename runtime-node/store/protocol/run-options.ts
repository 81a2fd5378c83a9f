/** The options of the calls about workflow runs, which all clients share. */

import { ANY, type Known } from '../../../core/machine/known-options.js';
import { type Calls } from '../../adapter/support/checking-calls.js';
import {
  FILLED_TEXT,
  FLAG,
  NUMBER,
  oneOf,
  optional,
  SIGNAL,
  TEXT,
} from '../../../core/machine/value-checks.js';
import type { Limits, RunHandle } from './run-handle.js';
import { RUN_STATUSES, type RunFilter } from './run-views.js';

export const LIMITS: Known<Limits> = { signal: SIGNAL };

export const RUN_FILTER: Known<RunFilter> = {
  status: oneOf(RUN_STATUSES),
  olderThanMs: NUMBER,
  version: NUMBER,
  prefix: TEXT,
};

/** @param call the options that each call of this client takes. */
export function runCalls(call: Known<Limits>): Calls<RunHandle<unknown, unknown, unknown>> {
  const message = { ...call, idempotencyKey: FILLED_TEXT } as const;
  return {
    start: [ANY, message],
    signal: [ANY, message],
    cancel: [optional(TEXT), { ...message, again: FLAG }],
    accept: [TEXT, message],
    terminate: [optional(TEXT), message],
    resume: [message],
    describe: [{ ...call, steps: NUMBER, before: NUMBER, open: FLAG }],
    result: [LIMITS],
  };
}
