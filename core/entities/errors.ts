/** Errors of handlers. An entity's record stores only the text of an error, so those that other code must recognize have fixed prefixes. */

const REFUSED = 'the workflow refuses it: ';

/**
 * The error for a message that does not fit the state of a workflow run, such as `resume` for a run that has not failed. It is no
 * bug in the workflow's code.
 */
export function refusedByRun(reason: string): string {
  return REFUSED + reason;
}

export function isRefusedByRun(error: string): boolean {
  return error.startsWith(REFUSED);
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
