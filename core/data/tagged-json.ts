/**
 * Converts data to and from JSON, including the types that JSON lacks: bytes, `Map`, `Set`, `Date`, big integers, `undefined`,
 * and numbers that are not finite.
 *
 * JSON's own types are written as they are. Anything else is an object with one field, the tag, whose name begins with `$`.
 */

import { fromBase64, toBase64 } from './base64.js';
import { budgetFor, OverBudget, spend, type Budget } from './budget.js';
import { dateOfText, isDate, textOfDate } from './date.js';

const DEEPEST = 500;
const LONGEST_PATH = 12;
/** The text of a big integer. Its length is limited, because parsing takes more than linear time. */
const BIG_INTEGER = /^-?\d{1,10000}$/;

/** A tag adds at least this many characters, as in `{"$set":…}`. */
const TAG_BYTES = 9;

/** @throws Error for what is not data, such as a function or an instance of a class. It says where that is in `name`. */
export function writeValue(value: unknown, name: string = 'it'): string {
  return writeWithin(value, name, Infinity) as string;
}

/**
 * Like `writeValue`, but undefined as soon as the text is known to be far longer than `maxBytes`. A value that holds one text or
 * object many times is small, but its JSON may not fit into the heap. The caller must still check the length of the text.
 */
export function writeWithin(value: unknown, name: string, maxBytes: number): string | undefined {
  try {
    return JSON.stringify(toJson(value, 0, budgetFor(maxBytes)));
  } catch (error) {
    if (error instanceof OverBudget) return undefined;
    if (!(error instanceof NotData)) throw error;
    const path = error.path.toReversed().slice(0, LONGEST_PATH).join('');
    throw new Error(
      `${name}${path} is ${error.message}; use plain objects, arrays, strings, numbers, big integers, Date, Map, Set and Uint8Array`,
      { cause: error },
    );
  }
}

/** @throws Error when the text is not JSON, or has a tag with a wrong value. */
export function readValue(text: string, deepest: number = DEEPEST): unknown {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    throw new Error('it is not JSON');
  }
  // Each level takes two characters, and a tag has a `$`, which may be escaped.
  if (text.length <= 2 * deepest && !text.includes('$') && !text.includes('\\')) return json;
  try {
    return fromJson(json, deepest);
  } catch (error) {
    throw error instanceof TooDeep ? new Error(`it is nested more than ${deepest} levels deep`) : error;
  }
}

class TooDeep extends Error {}

/** The path is collected while the error travels up, so that correct values pay nothing for it. */
class NotData extends Error {
  readonly path: string[] = [];
}

/** It spends a lower bound of the characters. */
function toJson(value: unknown, depth: number, budget: Budget): unknown {
  spend(budget, typeof value === 'string' ? value.length + 2 : 1);
  switch (typeof value) {
    case 'string':
    case 'boolean':
      return value;
    case 'number':
      if (Number.isFinite(value) && !Object.is(value, -0)) return value;
      spend(budget, TAG_BYTES);
      return { $number: value === 0 ? '-0' : String(value) };
    case 'bigint': {
      const digits = String(value);
      if (!BIG_INTEGER.test(digits)) throw new NotData('an integer of more than 10,000 digits');
      spend(budget, TAG_BYTES + digits.length);
      return { $bigint: digits };
    }
    case 'undefined':
      spend(budget, TAG_BYTES);
      return { $undefined: true };
    case 'object':
      return value === null ? null : objectToJson(value, depth + 1, budget);
    default:
      throw new NotData(`a ${typeof value}`);
  }
}

