/**
 * Lists that are parsed when they are used. The parsed transactions of a history take twenty times the size of their text, and each
 * is needed only once.
 */
import { cursorAt, type Cursor } from './cursor.js';
import type { Form } from './form.js';

type ReadItems = (cursor: Cursor) => readonly Form[];

/** It is a class, because an object literal with a getter is slow to make. */
class DeferredList {
  readonly type = 'vector';
  readonly at: number;
  readonly #text: string;
  readonly #read: ReadItems;

  constructor(at: number, text: string, read: ReadItems) {
    this.at = at;
    this.#text = text;
    this.#read = read;
  }

  /** Each use parses the list again. @throws UnreadableHistory */
  get items(): readonly Form[] {
    const cursor = cursorAt(this.#text, this.at);
    cursor.depth = FIELD_DEPTH;
    return this.#read(cursor);
  }
}

/** The depth of a value in the map of an entry. */
export const FIELD_DEPTH = 2;

/** Reads the list in square brackets at the cursor, or only moves past it if the cursor defers it. */
export function listAt(cursor: Cursor, read: ReadItems): Form {
  const { at } = cursor;
  const end = cursor.defersLists && cursor.depth === FIELD_DEPTH ? endOfPlainList(cursor) : undefined;
  if (end === undefined) return { type: 'vector', items: read(cursor), at };
  cursor.at = end;
  return new DeferredList(at, cursor.text, read);
}

/** ASCII without the characters that could hide a bracket or a quote: those of escapes, comments, tags and other collections. */
const IS_PLAIN = Uint8Array.from({ length: 0x80 }, (_, code) =>
  /[\\;#(){}]/.test(String.fromCharCode(code)) ? 0 : 1,
);

/** The offset after the closing bracket. Undefined if only a parser can find it. */
function endOfPlainList({ text, at: start, end }: Cursor): number | undefined {
  let depth = 0;
  let isQuoted = false;
  for (let at = start; at < end; at++) {
    const code = text.charCodeAt(at);
    if (code >= IS_PLAIN.length || IS_PLAIN[code] === 0) return undefined;
    if (code === 0x22) isQuoted = !isQuoted;
    else if (isQuoted) continue;
    else if (code === 0x5b) depth++;
    else if (code === 0x5d && --depth === 0) return at + 1;
  }
  return undefined;
}
