/** Errors of handlers. An entity's record stores only the text of an error, so those that other code must recognize have fixed prefixes. */

import { HUNG } from '../machine/supervision.js';

/** A handler is stopped this long after `entityTimeLimitMs`. A stop costs a restart, so a slow first call must not cause one. */
export const ENTITY_GRACE_MS = 2_000;

const REFUSED = 'the workflow refuses it: ';

/**
 * The error for a message that does not fit the state of a workflow run, such as `resume` for a run that has not failed. It is no
 * bug in the workflow's code.
 */
export function refusedByRun(reason: string): string {
  return REFUSED + reason;
}

/** The error for a handler that was interrupted. @param limit absent if the simulator has interrupted it. */
export function didNotReturn(limit?: { readonly ms: number; readonly stateBytes: number }): string {
  return limit === undefined
    ? 'the handler did not return (entityTimeLimitMs)'
    : `the handler did not return within ${limit.ms} ms (entityTimeLimitMs): look for an endless loop, or raise the limit if its state of ${limit.stateBytes} bytes or a busy computer needs more`;
}

/** The error for a handler that a real node has stopped, after the time limit and `ENTITY_GRACE_MS`. */
export function wasStopped(limitMs: number, stateBytes: number): string {
  return `${didNotReturn({ ms: limitMs + ENTITY_GRACE_MS, stateBytes })}. ${HUNG}`;
}

const ENDLESS = /^the handler did not return (within \S+ ms )?\(entityTimeLimitMs\)/;

/** The reader of these texts. They are part of the released formats of records and answers, so they must not change. */
export function readStoredError(error: string): 'refused by run' | 'endless' | 'async' | 'other' {
  if (error.startsWith(REFUSED)) return 'refused by run';
  if (ENDLESS.test(error)) return 'endless';
  return Object.values(ASYNC_ERRORS).some((words) => error.includes(words)) ? 'async' : 'other';
}

/** The error for admitted work that is held back for want of disk space or memory. */
export function waitsForRoom(reason: string): string {
  return `it waits for room: ${reason}`;
}

export function lacksCode(reason: string): string {
  return `the code lacks a version: ${reason}`;
}

/** How the stored error of an `async` function begins. */
export const ASYNC_ERRORS = {
  receive: 'receive returned a promise',
  authorize: 'it returned a promise',
} as const;
