/**
 * A reader of EDN, Clojure's data notation (github.com/edn-format/edn), as Jepsen prints it.
 *
 * It reads all of EDN: line comments, `#_` to discard a form, commas as whitespace, strings and characters with escapes, integers
 * of any size, decimals and ratios, keywords, symbols, lists, vectors, sets, maps and tags. It also accepts what Clojure's
 * printer adds in histories: `##Inf`, `#"regular expressions"` (as strings) and hexadecimal addresses. It evaluates nothing and
 * interprets no tag.
 */
import {
  addItem,
  closeList,
  cursorAt,
  deeper,
  isPlainNumber,
  peek,
  readQuoted,
  readUnicodeEscape,
  refuse,
  type Cursor,
} from './cursor.js';
import { listAt } from './deferred.js';
import type { Form } from './form.js';

const escapes = { t: '\t', r: '\r', n: '\n', b: '\b', f: '\f', '\\': '\\', '"': '"' } as const;

const hashCode = 0x23;
const colonCode = 0x3a;
const semicolonCode = 0x3b;

const namedCharacters: ReadonlyMap<string, string> = new Map([
  ['newline', '\n'],
  ['return', '\r'],
  ['space', ' '],
  ['tab', '\t'],
  ['backspace', '\b'],
  ['formfeed', '\f'],
]);

/** Parses all top-level EDN values (forms) of the text. @throws UnreadableHistory */
export function readEdn(text: string): readonly Form[] {
  const cursor = cursorAt(text);
  const forms: Form[] = [];
  while (skipBlanks(cursor)) forms.push(readForm(cursor));
  return forms;
}

/** Passes each entry of a history to `take`: the items of the text's only list, or else its top-level forms. @throws UnreadableHistory */
export function readEdnEntries(cursor: Cursor, take: (entry: Form) => void): void {
  if (!skipBlanks(cursor)) return;
  const first = cursor.at;
  const close = skipToList(cursor);
  if (close !== undefined) {
    for (const start = cursor.at++; !closes(cursor, start, close);) take(readForm(cursor));
    if (!skipBlanks(cursor)) return;
  }
  // A list that is followed by more forms is an entry itself, which `take` refuses.
  cursor.at = first;
  while (skipBlanks(cursor)) take(readForm(cursor));
}

/** Skips tags. If a list or a vector follows, returns its closing bracket. */
function skipToList(cursor: Cursor): string | undefined {
  while (/^#[^\s#"(),;[\]{}]/.test(cursor.text.slice(cursor.at, cursor.at + 2))) {
    takeWord(cursor);
    skipBlanks(cursor);
  }
  const open = cursor.text[cursor.at];
  return open === '[' ? ']' : open === '(' ? ')' : undefined;
}

/** Reads up to `limit` forms from the cursor on, and ignores the rest. @throws UnreadableHistory */
export function readEdnPart(cursor: Cursor, limit: number): readonly Form[] {
  const forms: Form[] = [];
  while (forms.length < limit && skipBlanks(cursor)) forms.push(readForm(cursor));
  return forms;
}

/** Moves to the next form; false when there is none. */
function skipBlanks(cursor: Cursor): boolean {
  for (;;) {
    const code = peek(cursor);
    if (code === -1) return false;
    if (isBlank(code)) {
      cursor.at++;
    } else if (code === semicolonCode) {
      const lineEnd = cursor.text.indexOf('\n', cursor.at);
      cursor.at = lineEnd === -1 || lineEnd > cursor.end ? cursor.end : lineEnd;
    } else if (code === hashCode && cursor.text[cursor.at + 1] === '_' && cursor.at + 1 < cursor.end) {
      cursor.at += 2;
      readNext(cursor, 'the form that #_ passes over');
    } else {
      return true;
    }
  }
}

function isBlank(code: number): boolean {
  if (code > 0x7f) return /\s/.test(String.fromCharCode(code));
  return code === 0x20 || code === 0x2c || (code >= 0x09 && code <= 0x0d);
}

function readNext(cursor: Cursor, expected: string): Form {
  if (!skipBlanks(cursor)) refuse(cursor, cursor.at, expected, 'Was the file cut off?');
  return readForm(cursor);
}

function readForm(cursor: Cursor): Form {
  return deeper(cursor, readFormHere);
}

function readFormHere(cursor: Cursor): Form {
  const at = cursor.at;
  switch (cursor.text[at]) {
    case '(':
      return { type: 'list', items: readItems(cursor, ')'), at };
    case '[':
      return listAt(cursor, readVector);
    case '{':
      return readMap(cursor, at);
    case '"':
      return { type: 'text', value: readQuoted(cursor, escapes), at };
    case '\\':
      return readCharacter(cursor);
    case '#':
      return readDispatch(cursor);
    case ')':
    case ']':
    case '}':
      return refuse(
        cursor,
        at,
        'a value',
        'This closing bracket closes nothing; is one too many, or was its opening lost?',
      );
    default:
      return readWord(cursor);
  }
}

function readVector(cursor: Cursor): readonly Form[] {
  return readItems(cursor, ']');
}

/** The items between the bracket at the cursor and `close`. */
function readItems(cursor: Cursor, close: string): readonly Form[] {
  const from = cursor.itemCount;
  for (const start = cursor.at++; !closes(cursor, start, close);) addItem(cursor, readForm(cursor));
  return closeList(cursor, from);
}

