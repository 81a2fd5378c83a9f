/**
 * Where a plain object differs from the one that it was made from. An object that serves as a map is slow to list, and several
 * layers ask in each step what is new. So a large one is listed and compared once, as `list-changes.ts` does for lists.
 */

import { LONG_LIST } from './list-changes.js';

export type Fields = Readonly<Record<string, unknown>>;

export interface FieldChanges {
  /** The fields that are new, or whose values are not the same objects or scalars as before. */
  readonly changed: readonly string[];
  /** Whether both objects have the same names in the same order. */
  readonly hasSameNames: boolean;
}

interface Listed {
  readonly names: readonly string[];
  readonly values: readonly unknown[];
}

/** The latest comparison of each large object. An entry is removed when its object gets a successor, so old objects form no chain. */
const compared = new WeakMap<Fields, Listed & FieldChanges & { readonly before: Fields }>();

/** Neither object may change later. */
export function fieldChanges(before: Fields, after: Fields): FieldChanges {
  const known = compared.get(after);
  if (known?.before === before) return known;
  const was = compared.get(before) ?? list(before);
  const { names, values } = known ?? list(after);
  const changed: string[] = [];
  let hasSameNames = names.length === was.names.length;
  for (let i = 0; i < names.length; i += 1) {
    const name = names[i] as string;
    const isInPlace = name === was.names[i];
    hasSameNames &&= isInPlace;
    const isKept = isInPlace || Object.hasOwn(before, name);
    if (!isKept || !Object.is(isInPlace ? was.values[i] : before[name], values[i])) changed.push(name);
  }
  if (names.length >= LONG_LIST) {
    compared.delete(before);
    compared.set(after, { before, names, values, changed, hasSameNames });
  }
  return { changed, hasSameNames };
}

/** The names of the fields of `after` that may be new or changed. For a small object, that is cheaper than `fieldChanges`. */
export function namesToVisit(before: Fields, after: Fields): readonly string[] {
  if (compared.has(after) || compared.has(before)) return fieldChanges(before, after).changed;
  const names = Object.keys(after);
  return names.length < LONG_LIST ? names : fieldChanges(before, after).changed;
}

export function isPlainFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}

function list(fields: Fields): Listed {
  const names = Object.keys(fields);
  return { names, values: names.map((name) => fields[name]) };
}
