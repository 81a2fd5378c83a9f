/** A position in a text, and the operations on it that the EDN and JSON readers share. Each reader has its own mutable cursor. */
import type { Form } from './form.js';
import { excerpt, refuseAt, type Trouble } from './unreadable.js';

export interface Cursor {
  readonly text: string;
  at: number;
  /** The exclusive limit for reading: the end of the text, or the end of one line. */
  readonly end: number;
  depth: number;
  /** The first `itemCount` are the items of the open lists, the innermost last. A list that grew by `push` would keep room for 17 items. */
  readonly items: Form[];
  itemCount: number;
  /** Whether the lists in the fields of an entry are parsed only when they are used (`deferred.ts`). */
  readonly defersLists: boolean;
}

/** No history nests this deep; without a limit a file of brackets would overflow the stack. */
export const maxDepth = 200;

export function cursorAt(text: string, at = 0, end = text.length, defersLists = false): Cursor {
  return { text, at, end, depth: 0, items: [], itemCount: 0, defersLists };
}

/** The code of the next character, or -1 at the end. */
export function peek(cursor: Cursor): number {
  return cursor.at < cursor.end ? cursor.text.charCodeAt(cursor.at) : -1;
}

export function refuse(cursor: Cursor, at: number, expected: string, advice: string): never {
  const saw = at >= cursor.end && cursor.end < cursor.text.length ? 'the end of the line' : undefined;
  const trouble: Trouble = { saw: saw ?? excerpt(cursor.text, at, cursor.end), expected, advice };
  return refuseAt(cursor.text, at, trouble);
}

/** Calls `read` for a nested value, and refuses nesting deeper than `maxDepth`. */
export function deeper<T>(cursor: Cursor, read: (cursor: Cursor) => T): T {
  if (++cursor.depth > maxDepth) {
    refuse(
      cursor,
      cursor.at,
      `no more than ${maxDepth} levels of nesting`,
      'Is this a history? Values of operations are rarely more than five levels deep.',
    );
  }
  const value = read(cursor);
  cursor.depth--;
  return value;
}

export function addItem(cursor: Cursor, item: Form): void {
  cursor.items[cursor.itemCount++] = item;
}

/** Takes the items that were added since `itemCount` was `from`. */
export function closeList(cursor: Cursor, from: number): readonly Form[] {
  const list = new Array<Form>(cursor.itemCount - from);
  for (let place = 0; place < list.length; place++) list[place] = cursor.items[from + place] as Form;
  cursor.itemCount = from;
  return list;
}

/** Whether the text between the offsets is a whole number in its canonical spelling, and not negative. Most numbers of a history are. */
export function isPlainNumber(text: string, from: number, to: number): boolean {
  for (let at = from; at < to; at++) {
    const code = text.charCodeAt(at);
    if (code < 0x30 || code > 0x39) return false;
  }
  return to - from === 1 || (to > from && text[from] !== '0');
}

/** The four hexadecimal digits at the cursor as a character; moves past them. */
export function readUnicodeEscape(cursor: Cursor): string {
  const digits = cursor.text.slice(cursor.at, Math.min(cursor.at + 4, cursor.end));
  if (!/^[0-9a-fA-F]{4}$/.test(digits)) {
    refuse(cursor, cursor.at, 'four hexadecimal digits', 'Write the character as \\u0041, or as itself.');
  }
  cursor.at += 4;
  return String.fromCharCode(Number.parseInt(digits, 16));
}

const quoteCode = 0x22;
const backslashCode = 0x5c;

/** Reads the string whose opening quote is at the cursor. `escapes` maps the letter after a backslash to its character. */
export function readQuoted(cursor: Cursor, escapes: Readonly<Record<string, string>>): string {
  const start = cursor.at++;
  let value = '';
  let plainFrom = cursor.at;
  for (;;) {
    const code = peek(cursor);
    if (code === -1) {
      refuse(
        cursor,
        start,
        'a string with a closing quote',
        'The quote that opens here is never closed; was the file cut off?',
      );
    }
    if (code === quoteCode) {
      value += cursor.text.slice(plainFrom, cursor.at++);
      return value;
    }
    if (code !== backslashCode) {
      cursor.at++;
      continue;
    }
    value += cursor.text.slice(plainFrom, cursor.at++);
    const letter = cursor.at < cursor.end ? (cursor.text[cursor.at] as string) : '';
    const stands = Object.hasOwn(escapes, letter) ? escapes[letter] : undefined;
    if (stands === undefined && letter !== 'u') {
      refuse(
        cursor,
        cursor.at - 1,
        `one of the escapes ${Object.keys(escapes)
          .map((known) => `\\${known}`)
          .join(' ')} \\u0041`,
        'A backslash itself is written \\\\.',
      );
    }
    cursor.at++;
    value += stands ?? readUnicodeEscape(cursor);
    plainFrom = cursor.at;
  }
}
