/** Deeply freezes plain data, and makes mutable copies of frozen data. */

import { dateAt, isDate } from '../../core/data/date.js';
import { namesToVisit, type Fields } from '../../core/data/field-changes.js';
import { changedIndexes, LONG_LIST } from '../../core/data/list-changes.js';

/**
 * Freezes a value and all plain objects and arrays in it, and returns it. An object that is already frozen is assumed to be
 * deeply frozen. States share most of their structure, so only new parts cost anything. Instances of classes are not frozen.
 *
 * @param before the value that this one was made from. If that is frozen, the parts that the two share are not looked at.
 */
export function freezeDeep<T>(value: T, before?: unknown): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value) || !isPlain(value)) return value;
  const hasBefore =
    typeof before === 'object' && before !== null && Object.isFrozen(before) && isPlain(before);
  if (Array.isArray(value)) freezeList(value, hasBefore && Array.isArray(before) ? before : []);
  else freezeFields(value as Fields, hasBefore ? (before as Fields) : undefined);
  return value;
}

/** Like `freezeList`, it freezes before it descends, so that a cyclic value ends the recursion. */
function freezeFields(fields: Fields, before: Fields | undefined): void {
  Object.freeze(fields);
  if (before === undefined) for (const item of Object.values(fields)) freezeDeep(item);
  else for (const name of namesToVisit(before, fields)) freezePart(fields[name], before[name]);
}

function freezeList(list: readonly unknown[], before: readonly unknown[]): void {
  const changed = before.length < LONG_LIST ? undefined : changedIndexes(before, list);
  Object.freeze(list);
  for (const i of changed ?? []) freezeDeep(list[i], before[i]);
  for (let i = changed === undefined ? 0 : before.length; i < list.length; i += 1)
    freezePart(list[i], before[i]);
}

function freezePart(part: unknown, before: unknown): void {
  if (part !== before) freezeDeep(part, before);
}

function isPlain(value: object): boolean {
  if (Array.isArray(value)) return true;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || prototype === Object.prototype;
}

/** A copy in which every plain object, list, `Date`, `Map`, `Set` and byte array is a new one. */
export function thawedCopy(value: unknown, copies = new Map<object, unknown>()): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const known = copies.get(value);
  if (known !== undefined) return known;
  if (value instanceof Uint8Array) return Uint8Array.from(value);
  if (isDate(value)) return dateAt(value.getTime());
  if (value instanceof Map) {
    const copy = new Map<unknown, unknown>();
    copies.set(value, copy);
    for (const [key, item] of value) copy.set(thawedCopy(key, copies), thawedCopy(item, copies));
    return copy;
  }
  if (value instanceof Set) {
    const copy = new Set<unknown>();
    copies.set(value, copy);
    for (const item of value) copy.add(thawedCopy(item, copies));
    return copy;
  }
  if (!isPlain(value)) return value;
  if (Array.isArray(value)) {
    const copy: unknown[] = [...(value as readonly unknown[])];
    copies.set(value, copy);
    for (let i = 0; i < copy.length; i += 1)
      if (typeof copy[i] === 'object') copy[i] = thawedCopy(copy[i], copies);
    return copy;
  }
  const copy: Record<string, unknown> = {};
  copies.set(value, copy);
  for (const name of Object.keys(value)) {
    const item = (value as Fields)[name];
    if (name !== '__proto__') copy[name] = thawedCopy(item, copies);
    else
      Object.defineProperty(copy, name, {
        value: thawedCopy(item, copies),
        writable: true,
        enumerable: true,
        configurable: true,
      });
  }
  return copy;
}
