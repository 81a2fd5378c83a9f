/**
 * Keys, owners and names are untrusted, and a terminal obeys control characters. So all text that a command prints passes one
 * filter. Bytes pass unchanged: they are a requested value, or the command's own control sequences.
 */

import { pc } from './colours.js';
import { hidden } from './hiding.js';

/** Control characters but the line feed and the tab, and the marks that reorder text. */
const CONTROLS = /(?![\n\t])[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;
/** The colour sequences that `pc` produces. */
const COLOURS = /(\u001b\[(?:[0-4]|2[2-4]|3[1-69]|90)m)/;

/** Hides private values, and replaces control characters by `\uXXXX`, so that JSON keeps its meaning. */
export function printable(text: string): string {
  return hidden(text).replace(CONTROLS, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Formats a key, an owner or a name for one line. It is quoted if it is empty or has a control character. */
export function nameText(name: string): string {
  return name !== '' && !/[\n\t]/.test(name) && printable(name) === name
    ? name
    : printable(JSON.stringify(name));
}

/** Like `printable`, but keeps colour sequences if colours are on. */
export function printableInColour(text: string): string {
  if (!pc.isColorSupported) return printable(text);
  return text
    .split(COLOURS)
    .map((part, place) => (place % 2 === 0 ? printable(part) : part))
    .join('');
}

/** Replaces the line on which the cursor is; an empty text clears it. */
export function rewriteLine(stream: Pick<NodeJS.WritableStream, 'write'>, text: string): void {
  stream.write(Buffer.from(`\r${printableInColour(text)}\u001b[K`));
}

let isGuarded = true;

export function guardOutput(): void {
  for (const stream of [process.stdout, process.stderr]) {
    const write = stream.write.bind(stream) as (chunk: unknown, ...rest: unknown[]) => boolean;
    stream.write = (chunk: unknown, ...rest: unknown[]): boolean =>
      write(isGuarded && typeof chunk === 'string' ? printableInColour(chunk) : chunk, ...rest);
  }
}

/** Turns the output filter off, for a command whose line editor moves the cursor. It must then filter its output itself. */
export function unguardOutput(): void {
  isGuarded = false;
}
