/** Errors of handlers that other code must recognize. An entity's record stores only the text of an error, so they have fixed prefixes. */

const REFUSED = 'the workflow refuses it: ';
const WAITS_FOR_ROOM = 'it waits for room: ';
const LACKS_CODE = 'the code lacks a version: ';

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

/** The error for admitted work that a full disk or heap holds back. No handler has run. */
export function waitsForRoom(reason: string): string {
  return WAITS_FOR_ROOM + reason;
}

export function isWaitingForRoom(error: string): boolean {
  return error.startsWith(WAITS_FOR_ROOM);
}

export function lacksCode(reason: string): string {
  return LACKS_CODE + reason;
}

export function isLackOfCode(error: string): boolean {
  return error.startsWith(LACKS_CODE);
}

/** How the stored error of an `async` function begins. */
export const ASYNC_ERRORS = {
  receive: 'receive returned a promise',
  authorize: 'it returned a promise',
} as const;
