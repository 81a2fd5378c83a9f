/** The options of the calls about workflow runs, which all clients share. */

import { ANY, type Calls, type Known } from '../support/known-options.js';
import type { Limits, RunHandle } from './run-handle.js';
import type { RunFilter } from './run-views.js';

export const LIMITS: Known<Limits> = { signal: ANY };

export const RUN_FILTER: Known<RunFilter> = { status: ANY, olderThanMs: ANY, version: ANY, prefix: ANY };

/** @param call the options that each call of this client takes. */
export function runCalls(call: Known<Limits>): Calls<RunHandle<unknown, unknown, unknown>> {
  const message = { ...call, idempotencyKey: ANY } as const;
  return {
    start: [ANY, message],
    signal: [ANY, message],
    cancel: [ANY, { ...message, again: ANY }],
    accept: [ANY, message],
    terminate: [ANY, message],
    resume: [message],
    describe: [{ ...call, steps: ANY, before: ANY, open: ANY }],
    result: [LIMITS],
  };
}
