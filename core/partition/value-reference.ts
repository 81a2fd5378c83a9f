/**
 * References to separated values (key-value separation: WiscKey, Lu et al., 2016; Bitcask).
 *
 * The state has only the length and the digest of a large value, and the index of the entry that wrote it. The node
 * stores the bytes, in memory or on disk. Commands compare values by their digests, so a command has the same effect
 * on every replica, whether the bytes are in memory or not.
 */

import { equalBytes } from '../data/equal-bytes.js';
import { sha256 } from '../collections/sha256.js';
import { ImpossibleState } from '../machine/assert.js';
import type { LogIndex } from '../machine/units.js';
import type { KeptValue, ValueReference } from '../operations/entries.js';
import type { Value } from '../operations/key-value-command.js';

export function isReference(value: KeptValue): value is ValueReference {
  return value !== null && !(value instanceof Uint8Array);
}

/** The stored form of a value that the entry at `index` writes: a reference if the value has at least `separateFrom` bytes. */
export function keptValue(value: Value, index: LogIndex, separateFrom: number): KeptValue {
  if (value === null || value.length < separateFrom) return value;
  return { index, bytes: value.length, digest: sha256(value) };
}

/** Returns the bytes of a reference, for a read. */
export type ValueOf = (reference: ValueReference) => Uint8Array;

/** For states without separated values. */
export const NOTHING_APART: ValueOf = ({ index }) => {
  throw new ImpossibleState(
    `the value of index ${index} is stored separately, and this reader cannot load it`,
  );
};

/** A value as a read returns it. */
export function shownValue(value: KeptValue, valueOf: ValueOf): Value {
  return isReference(value) ? valueOf(value) : value;
}

/** The length of a value in bytes, wherever it is stored. */
export function sizeOf(value: KeptValue): number {
  if (value === null) return 0;
  return isReference(value) ? value.bytes : value.length;
}

/** Whether these are the bytes of the reference. */
export function isValueOf({ bytes, digest }: ValueReference, value: Uint8Array): boolean {
  return value.length === bytes && sha256(value) === digest;
}

/** Whether a stored value is equal to a given one. */
export function keptEquals(kept: KeptValue, value: Value): boolean {
  if (!isReference(kept)) return valuesEqual(kept, value);
  return value !== null && isValueOf(kept, value);
}

export function valuesEqual(a: Value, b: Value): boolean {
  if (a === null || b === null) return a === b;
  return equalBytes(a, b);
}
