/**
 * Reads the properties of a JSON body by the rules of the public API: names are case-insensitive, most unknown properties are ignored
 * (`unknown-fields.ts`), a missing one takes its default, and numbers may be written as strings. A value of the wrong type is refused, with the
 * property's name and the expected type.
 */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import { NO_LARGE_STRINGS, type LargeStrings } from '../../service/http/large-strings.js';
import { ownValue } from '../../service/http/large-values.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { timestampOf, type IntegerRange, type RequestReader } from '../service/request-reader.js';
import type { CheckFields } from './unknown-fields.js';

/** Properties by their lower-case names. */
type Fields = ReadonlyMap<string, unknown>;

/** The body's text and its parsed fields. The text is kept for integers that a JavaScript number cannot hold. */
interface Body {
  readonly text: string;
  readonly fields: Fields;
  readonly large: LargeStrings;
  /** Where in the body this object stands, such as `items[3].`; empty for the body itself. */
  readonly at: string;
}

/**
 * @param large the long strings that were taken out of the body while it was received. `text` has placeholders for them.
 * @throws BadRequest
 */
export function readBody(
  text: string,
  large: LargeStrings = NO_LARGE_STRINGS,
  check?: CheckFields,
): RequestReader {
  const body = parseBody(text);
  check?.(body);
  return readerOf(text, large, body, '');
}

/**
 * Reads the already parsed body of a call inside `POST /v1/calls`. Its source text is not available, so an integer of 2^53 or
 * more must be a string. @throws BadRequest
 */
export function readInnerBody(body: unknown, check?: CheckFields): RequestReader {
  const object = objectIn(body);
  check?.(object);
  return readerOf('', NO_LARGE_STRINGS, object, '');
}

/** @throws BadRequest */
export function parseBody(text: string): Readonly<Record<string, unknown>> {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new BadRequest(`the body is not valid JSON: ${text === '' ? 'it is empty' : reason}`);
  }
  return objectIn(parsed);
}

function objectIn(body: unknown): Readonly<Record<string, unknown>> {
  if (typeof body === 'object' && body !== null && !Array.isArray(body))
    return body as Record<string, unknown>;
  throw new BadRequest(`the body: expected a JSON object, but got ${describe(body)}`);
}

function readerOf(text: string, large: LargeStrings, object: object, at: string): RequestReader {
  const fields = new Map<string, unknown>();
  for (const [name, value] of Object.entries(object)) fields.set(name.toLowerCase(), value);
  return new BodyReader({ text, fields, large, at });
}

/** This is a class for speed: every request needs a reader, and creating closures would cost more than reading the fields. */
class BodyReader implements RequestReader {
  constructor(private readonly body: Body) {}

  text(name: string): string {
    return readText(this.body, name) ?? '';
  }

  optionalText(name: string): string | null {
    return readText(this.body, name);
  }

  choice(name: string): string | number {
    return readChoice(this.body, name);
  }

  integer(name: string, range: IntegerRange, missing: number): number {
    return readInteger(this.body, name, range, missing);
  }

  optionalInteger(name: string, range: IntegerRange): number | null {
    const value = this.body.fields.get(name.toLowerCase());
    return value === undefined || value === null ? null : readInteger(this.body, name, range, 0);
  }

  uint64(name: string): string {
    return readUint64(this.body, name);
  }

  flag(name: string): boolean {
    return readFlag(this.body, name);
  }

  bytes(name: string): Uint8Array | null {
    return readBytes(this.body, name);
  }

  timestamp(name: string): Timestamp | undefined {
    return readTimestamp(this.body, name);
  }

  integers(name: string, range: IntegerRange): readonly number[] {
    return readItems(this.body, name, (item, at) => readInteger(item, at, range, 0));
  }

  texts(name: string): readonly string[] {
    return readItems(this.body, name, (item, at) => readText(item, at) ?? '');
  }

  list(name: string): readonly RequestReader[] | null {
    return readList(this.body, name);
  }
}

/** Reads a string property. Returns null if the property is missing or null. */
function readText(body: Body, name: string): string | null {
  const value = body.fields.get(name.toLowerCase()) ?? null;
  if (value !== null && typeof value !== 'string') throw expected(body, name, 'a string', value);
  return value === null ? null : (body.large.get(value)?.text() ?? value);
}

/** Reads an enum value, given by name or by number. A string of digits counts as a number. */
function readChoice(body: Body, name: string): string | number {
  const value = body.fields.get(name.toLowerCase()) ?? '';
  if (typeof value === 'number' && Number.isInteger(value)) return value;
  if (typeof value !== 'string') throw expected(body, name, 'a name or a whole number', value);
  return /^\d{1,9}$/.test(value) ? Number(value) : value;
}

function readInteger(body: Body, name: string, range: IntegerRange, missing: number): number {
  const value = body.fields.get(name.toLowerCase());
  if (value === undefined) return missing;
  const number = typeof value === 'string' && /^-?\d{1,19}$/.test(value) ? Number(value) : value;
  if (
    typeof number !== 'number' ||
    !Number.isInteger(number) ||
    number < range.least ||
    number > range.most
  ) {
    throw expected(body, name, range.name, value);
  }
  return number;
}

function readFlag(body: Body, name: string): boolean {
  const value = body.fields.get(name.toLowerCase()) ?? false;
  if (typeof value !== 'boolean') throw expected(body, name, 'true or false', value);
  return value;
}

