/** Deep copies of data. A copy is a tree, as stored data is: an object that is in two places becomes two objects. */

import { dateAt, isDate } from './date.js';

type Fields = Record<string, unknown>;

/** A value that is changed in place, and has no other values in it. */
export type Leaf = Date | ArrayBuffer | ArrayBufferView;

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

export function isLeaf(value: object): value is Leaf {
  if (Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype) return false;
  return ArrayBuffer.isView(value) || value instanceof ArrayBuffer || isDate(value);
}

/**
 * An instance of another class is not copied.
 *
 * @param replace may give the copy of an object in place of this function.
 */
export function copyOf<Value>(value: Value, replace?: (part: object) => object | undefined): Value {
  return isObject(value) ? ((replace?.(value) ?? copyOfObject(value, replace)) as Value) : value;
}

function copyOfObject(value: object, replace: ((part: object) => object | undefined) | undefined): object {
  if (Array.isArray(value)) return value.map((item: unknown) => copyOf(item, replace));
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === null) return withCopies(Object.assign(Object.create(null) as Fields, value), replace);
  // The prototype may be that of another realm.
  if (prototype === Object.prototype || Object.getPrototypeOf(prototype) === null)
    return withCopies({ ...value }, replace);
  if (value instanceof Map) return new Map(copyOf([...(value as Map<unknown, unknown>)], replace));
  if (value instanceof Set) return new Set(copyOf([...(value as Set<unknown>)], replace));
  return isLeaf(value) ? copyOfLeaf(value) : value;
}

function withCopies(fields: Fields, replace: ((part: object) => object | undefined) | undefined): Fields {
  for (const name of Object.keys(fields))
    if (isObject(fields[name])) fields[name] = copyOf(fields[name], replace);
  return fields;
}

function copyOfLeaf(leaf: Leaf): Leaf {
  if (leaf instanceof ArrayBuffer) return leaf.slice(0);
  if (leaf instanceof DataView) return new DataView(bytesIn(leaf).slice().buffer);
  // This method serves each typed array, and keeps its class. The `slice` of a `Buffer` would share the memory.
  return ArrayBuffer.isView(leaf) ? Uint8Array.prototype.slice.call(leaf) : dateAt(leaf.getTime());
}

/** The same memory, byte by byte. */
export function bytesIn(binary: ArrayBuffer | ArrayBufferView): Uint8Array {
  return ArrayBuffer.isView(binary)
    ? new Uint8Array(binary.buffer, binary.byteOffset, binary.byteLength)
    : new Uint8Array(binary);
}