function objectToJson(value: object, depth: number, budget: Budget): unknown {
  if (depth > DEEPEST) throw new NotData('nested too deeply, or contains itself');
  if (Array.isArray(value)) return listToJson(value, depth, budget);
  if (value instanceof Uint8Array) {
    spend(budget, TAG_BYTES + value.length);
    return { $bytes: toBase64(value) };
  }
  if (value instanceof Map) return { $map: itemsToJson(value, depth, budget) };
  if (value instanceof Set) return { $set: itemsToJson(value, depth, budget) };
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) {
    spend(budget, TAG_BYTES);
    if (isDate(value)) return { $date: textOfDate(value) };
    if (Object.prototype.toString.call(value) === '[object Generator]')
      throw new NotData('a generator: a step of a workflow needs `yield*` before it');
    const name = (value as { readonly constructor?: { readonly name?: string } }).constructor?.name;
    throw new NotData(`an instance of ${name === undefined || name === '' ? 'a class' : name}`);
  }
  // Copy by a spread, which keeps a field named `__proto__` as an own field. The assignments below then do not set the prototype.
  const record: Record<string, unknown> = { ...value };
  const names = Object.keys(record);
  for (const name of names) record[name] = partToJson(record[name], name, depth, budget);
  return names.length === 1 && names[0]?.startsWith('$') === true ? { $record: record } : record;
}

function listToJson(items: readonly unknown[], depth: number, budget: Budget): readonly unknown[] {
  const list: unknown[] = [];
  for (let i = 0; i < items.length; i += 1) list.push(partToJson(items[i], i, depth, budget));
  return list;
}

/** It takes one item at a time, because a `Map` of a replicated state decodes each entry that it gives. */
function itemsToJson(items: Iterable<unknown>, depth: number, budget: Budget): readonly unknown[] {
  spend(budget, TAG_BYTES);
  const list: unknown[] = [];
  for (const item of items) list.push(partToJson(item, list.length, depth, budget));
  return list;
}

function partToJson(value: unknown, name: string | number, depth: number, budget: Budget): unknown {
  budget.left -= typeof name === 'string' ? name.length + 4 : 1;
  try {
    return toJson(value, depth, budget);
  } catch (error) {
    if (error instanceof NotData) error.path.push(typeof name === 'number' ? `[${name}]` : `.${name}`);
    throw error;
  }
}

/** Converts the result of `JSON.parse` in place. `budget` is the number of levels that may follow. */
function fromJson(json: unknown, budget: number): unknown {
  if (typeof json !== 'object' || json === null) return json;
  if (budget < 0) throw new TooDeep();
  if (Array.isArray(json)) return json.map((item) => fromJson(item, budget - 1));
  const record = json as Record<string, unknown>;
  const names = Object.keys(record);
  const tag = names.length === 1 ? (names[0] as string) : '';
  const held = record[tag];
  switch (tag) {
    case '$number':
      return NUMBERS.includes(held) ? Number(held) : wrong(tag, `one of ${JSON.stringify(NUMBERS)}`);
    case '$bigint':
      return typeof held === 'string' && BIG_INTEGER.test(held)
        ? BigInt(held)
        : wrong(tag, 'a string of up to 10,000 digits');
    case '$undefined':
      return undefined;
    case '$bytes':
      return (typeof held === 'string' ? fromBase64(held) : undefined) ?? wrong(tag, 'a string in base64');
    case '$date':
      // A `$date` without a string stays an ordinary object: before this tag existed, clients could send MongoDB's `{"$date": 0}`
      // as data.
      if (typeof held !== 'string') return fieldsFromJson(record, names, budget);
      return (
        dateOfText(held) ?? wrong(tag, 'a day or a time with its zone, such as "2030-01-31T12:00:00.000Z"')
      );
    case '$map':
      return Array.isArray(held) && held.every((pair) => Array.isArray(pair) && pair.length === 2)
        ? new Map(fromJson(held, budget) as readonly (readonly [unknown, unknown])[])
        : wrong(tag, 'an array of [key, value] pairs');
    case '$set':
      return Array.isArray(held)
        ? new Set(fromJson(held, budget) as readonly unknown[])
        : wrong(tag, 'an array');
    case '$record':
      return typeof held === 'object' && held !== null
        ? fieldsFromJson(held as Record<string, unknown>, Object.keys(held), budget)
        : wrong(tag, 'an object');
    default:
      return fieldsFromJson(record, names, budget);
  }
}

const NUMBERS: readonly unknown[] = ['NaN', 'Infinity', '-Infinity', '-0'];

function fieldsFromJson(record: Record<string, unknown>, names: readonly string[], budget: number): unknown {
  for (const name of names) record[name] = fromJson(record[name], budget - 1);
  return record;
}

function wrong(tag: string, expected: string): never {
  throw new Error(`the value of "${tag}" must be ${expected}`);
}
