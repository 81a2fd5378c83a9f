/** Copies decoded values, and tells whether a copy was changed. Both cost far less than decoding and encoding. */

import { dateAt, isDate } from '../data/date.js';

type Fields = Record<string, unknown>;

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

/** @param value what `readValue` gave. */
export function copyOf(value: unknown): unknown {
  if (!isObject(value)) return value;
  if (Array.isArray(value)) return value.map(copyOf);
  if (value instanceof Uint8Array) return Uint8Array.from(value);
  if (value instanceof Map) return new Map(copyOf([...value]) as [unknown, unknown][]);
  if (value instanceof Set) return new Set([...value].map(copyOf));
  if (Object.getPrototypeOf(value) !== Object.prototype && isDate(value)) return dateAt(value.getTime());
  const copy: Fields = { ...value };
  for (const name of Object.keys(copy)) if (isObject(copy[name])) copy[name] = copyOf(copy[name]);
  return copy;
}

/** True only if both have the same encoding. @param original what `readValue` gave. */
export function isUnchanged(original: unknown, copy: unknown): boolean {
  if (!isObject(original) || !isObject(copy)) return Object.is(original, copy);
  const prototype: unknown = Object.getPrototypeOf(original);
  if (prototype !== Object.getPrototypeOf(copy)) return false;
  if (prototype === Object.prototype) return haveSameFields(original as Fields, copy as Fields);
  if (isDate(original)) return isDate(copy) && original.getTime() === copy.getTime();
  if (!(Symbol.iterator in original)) return false;
  const before = [...(original as Iterable<unknown>)];
  const after = [...(copy as Iterable<unknown>)];
  return before.length === after.length && before.every((item, i) => isUnchanged(item, after[i]));
}

function haveSameFields(original: Fields, copy: Fields): boolean {
  const names = Object.keys(original);
  const others = Object.keys(copy);
  return (
    names.length === others.length &&
    names.every((name, i) => name === others[i] && isUnchanged(original[name], copy[name]))
  );
}
