/** Inspects the arguments of a check. It runs none of the user's code: it calls no getter, and does not look into a proxy. */

import { types } from 'node:util';
import { StoredMap } from '../../../../core/replicated/stored-map.js';
import { ITEMS, VALUES, type Path } from './source-reads.js';

const MAX_VALUES = 10_000;
const SEARCH = { depth: 4, objects: 200 };

/** The values at a path. Undefined if there are too many, or some cannot be inspected. */
export function valuesAt(given: readonly unknown[], path: Path): readonly unknown[] | undefined {
  let values: readonly unknown[] = [given];
  for (const step of path) {
    const next: unknown[] = [];
    for (const value of values) {
      if (!isObject(value)) continue;
      const parts = partsOf(value, step);
      if (parts === undefined) return undefined;
      for (const part of parts) if (types.isProxy(part) || next.push(part) > MAX_VALUES) return undefined;
    }
    values = next;
  }
  return values;
}

function partsOf(value: object, step: string): Iterable<unknown> | undefined {
  if (step !== ITEMS && step !== VALUES) {
    const field = Object.getOwnPropertyDescriptor(value, step);
    if (field === undefined) return step in value ? undefined : [];
    return 'value' in field ? [field.value] : undefined;
  }
  // Its entries are not in the base class.
  if (value instanceof StoredMap) return step === ITEMS ? value.entries() : value.values();
  if (types.isMap(value))
    return step === ITEMS ? Map.prototype.entries.call(value) : Map.prototype.values.call(value);
  if (types.isSet(value)) return Set.prototype.values.call(value);
  if (Array.isArray(value)) return Array.prototype.values.call(value);
  // The results of another class's `get` or iterator are unknown.
  if (!isPlain(value)) return undefined;
  return step === ITEMS ? [] : Object.keys(value).map((name) => ownValue(value, name));
}

/** The path to a nested field of this name, such as `actors.voter.role`. */
export function findBelow(top: object, name: string): string | undefined {
  const queue = [{ value: top, way: [] as readonly string[] }];
  for (const { value, way } of queue) {
    if (Object.hasOwn(value, name)) return [...way, name].join('.');
    for (const field of way.length < SEARCH.depth ? fieldsOf(value) : []) {
      const part = ownValue(value, field);
      if (isObject(part) && !types.isProxy(part) && queue.length < SEARCH.objects)
        queue.push({ value: part, way: [...way, field] });
    }
  }
  return undefined;
}

export function fieldsOf(value: object): readonly string[] {
  if (isMapOrSet(value)) return ['size'];
  return Array.isArray(value) || ArrayBuffer.isView(value) ? ['length'] : Object.keys(value);
}

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

export function isMapOrSet(value: unknown): boolean {
  return types.isMap(value) || types.isSet(value);
}

function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

function ownValue(value: object, name: string): unknown {
  return Object.getOwnPropertyDescriptor(value, name)?.value;
}
