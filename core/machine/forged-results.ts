/** A handler gets the result of a call like any other message. So no client may send one. */

/**
 * Whether a message has the field in which Wavetank gives the result of a call. A client may send it only through a schema, in which
 * the author says that clients do.
 */
export function hasResult(message: unknown): boolean {
  return typeof message === 'object' && message !== null && 'result' in message;
}

export const FORGED_RESULT: string =
  'a client cannot send the field "result", which has the result of a call. ' +
  'If the field is your own, rename it, or give the definition a `schema` that admits it';
