/** Tells whether the copy of a decoded value was changed. That costs far less than encoding it. */

import { isObject } from '../data/copies.js';
import { isDate } from '../data/date.js';

type Fields = Record<string, unknown>;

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
