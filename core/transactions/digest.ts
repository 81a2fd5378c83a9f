/** A digest of an operation, which distinguishes a repetition from another operation with the same id. */

import { finish, mixBytes, mixNumber, mixText } from '../data/digest.js';
import type { SessionOperation } from './calls.js';

/** 64 bits, from the type and all fields. */
export function digestOf(operation: SessionOperation): string {
  const halves = [mixAny(0, operation), mixAny(0x5bd1_e995, operation)];
  return halves.map((half) => finish(half).toString(16).padStart(8, '0')).join('');
}

/** Mixes fields in the order of their names, so that the order of construction does not matter. */
function mixAny(digest: number, value: unknown): number {
  if (value instanceof Uint8Array) return mixBytes(mixText(digest, 'bytes'), value);
  if (typeof value === 'number') return mixNumber(mixText(digest, 'number'), value);
  if (typeof value !== 'object' || value === null) return mixText(digest, `${typeof value} ${String(value)}`);
  let mixed = digest;
  for (const [name, field] of Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (field !== undefined) mixed = mixAny(mixText(mixed, name), field);
  }
  return mixed;
}
