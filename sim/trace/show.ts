/**
 * Values of a state as short text, and paths into it.
 *
 * Persistent collections read as what they hold. A path is written as in code: `groups[1].raft.log.lastIndex`, with
 * a text key in quotes: `partition.keys["a"].revision`.
 */

import { isDate, textOfDate } from '../../core/data/date.js';
import { utf8Text } from '../../core/data/utf8.js';
import type { Contents } from './subject.js';

export type Unfold = (value: unknown) => Contents | undefined;

/** The maximum number of entries that are shown of a list or table. For the rest only their number is shown. */
const SHOWN_ITEMS = 4;

/** The notation of reports: `Vote {term: 2}` for `{term: 2, type: "Vote"}`. Traces and a failure's detail store the long one. */
export interface Brief {
  /** The only actor of the machine. A field `to` with this name is left out. */
  readonly actor?: string | undefined;
  /** Whether a request or an answer is described without its token. */
  readonly isBare?: boolean;
}

/** Formats a value as text, cut to about the given number of characters. */
export function show(value: unknown, unfold: Unfold, maxChars = 120): string {
  return cut(showWhole(value, unfold, 4, undefined), maxChars);
}

export function showBrief(value: unknown, unfold: Unfold, maxChars: number, brief: Brief = {}): string {
  return cut(showWhole(value, unfold, 4, brief), maxChars);
}

function cut(text: string, maxChars: number): string {
  return text.length <= maxChars ? text : `${text.slice(0, maxChars - 1)}…`;
}

function showWhole(value: unknown, unfold: Unfold, depth: number, brief: Brief | undefined): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (value === undefined) return 'none';
  if (typeof value !== 'object' || value === null) return String(value as number | bigint | boolean | null);
  if (value instanceof Uint8Array) return showBytes(value);
  if (isDate(value)) return textOfDate(value);
  const contents = unfold(value);
  if (contents?.type === 'Table') {
    const { entries } = contents;
    return showItems(
      entries.length,
      '{}',
      depth,
      (i) => `${entries[i]?.[0]}: ${showWhole(entries[i]?.[1], unfold, depth - 1, brief)}`,
    );
  }
  if (contents !== undefined || Array.isArray(value)) {
    const items: readonly unknown[] = contents?.items ?? (value as readonly unknown[]);
    return showItems(items.length, '[]', depth, (i) => showWhole(items[i], unfold, depth - 1, brief));
  }
  if (depth === 0) return '{…}';
  const all: readonly (readonly [string, unknown])[] = Object.entries(value);
  const type =
    brief && all.find(([name, field]) => name === 'type' && typeof field === 'string' && /^\w+$/.test(field));
  const hasAddress = brief?.actor !== undefined && all.length > 1;
  const fields = all
    .filter((each) => each !== type && !(hasAddress && each[0] === 'to' && each[1] === brief.actor))
    .map(([name, field]) => `${name}: ${showWhole(field, unfold, depth - 1, brief)}`)
    .join(', ');
  if (type === undefined) return `{${fields}}`;
  return fields === '' ? String(type[1]) : `${String(type[1])} {${fields}}`;
}

function showItems(count: number, brackets: string, depth: number, item: (i: number) => string): string {
  const open = brackets.charAt(0);
  const close = brackets.charAt(1);
  if (count === 0) return brackets;
  if (depth === 0) return `${open}${count} items${close}`;
  const shown = Array.from({ length: Math.min(count, SHOWN_ITEMS) }, (_, i) => item(i));
  if (count > SHOWN_ITEMS) shown.push(`… ${count - SHOWN_ITEMS} more`);
  return `${open}${shown.join(', ')}${close}`;
}

function showBytes(bytes: Uint8Array): string {
  const rest = bytes.length > SHOWN_BYTES ? '…' : '';
  const text = leadingText(bytes, SHOWN_BYTES);
  const shown = text === undefined ? `${leadingHex(bytes, SHOWN_BYTES)}${rest}` : `"${text}${rest}"`;
  return bytes.length === 0 ? '0 bytes' : `${bytes.length} bytes ${shown}`;
}

const SHOWN_BYTES = 16;

/** The whole characters in the first `most` bytes. Undefined unless they are UTF-8, and can be printed. */
export function leadingText(bytes: Uint8Array, most: number): string | undefined {
  let end = most;
  // A character has up to three continuation bytes.
  while (end > most - 3 && ((bytes[end] ?? 0) & 0xc0) === 0x80 && (bytes[end - 1] ?? 0) >= 0x80) end -= 1;
  const text = utf8Text(bytes.subarray(0, end));
  return text === undefined || /[\p{Cc}\p{Cf}\p{Co}\p{Zl}\p{Zp}]/u.test(text) ? undefined : text;
}

export function leadingHex(bytes: Uint8Array, most: number): string {
  return Array.from(bytes.subarray(0, most), (byte) => byte.toString(16).padStart(2, '0')).join('');
}

export type PathStep = string | number;

/** Splits a path such as `groups[1].raft` into its names and indexes; undefined if the text is not a valid path. */
export function parsePath(text: string): readonly PathStep[] | undefined {
  const steps: PathStep[] = [];
  const step = /(?:^|(?<!^)\.)([A-Za-z_]\w*)|\[(\d+)\]|\[("(?:[^"\\]|\\.)*")\]/y;
  while (step.lastIndex < text.length) {
    const found = step.exec(text);
    if (found === null) return undefined;
    const [, name, position, key] = found;
    if (name !== undefined) steps.push(name);
    else if (position !== undefined) steps.push(Number(position));
    else {
      try {
        steps.push(String(JSON.parse(key ?? '')));
      } catch {
        return undefined;
      }
    }
  }
  return steps.length === 0 || typeof steps[0] === 'number' ? undefined : steps;
}

/** The path with one more step. */
export function pathTo(path: string, step: PathStep): string {
  if (typeof step === 'number') return `${path}[${step}]`;
  if (!/^[A-Za-z_]\w*$/.test(step)) return `${path}[${JSON.stringify(step)}]`;
  return path === '' ? step : `${path}.${step}`;
}

/** The value at a path; undefined if there is none. */
export function valueAt(value: unknown, path: readonly PathStep[], unfold: Unfold): unknown {
  let at = value;
  for (const step of path) {
    if (typeof at !== 'object' || at === null || at instanceof Uint8Array) return undefined;
    const contents = unfold(at);
    if (contents?.type === 'Table') at = contents.entries.find(([key]) => key === step)?.[1];
    else if (contents !== undefined || Array.isArray(at)) {
      const items: readonly unknown[] = contents?.items ?? (at as readonly unknown[]);
      at = typeof step === 'number' ? items[step] : undefined;
    } else
      at = Object.prototype.hasOwnProperty.call(at, step) ? (at as Record<string, unknown>)[step] : undefined;
  }
  return at;
}
