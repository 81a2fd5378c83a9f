/** The limits of a replicated state machine. A size is the length of the tagged JSON. Those that decide a command's answer must never change. */

import { sizeAndLimit } from '../data/budget.js';
import { writeWithin } from '../data/tagged-json.js';

export const MAX_STATE_BYTES: number = 256 << 20;
/** For one entry of a `Map` at the top of the state, and for all other fields together. */
export const MAX_VALUE_BYTES: number = 4 << 20;
export const MAX_REQUEST_BYTES: number = 2 << 20;
export const MAX_REPLY_BYTES: number = 256 << 10;
export const MAX_READ_BYTES: number = 16 << 20;
/** For the timers and calls of one command. Its entry of the log must fit into a frame. */
export const MAX_ASK_BYTES: number = 16 << 20;
export const MAX_WATCH_WAIT_MS: number = 60_000;
export const MAX_BATCH: number = 64;
export const MAX_KEY_LENGTH: number = 256;
export const MAX_NODE: number = 999;

/** A value is no data, or too large. */
export class NotStorable extends Error {
  override readonly name = 'NotStorable';
  readonly isTooLarge: boolean;

  constructor(message: string, isTooLarge: boolean = false) {
    super(message);
    this.isTooLarge = isTooLarge;
  }
}

/** The code of the refusal of a request that cannot be encoded. */
export function codeOfUnsendable(error: unknown): 'limitReached' | 'invalidInput' {
  return error instanceof NotStorable && error.isTooLarge ? 'limitReached' : 'invalidInput';
}

/** @throws NotStorable */
export function encodeWithin(value: unknown, name: string, maxBytes: number, remedy: string): string {
  let text: string | undefined;
  try {
    text = writeWithin(value, name, maxBytes);
  } catch (error) {
    throw new NotStorable((error as Error).message);
  }
  if (text !== undefined && text.length <= maxBytes) return text;
  throw new NotStorable(`${name} has ${sizeAndLimit(text?.length, maxBytes)}: ${remedy}`, true);
}
