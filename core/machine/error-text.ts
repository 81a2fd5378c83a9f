/** The text of whatever a user's code has thrown. */

const NO_TEXT = 'it threw a value that has no text';

/** The error text for a thrown value; never empty. An object without its own `toString` is shown as JSON. */
export function textOf(thrown: unknown): string {
  try {
    const text = lacksText(thrown)
      ? JSON.stringify(thrown, withBigIntegers)
      : String(thrown).replace(/^Error: /, '');
    if (text === '{}') return NO_TEXT;
    return text === '' ? 'it threw an empty text' : text;
  } catch {
    return NO_TEXT;
  }
}

function lacksText(thrown: unknown): boolean {
  if (typeof thrown !== 'object' || thrown === null) return false;
  return Object.getPrototypeOf(thrown) === null || String(thrown as unknown) === '[object Object]';
}

function withBigIntegers(_name: string, value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value;
}

const LONGEST_ERROR = 1_000;

/** Cuts an error text to the length that an entity's record stores. */
export function storedReason(reason: string): string {
  return reason.slice(0, LONGEST_ERROR).toWellFormed();
}