/** Moves to the next item of the list that opens at `start`. At the end of the list, it moves past `close` and returns true. */
function closes(cursor: Cursor, start: number, close: string): boolean {
  if (!skipBlanks(cursor))
    refuse(
      cursor,
      start,
      `a closing ${close}`,
      'The bracket that opens here is never closed; was the file cut off?',
    );
  if (peek(cursor) !== close.charCodeAt(0)) return false;
  cursor.at++;
  return true;
}

function readMap(cursor: Cursor, at: number): Form {
  const items = readItems(cursor, '}');
  const entries: (readonly [Form, Form])[] = [];
  for (let index = 0; index < items.length; index += 2) {
    const key = items[index] as Form;
    const value = items[index + 1];
    if (value === undefined) {
      return refuse(
        cursor,
        key.at,
        'a key and its value',
        'This key of a map has no value; a map wants an even number of forms.',
      );
    }
    entries.push([key, value]);
  }
  return { type: 'map', entries, at };
}

function readDispatch(cursor: Cursor): Form {
  const at = cursor.at;
  const next = at + 1 < cursor.end ? cursor.text[at + 1] : undefined;
  if (next === '{') {
    cursor.at++;
    return { type: 'set', items: readItems(cursor, '}'), at };
  }
  if (next === '"') {
    cursor.at++;
    return readPattern(cursor, at);
  }
  if (next === '#') {
    cursor.at += 2;
    return { type: 'symbol', name: `##${takeWord(cursor)}`, at };
  }
  cursor.at++;
  const tag = takeWord(cursor);
  if (tag === '')
    return refuse(cursor, at, 'a tag, a set or #_', 'A lone # means nothing; was a character lost?');
  return { type: 'tagged', tag, value: readNext(cursor, `the value of the tag #${tag}`), at };
}

/** Reads a regular expression `#"…"` as a string. Unlike in a string, its backslashes are kept. */
function readPattern(cursor: Cursor, at: number): Form {
  const from = ++cursor.at;
  for (; peek(cursor) !== -1; cursor.at++) {
    const character = cursor.text[cursor.at];
    if (character === '\\') cursor.at++;
    else if (character === '"') {
      const value = cursor.text.slice(from, cursor.at++);
      return { type: 'text', value, at };
    }
  }
  return refuse(
    cursor,
    at,
    'a pattern with a closing quote',
    'The pattern is never closed; was the file cut off?',
  );
}

function readCharacter(cursor: Cursor): Form {
  const at = cursor.at++;
  const first = cursor.at < cursor.end ? (cursor.text[cursor.at] as string) : '';
  if (first === '') return refuse(cursor, at, 'a character', 'A backslash ends the file; was it cut off?');
  cursor.at++;
  const rest = isBlank(first.charCodeAt(0)) ? '' : takeWord(cursor);
  if (rest === '') return { type: 'character', value: first, at };
  const named = namedCharacters.get(first + rest);
  if (named !== undefined) return { type: 'character', value: named, at };
  if (first === 'u' && rest.length === 4) {
    cursor.at -= 4;
    return { type: 'character', value: readUnicodeEscape(cursor), at };
  }
  return refuse(
    cursor,
    at,
    'a character',
    'Characters are \\a, \\newline, \\return, \\space, \\tab or \\u0041.',
  );
}

/** Everything up to the next blank, bracket, quote or comment; may be empty. */
function takeWord(cursor: Cursor): string {
  const { text, at: from, end } = cursor;
  let at = from;
  while (at < end && !endsWord(text.charCodeAt(at))) at++;
  cursor.at = at;
  return text.slice(from, at);
}

const ENDS_WORD = Uint8Array.from({ length: 0x80 }, (_, code) =>
  code <= 0x20 || ',";()[]{}'.includes(String.fromCharCode(code)) ? 1 : 0,
);

function endsWord(code: number): boolean {
  return code < 0x80 ? ENDS_WORD[code] === 1 : isBlank(code);
}

function readWord(cursor: Cursor): Form {
  const at = cursor.at;
  if (peek(cursor) === colonCode) return readKeyword(cursor);
  const word = takeWord(cursor);
  if (isPlainNumber(cursor.text, at, cursor.at)) return { type: 'number', text: word, at };
  if (word === 'nil') return { type: 'nil', at };
  if (word === 'true' || word === 'false') return { type: 'boolean', value: word === 'true', at };
  if (!/^[+-]?\d/.test(word)) {
    if (word !== '') return { type: 'symbol', name: word, at };
    return refuse(
      cursor,
      at,
      'a value',
      'EDN has no control characters outside of strings; is this a text file?',
    );
  }
  const text = canonicalNumber(word);
  if (text !== undefined) return { type: 'number', text, at };
  return refuse(cursor, at, 'a number', 'Numbers are 12, -3, 12N, 0.5, 1.5e3, 2M or 1/3.');
}

function readKeyword(cursor: Cursor): Form {
  const at = cursor.at++;
  const name = takeWord(cursor);
  if (name !== '') return { type: 'keyword', name, at };
  return refuse(
    cursor,
    at,
    'a keyword',
    'A colon has no name after it; is this JSON? Then say --format json.',
  );
}

function canonicalNumber(word: string): string | undefined {
  if (/^[+-]?\d+N?$/.test(word)) return BigInt(word.replace(/^\+/, '').replace('N', '')).toString();
  if (/^[+-]?\d+(\.\d*)?([eE][+-]?\d+)?M?$/.test(word)) return String(Number(word.replace('M', '')));
  if (/^[+-]?\d+\/\d+$/.test(word)) return word.replace(/^\+/, '');
  if (/^0[xX][0-9a-fA-F]+$/.test(word)) return BigInt(word).toString();
  return undefined;
}
