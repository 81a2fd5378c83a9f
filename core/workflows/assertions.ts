/**
 * Assertions of the code that runs workflows. They need their own error, because a user's code may call `assert` too.
 *
 * A failed one fails the message, and leaves the stored run as it was. It must not fail the run, because a parent would then undo
 * its work. It must not stop the node either, because each next leader would get the same message.
 */

import { ImpossibleState } from '../machine/assert.js';

export class ImpossibleRun extends ImpossibleState {}

export function assertOfRun(condition: boolean, explain: () => string): asserts condition {
  if (!condition)
    throw new ImpossibleRun(`${explain()}. This is a bug in Wavetank, not in the workflow: please report it`);
}

/** Call it before an error is taken for one of the user's code. */
export function rethrowAssertion(error: unknown): void {
  if (error instanceof ImpossibleRun) throw error;
}
