/**
 * A reader of JSON (RFC 8259) and JSON Lines that keeps the position of every value, so that an error in a history can name its
 * line. `JSON.parse` does not give positions.
 */
import {
  addItem,
  closeList,
  deeper,
  isPlainNumber,
  peek,
  readQuoted,
  refuse,
  type Cursor,
} from './cursor.js';
import { listAt } from './deferred.js';
import type { Form } from './form.js';

const escapes = {
  '"': '"',
  '\\': '\\',
  '/': '/',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
} as const;

/**
 * Passes each entry of a history to `take`: the elements of the text's only array, or else its top-level values. Only whitespace
 * may separate those. @throws UnreadableHistory
 */
export function readJsonEntries(cursor: Cursor, take: (entry: Form) => void): void {
  if (skipBlanks(cursor) === '[') {
    takeElements(cursor, take);
    if (skipBlanks(cursor) === '') return;
    // An array that is followed by more values is an entry itself, which `take` refuses.
    cursor.at = 0;
  }
  while (skipBlanks(cursor) !== '') take(deeper(cursor, readValue));
}

/** Skips whitespace and returns the next character, or the empty string at the end. */
function skipBlanks(cursor: Cursor): string {
  for (; cursor.at < cursor.end; cursor.at++) {
    const code = cursor.text.charCodeAt(cursor.at);
    const isBlank = code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09 || code === 0xfeff;
    if (!isBlank) return String.fromCharCode(code);
  }
  return '';
}

function readValue(cursor: Cursor): Form {
  const at = cursor.at;
  switch (cursor.text[at]) {
    case '{':
      return { type: 'map', entries: readMembers(cursor), at };
    case '[':
      return listAt(cursor, readElements);
    case '"':
      return { type: 'text', value: readQuoted(cursor, escapes), at };
    default:
      return readWord(cursor);
  }
}

function readWord(cursor: Cursor): Form {
  const at = cursor.at;
  while (isInWord(peek(cursor))) cursor.at++;
  const word = cursor.text.slice(at, cursor.at);
  if (isPlainNumber(cursor.text, at, cursor.at)) return { type: 'number', text: word, at };
  if (word === 'null') return { type: 'nil', at };
  if (word === 'true' || word === 'false') return { type: 'boolean', value: word === 'true', at };
  if (/^-?(0|[1-9]\d*)$/.test(word)) return { type: 'number', text: BigInt(word).toString(), at };
  if (/^-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?$/.test(word))
    return { type: 'number', text: String(Number(word)), at };
  return refuse(
    cursor,
    at,
    'a JSON value',
    'JSON has objects, arrays, quoted strings, numbers, true, false and null; is this EDN? Then say --format edn.',
  );
}

const IN_WORD = Array.from({ length: 0x80 }, (_, code) => /[-+.\w]/.test(String.fromCharCode(code)));

function isInWord(code: number): boolean {
  return code >= 0 && IN_WORD[code] === true;
}

function readElements(cursor: Cursor): readonly Form[] {
  const from = cursor.itemCount;
  takeElements(cursor, (item) => addItem(cursor, item));
  return closeList(cursor, from);
}

function takeElements(cursor: Cursor, take: (item: Form) => void): void {
  const start = cursor.at++;
  if (skipBlanks(cursor) === ']') {
    cursor.at++;
    return;
  }
  do take(readNext(cursor, start));
  while (!closes(cursor, start, ']'));
}

function readMembers(cursor: Cursor): readonly (readonly [Form, Form])[] {
  const start = cursor.at++;
  const entries: (readonly [Form, Form])[] = [];
  const names = new Set<string>();
  if (skipBlanks(cursor) === '}') {
    cursor.at++;
    return entries;
  }
  for (;;) {
    if (skipBlanks(cursor) !== '"')
      refuse(cursor, cursor.at, 'the quoted name of a member', 'Names of members are quoted in JSON.');
    const at = cursor.at;
    const key: Form = { type: 'text', value: readQuoted(cursor, escapes), at };
    if (names.size === names.add(key.value).size)
      refuse(
        cursor,
        at,
        'another name',
        `The object has the member "${key.value.slice(0, 40)}" twice; keep one.`,
      );
    if (skipBlanks(cursor) !== ':') {
      refuse(
        cursor,
        cursor.at,
        'a colon',
        `The member "${key.value.slice(0, 40)}" wants a colon and a value.`,
      );
    }
    cursor.at++;
    entries.push([key, readNext(cursor, start)]);
    if (closes(cursor, start, '}')) return entries;
  }
}

function readNext(cursor: Cursor, start: number): Form {
  if (skipBlanks(cursor) === '') refuseOpen(cursor, start);
  return deeper(cursor, readValue);
}

/** Consumes the comma or the closing bracket after an element of an array or object. Returns true for the closing bracket. */
function closes(cursor: Cursor, start: number, close: string): boolean {
  const character = skipBlanks(cursor);
  if (character === '') refuseOpen(cursor, start);
  if (character !== close && character !== ',') {
    refuse(cursor, cursor.at, `a comma or ${close}`, 'Values are parted by commas.');
  }
  cursor.at++;
  return character === close;
}

function refuseOpen(cursor: Cursor, start: number): never {
  return refuse(
    cursor,
    start,
    'a closing bracket',
    'The bracket that opens here is never closed; was the file cut off?',
  );
}