const UINT64_MAX = (1n << 64n) - 1n;

/**
 * Reads an unsigned 64-bit integer with all its digits. If two operation ids were rounded to the same JavaScript number, the
 * second operation would look like a retry of the first.
 */
function readUint64(body: Body, name: string): string {
  const value = body.fields.get(name.toLowerCase());
  if (value === undefined || value === 0) return '0';
  let digits: string | undefined;
  if (typeof value === 'string' && /^\d{1,20}$/.test(value)) digits = value;
  if (typeof value === 'number' && Number.isInteger(value) && value > 0) {
    if (Number.isSafeInteger(value)) return String(value);
    digits = digitsInText(body.text, name);
  }
  if (digits === undefined || BigInt(digits) > UINT64_MAX)
    throw expected(body, name, 'an unsigned 64-bit integer', value);
  return BigInt(digits).toString();
}

/**
 * Finds the digits as the sender wrote them in the body's text. The pattern cannot match inside a JSON string, where every
 * quotation mark is escaped. A nested object could have the same name, which makes the match ambiguous.
 */
function digitsInText(text: string, name: string): string {
  if (text === '')
    throw new BadRequest(`${name}: in a joined call, write a number of 2^53 or more as a string`);
  const matches = [...text.matchAll(new RegExp(`"${name}"\\s*:\\s*(\\d+)(?=\\s*[,}])`, 'gi'))];
  const [only] = matches;
  if (only?.[1] === undefined || matches.length > 1) {
    throw new BadRequest(
      `${name}: numbers of 2^53 or more must be written as plain digits, once, or as a string`,
    );
  }
  return only[1];
}

/** Bytes in standard base64 with padding. */
function readBytes(body: Body, name: string): Uint8Array | null {
  const value = body.fields.get(name.toLowerCase());
  if (value === undefined || value === null) return null;
  if (typeof value !== 'string') throw expected(body, name, 'a base64 string or null', value);
  const large = body.large.get(value);
  if (large !== undefined) return ownValue(large.bytes);
  const decoded = Buffer.from(value, 'base64');
  // Node's decoder skips invalid characters, which the length check detects. It also accepts the URL alphabet, so `-` and `_` are
  // checked too.
  const padding = value.endsWith('==') ? 2 : value.endsWith('=') ? 1 : 0;
  const isExact = value.length % 4 === 0 && decoded.length === (value.length / 4) * 3 - padding;
  if (!isExact || value.includes('-') || value.includes('_')) {
    throw new BadRequest(
      `${body.at}${name}: expected standard base64 with padding, but got ${describe(value)}`,
    );
  }
  // The result is a plain `Uint8Array`, because the state machine may rely on `slice` making a copy, and `Buffer.slice` shares
  // memory.
  return ownValue(new Uint8Array(decoded.buffer, decoded.byteOffset, decoded.length));
}

function readTimestamp(body: Body, name: string): Timestamp | undefined {
  const value = body.fields.get(name.toLowerCase());
  if (value === undefined || value === null) return undefined;
  if (typeof value !== 'object' || Array.isArray(value))
    throw expected(body, name, 'an object {"n","l","c"}', value);
  const parts = { n: 0, l: 0, c: 0 };
  for (const [part, number] of Object.entries(value)) {
    const known = part.toLowerCase();
    if (known !== 'n' && known !== 'l' && known !== 'c') continue;
    const isNumber =
      (typeof number === 'number' && Number.isInteger(number)) ||
      (typeof number === 'string' && /^-?\d{1,20}$/.test(number));
    if (!isNumber) throw expected(body, `${name}.${known}`, 'an integer', number);
    parts[known] = Number(number);
  }
  return timestampOf(parts);
}

/** Reads each item of an array as if it were a property. */
function readItems<T>(body: Body, name: string, read: (item: Body, name: string) => T): readonly T[] {
  const value = body.fields.get(name.toLowerCase()) ?? [];
  if (!Array.isArray(value)) throw expected(body, name, 'an array', value);
  return value.map((one: unknown, index) => {
    const at = `${name}[${index}]`;
    return read({ ...body, fields: new Map([[at.toLowerCase(), one]]) }, at);
  });
}

function readList(body: Body, name: string): readonly RequestReader[] | null {
  const value = body.fields.get(name.toLowerCase()) ?? null;
  if (value === null) return null;
  if (!Array.isArray(value)) throw expected(body, name, 'an array', value);
  return value.map((one: unknown, index) => {
    if (typeof one !== 'object' || one === null || Array.isArray(one))
      throw expected(body, `${name}[${index}]`, 'an object', one);
    return readerOf(body.text, body.large, one, `${body.at}${name}[${index}].`);
  });
}

function expected(body: Body, name: string, what: string, value: unknown): BadRequest {
  return new BadRequest(`${body.at}${name}: expected ${what}, but got ${describe(value)}`);
}

const SHOWN_CHARACTERS = 40;

function describe(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'an array';
  switch (typeof value) {
    case 'string':
      return value.length > SHOWN_CHARACTERS
        ? `a string of ${value.length} characters, ${JSON.stringify(value.slice(0, SHOWN_CHARACTERS))}…`
        : `the string ${JSON.stringify(value)}`;
    case 'number':
    case 'boolean':
      return `the ${typeof value} ${String(value)}`;
    case 'undefined':
      return 'nothing';
    default:
      return `an ${typeof value}`;
  }
}
