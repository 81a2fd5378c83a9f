/**
 * Keys, owners and names come from strangers, and a terminal obeys control characters. So all text that a command prints passes one
 * filter. Bytes pass as they are: a value that was asked for, and what the command itself tells the terminal.
 */

import { pc } from './colours.js';

/** Control characters but the line feed and the tab, and the marks that reorder text. */
const CONTROLS = /(?![\n\t])[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu;
/** Those of `pc`. */
const COLOURS = /(\u001b\[(?:[0-4]|2[2-4]|3[1-69]|90)m)/;

/** With `\uXXXX` in place of control characters, so that JSON keeps its meaning. */
export function printable(text: string): string {
  return text.replace(CONTROLS, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** A key, an owner or a name on one line: as it is, or in quotes if it is empty or has a control character. */
export function nameText(name: string): string {
  return name !== '' && !/[\n\t]/.test(name) && printable(name) === name
    ? name
    : printable(JSON.stringify(name));
}

/** The same as `printable`, but colours stay where they are on. */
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

/** For a command whose line editor moves the cursor. It must filter what it prints itself. */
export function unguardOutput(): void {
  isGuarded = false;
}
