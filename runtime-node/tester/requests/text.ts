/** Reads a file of requests as text, and names the line of a mistake in it. */

import { readFileSync, statSync } from 'node:fs';
import { decodeText } from '../../adapter/support/decode-text.js';
import { reasonOf } from '../../adapter/support/reason.js';

/** A mistake in a user's file. */
export class BadFile extends TypeError {
  constructor(file: string, line: number | undefined, cause: string) {
    super(`${file}${line === undefined ? '' : `:${line}`}: ${printable(cause)}`);
  }
}

/** Escapes control characters, so that text from a user's file cannot send escape sequences to the terminal. */
export function printable(text: string): string {
  return text.replace(
    /\p{Cc}/gu,
    (character) => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
}

/** Formats a value for an error message, as JSON of at most 60 characters. */
export function shown(value: unknown): string {
  const text = value === undefined ? 'missing' : JSON.stringify(value);
  return text.length > 60 ? `${text.slice(0, 59)}…` : text;
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** @throws BadFile */
export function readText(file: string, maxBytes: number): string {
  try {
    const stats = statSync(file);
    if (!stats.isFile()) throw new Error('it is not a file');
    if (stats.size > maxBytes)
      throw new Error(`it is larger than ${maxBytes >> 20} MiB. Split it, or remove requests`);
    return decodeText(readFileSync(file));
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    throw new BadFile(file, undefined, isMissing ? 'there is no such file' : reasonOf(error));
  }
}

/** The first few distinct texts, for a message. */
export function listed(texts: Iterable<string>): string {
  const all = [...new Set(texts)];
  const first = all.slice(0, 5).map((text) => (text.length > 120 ? `${text.slice(0, 119)}…` : text));
  return first.join(', ') + (all.length > first.length ? ` and ${all.length - first.length} more` : '');
}
