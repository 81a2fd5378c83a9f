/** Reads the JSON of the store's REST API, and formats its fields for a report. Any field may be missing or of another type. */

import { fromBase64 } from '../../../core/data/base64.js';
import { utf8Text } from '../../../core/data/utf8.js';
import { isRecord } from '../../../core/machine/value-checks.js';
import { atMost } from '../../story/rows.js';
import { quote } from '../../tester/processes/words.js';
import { toBytes, toText } from '../text.js';

export type Fields = Readonly<Record<string, unknown>>;

const MAX_CHARS = 80;
const MAX_ITEMS = 6;

/** @param body has one character for each byte. */
export function parseFields(body: string): Fields | undefined {
  try {
    return fieldsIn(JSON.parse(utf8Text(toBytes(body)) ?? ''));
  } catch {
    return undefined;
  }
}

export function fieldsIn(value: unknown): Fields | undefined {
  return isRecord(value) ? value : undefined;
}

export function numberIn(value: unknown): number {
  return typeof value === 'number' ? value : 0;
}

export function itemsIn(value: unknown): readonly Fields[] {
  return Array.isArray(value) ? value.map((item) => fieldsIn(item) ?? {}) : [];
}

/**
 * A field as JSON. The search for private values knows that form, and finds a value whose end is cut off. So a text is changed in
 * no other way.
 */
export function showField(value: unknown, maxChars: number = MAX_CHARS): string {
  if (typeof value !== 'string') return typeof value === 'object' && value !== null ? '…' : String(value);
  const start = Array.from(value.slice(0, 2 * maxChars))
    .slice(0, maxChars)
    .join('');
  return JSON.stringify(start === value ? value : `${start}…`);
}

/** A field in base64, as its text if it has one. */
export function showBytes(value: unknown, maxChars?: number): string {
  const bytes = typeof value === 'string' ? fromBase64(value) : undefined;
  if (bytes === undefined) return showField(value ?? null);
  const text = utf8Text(bytes);
  return text === undefined ? `bytes ${quote(toText(bytes) ?? '')}` : showField(text, maxChars);
}

/** Undefined for the zero timestamp, which stands for none. */
export function showTimestamp(value: unknown): string | undefined {
  const { l: wall, c: counter, n: node } = fieldsIn(value) ?? {};
  return typeof wall === 'number' && wall > 0 ? [wall, counter, node].map(numberIn).join('.') : undefined;
}

export function showList(items: readonly string[]): string {
  return `[${atMost(items, MAX_ITEMS, 'items').join(', ')}]`;
}

/** The name that a table of codes has for this code. */
export function nameOfCode(codes: Readonly<Record<string, number>>, code: unknown): string | undefined {
  return Object.keys(codes).find((name) => codes[name] === code);
}
