/**
 * The large records of a run, such as a field of an actor that serves as a map. A step writes such a record whole, but changes
 * little of it. So it goes to the simulated disk as it is, and only its new parts are checked. A start gets the copy that a real
 * disk would give.
 *
 * This needs states that never change in place. The guard uses it only where it checks that, or where a sweep already relies on it.
 */

import { isPlainFields, namesToVisit } from '../../core/data/field-changes.js';
import { changedIndexes, LONG_LIST } from '../../core/data/list-changes.js';
import { COLD_PREFIX, type Boot } from '../../core/machine/machine.js';
import type { Carrier } from '../world/encoding.js';
import { isAsItsCopy } from '../world/plain-data.js';

const DEEPEST = 32;

export class LargeRecords {
  /** By node and key: the latest value that was stored without a copy. */
  readonly #latest = new Map<string, unknown>();

  /** @param takesCollections whether the codec keeps a `Map`, a `Set` and `undefined`. */
  constructor(readonly takesCollections: boolean) {}

  /** Whether the value may be stored without a copy. */
  admits(node: number, key: string, value: unknown): boolean {
    // A cold record is read without a start.
    if (typeof value !== 'object' || value === null || key.startsWith(COLD_PREFIX)) return false;
    const place = `${node} ${key}`;
    const before = this.#latest.get(place);
    if (before === undefined && partsLeft(value, LONG_LIST) > 0) return false;
    if (!this.#isData(value, before, 0)) return false;
    this.#latest.set(place, value);
    return true;
  }

  /** Copies the records of a start that may have been stored without a copy. */
  withCopies<Stored>(node: number, boot: Boot<Stored>, carrier: Carrier): Boot<Stored> {
    if (this.#latest.size === 0) return boot;
    const stored = boot.stored.map((record) =>
      this.#latest.has(`${node} ${record.key}`)
        ? { ...record, value: carrier(record.value, 'the value') as Stored }
        : record,
    );
    return { ...boot, stored };
  }

  /** Whether a copy would have the same contents. @param before a value for which that holds, or undefined. */
  #isData(value: unknown, before: unknown, depth: number): boolean {
    if (value === undefined) return this.takesCollections;
    if (typeof value !== 'object' || value === null) return isAsItsCopy(value);
    if (value === before) return true;
    if (depth > DEEPEST) return false;
    const isData = (part: unknown, was?: unknown): boolean => this.#isData(part, was, depth + 1);
    if (isPlainFields(value)) {
      const was = isPlainFields(before) ? before : {};
      return namesToVisit(was, value).every((name) => name !== '__proto__' && isData(value[name], was[name]));
    }
    const prototype: unknown = Object.getPrototypeOf(value);
    if (prototype === Array.prototype) {
      const [was, is] = [Array.isArray(before) ? before : [], value as readonly unknown[]];
      for (let i = was.length; i < is.length; i += 1) if (!isData(is[i])) return false;
      return changedIndexes(was, is).every((i) => isData(is[i], was[i]));
    }
    if (!this.takesCollections) return false;
    if (prototype === Set.prototype) return [...(value as Set<unknown>)].every((item) => isData(item));
    if (prototype !== Map.prototype) return false;
    const was = before instanceof Map ? before : undefined;
    for (const [key, item] of value as Map<unknown, unknown>)
      if (!isData(key) || !isData(item, was?.get(key))) return false;
    return true;
  }
}

/** Counts `most` down by the parts of a value, and stops at 0. */
function partsLeft(value: unknown, most: number): number {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return most;
  const parts = value instanceof Map || value instanceof Set ? value.values() : Object.values(value);
  let left = most;
  for (const part of parts) if (left <= 0 || (left = partsLeft(part, left - 1)) <= 0) return 0;
  return left;
}
