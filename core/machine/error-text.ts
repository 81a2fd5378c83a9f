/** The text of whatever a user's code has thrown. */

const NO_TEXT = 'it threw a value that has no text';
const EXACT_JSON = 64 << 10;

/** The error text for a thrown value; never empty. An object without its own `toString` is shown as JSON. */
export function textOf(thrown: unknown): string {
  try {
    const text = lacksText(thrown) ? jsonOfThrown(thrown) : String(thrown).replace(/^Error: /, '');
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

/** Only the beginning is exact, because nobody shows more, and the whole may not fit into the heap. @throws Error for a cycle. */
export function jsonOfThrown(thrown: unknown): string {
  let left = EXACT_JSON;
  return JSON.stringify(thrown, (_name, value: unknown) => {
    if (left < 0) return undefined;
    left -= typeof value === 'string' ? value.length + 1 : 1;
    return typeof value === 'bigint' ? String(value) : value;
  });
}

const LONGEST_ERROR = 1_000;

/** Cuts an error text to the length that an entity's record stores. */
export function storedReason(reason: string): string {
  return reason.slice(0, LONGEST_ERROR).toWellFormed();
}
