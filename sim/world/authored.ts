/**
 * Calls the functions that a system's author wrote besides its machine. If one throws or returns a promise, the run fails, and
 * the report names the function.
 */

import { ImpossibleState } from '../../core/machine/assert.js';
import { isPromise } from '../../core/machine/promise.js';
import { PropertyBroken } from './state.js';

export const AUTHORED = 'the system throws nothing';

export const RETURNS_A_PROMISE = 'returns a promise, but nothing waits for it. Remove `async` and `await`';

/** @param what the author's name for the function that `call` calls, such as `clients.ask`. */
export function callAuthored<Result>(what: string, call: () => Result, property = AUTHORED): Result {
  try {
    const result = call();
    if (!isPromise(result)) return result;
    throw new PropertyBroken(property, `${what} ${RETURNS_A_PROMISE}`);
  } catch (error) {
    if (error instanceof PropertyBroken || error instanceof ImpossibleState) throw error;
    throw new PropertyBroken(property, `${what} throws ${thrownInWords(error)}`);
  }
}

/** Describes a thrown value, with the first frame of its stack if it has one. */
export function thrownInWords(error: unknown): string {
  if (!(error instanceof Error)) return inWords(error);
  const place = (error.stack ?? '').split('\n').find((text) => /^\s*at /.test(text));
  return `${error.name}: ${error.message}${place === undefined ? '' : `\n  ${place.trim()}`}`;
}

const LONGEST = 200;

/** Formats any value for a message: as JSON where possible, and cut after `longest` characters. */
export function inWords(value: unknown, longest = LONGEST): string {
  let text: string | undefined;
  try {
    text = JSON.stringify(value, (_, part: unknown) => {
      if (part instanceof Map) return { Map: [...part] };
      if (part instanceof Set) return { Set: [...part] };
      return typeof part === 'bigint' || typeof part === 'function' ? String(part) : part;
    });
  } catch {
    // The value is cyclic, so it has no JSON form.
  }
  text ??= String(value);
  return text.length > longest ? `${text.slice(0, longest)} …` : text;
}
