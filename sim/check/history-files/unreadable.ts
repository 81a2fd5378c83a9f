/**
 * The error for a history file that cannot be read. It gives the position, what was found, what was expected, and the remedy.
 *
 * Every reader in this folder either returns or throws an `UnreadableHistory`, whatever the input.
 */

export interface Trouble {
  /** A noun phrase for the text found, such as `the word "foo"`. */
  readonly saw: string;
  /** A noun phrase for the text expected. */
  readonly expected: string;
  /** The remedy, as a whole sentence. */
  readonly advice: string;
}

/** The error for a text that cannot be read as a history. Lines and columns count from 1, and a column is a UTF-16 code unit. */
export class UnreadableHistory extends Error {
  readonly line: number;
  readonly column: number;
  readonly trouble: Trouble;

  constructor(line: number, column: number, trouble: Trouble) {
    super(
      `line ${line}, column ${column}: saw ${trouble.saw}, expected ${trouble.expected}. ${trouble.advice}`,
    );
    this.name = 'UnreadableHistory';
    this.line = line;
    this.column = column;
    this.trouble = trouble;
  }
}

/** @throws UnreadableHistory, always, for the place `at` of the text. */
export function refuseAt(text: string, at: number, trouble: Trouble): never {
  const { line, column } = placeOf(text, at);
  throw new UnreadableHistory(line, column, trouble);
}

/** This reads the text up to `at`, so call it only for a message, and never for each operation. */
export function placeOf(text: string, at: number): { readonly line: number; readonly column: number } {
  let line = 1;
  let lineStart = 0;
  for (;;) {
    const lineEnd = text.indexOf('\n', lineStart);
    if (lineEnd === -1 || lineEnd >= at) return { line, column: at - lineStart + 1 };
    line++;
    lineStart = lineEnd + 1;
  }
}

const shownCharacters = 40;

/** A piece of the text for an error message: quoted, and cut at the end of the line or after 40 characters. */
export function excerpt(text: string, start: number, end: number): string {
  if (start >= text.length) return 'the end of the file';
  const lineEnd = text.indexOf('\n', start);
  const stop = Math.min(end, lineEnd === -1 ? text.length : lineEnd);
  if (stop === start) return 'the end of the line';
  const piece = text.slice(start, Math.min(stop, start + shownCharacters));
  return JSON.stringify(piece) + (stop - start > shownCharacters ? ' …' : '');
}
