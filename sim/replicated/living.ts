/** The model's values, with what storage loses of them: the class of a `Buffer` or of a collection, getters, and a missing prototype. */

import { isObject } from '../../core/data/copies.js';
import { dateAt, isDate } from '../../core/data/date.js';
import { isPlainObject } from '../../core/replicated/contents.js';

/** A deep copy that behaves as the original does. An instance of any other class is not copied. */
export function livingCopy<Value>(value: Value, copies: Map<object, object> = new Map()): Value {
  if (!isObject(value)) return value;
  if (copies.has(value)) return copies.get(value) as Value;
  const copy = emptyLike(value);
  if (copy === undefined) return value;
  copies.set(value, copy);
  const inner = (item: unknown): unknown => livingCopy(item, copies);
  if (value instanceof Map)
    for (const [key, item] of value) (copy as typeof value).set(inner(key), inner(item));
  if (value instanceof Set) for (const item of value) (copy as typeof value).add(inner(item));
  for (const name of value instanceof Uint8Array ? [] : Object.keys(value)) {
    const field = Object.getOwnPropertyDescriptor(value, name) as PropertyDescriptor;
    if (!('value' in field)) Object.defineProperty(copy, name, field);
    else if (name === '__proto__') Object.defineProperty(copy, name, { ...field, value: inner(field.value) });
    else Reflect.set(copy, name, inner(field.value));
  }
  return Object.setPrototypeOf(copy, Object.getPrototypeOf(value) as object | null) as Value;
}

function emptyLike(value: object): object | undefined {
  if (Array.isArray(value)) return Array.from({ length: value.length });
  if (isPlainObject(value)) return {};
  if (value instanceof Map) return new Map();
  if (value instanceof Set) return new Set();
  if (value instanceof Uint8Array) return Uint8Array.from(value);
  return isDate(value) ? dateAt(value.getTime()) : undefined;
}

/** Names the first part of a storable value that a node gives back as something else. */
export function whatIsLost(value: unknown, path: string = 'state'): string | undefined {
  if (!isObject(value)) return undefined;
  if (Object.getPrototypeOf(value) === null)
    return `${path} has no prototype, and a node gives it back as an ordinary object`;
  const kind = [Array, Map, Set, Uint8Array].find((each) => value instanceof each);
  if (kind !== undefined && Object.getPrototypeOf(value) !== kind.prototype)
    return `${path} is a ${value.constructor.name}, and a node gives it back as a plain ${kind.name}`;
  if (kind === Uint8Array) return undefined;
  for (const item of kind === undefined ? [] : (value as Set<unknown>).values()) {
    const lost = whatIsLost(item, `${path}[…]`);
    if (lost !== undefined) return lost;
  }
  for (const name of kind === undefined ? Object.keys(value) : []) {
    const field = Object.getOwnPropertyDescriptor(value, name) as PropertyDescriptor;
    const lost =
      'value' in field
        ? whatIsLost(field.value, `${path}.${name}`)
        : `${path}.${name} is a getter, and a node keeps only its value`;
    if (lost !== undefined) return lost;
  }
  return undefined;
}
