/** Compares data by its contents, so that a copy counts as its original. The order of fields and entries counts, as it does in storage. */

import { bytesIn } from './copies.js';
import { equalBytes } from './equal-bytes.js';
import { isDate } from './date.js';
import { mixBytes, mixText } from './digest.js';
import { fieldChanges, isPlainFields } from './field-changes.js';
import { changedIndexes } from './list-changes.js';

/** Beyond this depth, only the same object is equal. So a value may contain itself. */
const DEEPEST = 500;

/** An instance of a class equals only itself. Parts that the two values share cost nothing. */
export function isSameData(a: unknown, b: unknown, depth: number = 0): boolean {
  if (Object.is(a, b)) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (depth > DEEPEST || Object.getPrototypeOf(a) !== Object.getPrototypeOf(b)) return false;
  if (a instanceof Uint8Array) return equalBytes(a, b as Uint8Array);
  if (isBinary(a)) return equalBytes(bytesIn(a), bytesIn(b as typeof a));
  if ((a instanceof Map || a instanceof Set) && a.size !== (b as typeof a).size) return false;
  const [ofA, ofB] = [partsOf(a), partsOf(b)];
  if (ofA === undefined || ofA.length !== ofB?.length) return false;
  // Lists mostly change at their end.
  for (let i = ofA.length - 1; i >= 0; i -= 1) if (!isSameData(ofA[i], ofB[i], depth + 1)) return false;
  return true;
}

/** As `isSameData`, for a value that was made from the other. It looks only at the parts that were replaced. Neither may change later. */
export function isSameSuccessor(was: unknown, is: unknown, depth: number = 0): boolean {
  if (was === is || depth > DEEPEST) return Object.is(was, is);
  if (Array.isArray(was) && Array.isArray(is))
    return (
      was.length === is.length &&
      changedIndexes(was, is).every((i) => isSameSuccessor(was[i], is[i], depth + 1))
    );
  if (!isPlainFields(was) || !isPlainFields(is)) return isSameData(was, is, depth);
  const { hasSameNames, changed } = fieldChanges(was, is);
  return hasSameNames && changed.every((name) => isSameSuccessor(was[name], is[name], depth + 1));
}

/** A hash looks no deeper, which also ends a value that contains itself. */
const HASHED_LEVELS = 8;

/** Values for which `isSameData` holds have the same hash. */
export function hashOfData(value: unknown, levels: number = HASHED_LEVELS, hash: number = 0): number {
  if (typeof value !== 'object' || value === null) return mixText(hash, String(value));
  if (value instanceof Uint8Array) return mixBytes(hash, value);
  const parts = levels === 0 ? [] : (partsOf(value) ?? []);
  return parts.reduce<number>((sum, part) => hashOfData(part, levels - 1, sum), hash);
}

function isBinary(value: object): value is ArrayBuffer | ArrayBufferView {
  return ArrayBuffer.isView(value) || value instanceof ArrayBuffer;
}

/** Undefined for an instance of a class. */
function partsOf(value: object): readonly unknown[] | undefined {
  if (Array.isArray(value)) return value;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype || prototype === null) return [Object.keys(value), Object.values(value)];
  if (value instanceof Map) return [[...value.keys()], [...value.values()]];
  if (value instanceof Set) return [...value];
  return isDate(value) ? [value.getTime()] : undefined;
}
