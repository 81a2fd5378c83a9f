/** Decodes the values of `value-pool.ts`. A long collection is put together only when it is read, because a run has many versions of it. */

import { readValue } from '../../../core/data/tagged-json.js';
import type { Unfold } from '../../trace/show.js';
import type { Contents } from '../../trace/subject.js';
import type { PoolEntry, Pooled } from './value-pool.js';

/** How many long lists and records are kept. */
const MAX_JOINED = 256;

/** A table, queue or bag is decoded as an empty placeholder object, for which the returned `unfold` gives the contents. */
export function readPool(entries: readonly PoolEntry[]): {
  readonly valueOf: (pooled: Pooled) => unknown;
  readonly unfold: Unfold;
} {
  const [values, joined] = [new Map<PoolEntry, unknown>(), new Map<PoolEntry, unknown>()];
  const collections = new Map<unknown, () => Contents>();
  const entryOf = (pooled: Pooled | undefined): PoolEntry | undefined =>
    typeof pooled === 'object' && pooled !== null ? entries[pooled[0]] : undefined;
  const isLong = (entry: PoolEntry | undefined): boolean =>
    (entry?.[0] === 'List' || entry?.[0] === 'Record') && entryOf(entry[1][0])?.[0] === 'Piece';

  function valueOf(pooled: Pooled): unknown {
    const entry = entryOf(pooled);
    if (entry === undefined) return pooled;
    const kept = isLong(entry) ? joined : values;
    if (!kept.has(entry)) kept.set(entry, read(entry));
    if (joined.size > MAX_JOINED) joined.delete(joined.keys().next().value as PoolEntry);
    return kept.get(entry);
  }

  function itemsOf(parts: readonly Pooled[], items: Pooled[] = []): readonly Pooled[] {
    for (const part of parts) {
      const entry = entryOf(part);
      if (entry?.[0] === 'Piece') itemsOf(entry[1], items);
      else items.push(part);
    }
    return items;
  }

  function pairsOf(parts: readonly Pooled[]): readonly (readonly [string | number, Pooled])[] {
    const items = itemsOf(parts);
    return Array.from({ length: items.length / 2 }, (_, i) => [
      items[2 * i] as string | number,
      items[2 * i + 1] as Pooled,
    ]);
  }

  function filled(target: object, fields: Iterable<readonly [string | number, Pooled]>): object {
    for (const [key, part] of fields) {
      const field = isLong(entryOf(part)) ? { get: () => valueOf(part) } : { value: valueOf(part) };
      Object.defineProperty(target, key, { ...field, enumerable: true });
    }
    return target;
  }

  function folded(contents: () => Contents): object {
    const value = {};
    collections.set(value, contents);
    return value;
  }

  function read([type, parts]: PoolEntry): unknown {
    switch (type) {
      case 'Other':
        return readValue(parts);
      case 'Piece':
      case 'List': {
        const items = itemsOf(parts);
        return items.some((item) => isLong(entryOf(item))) ? filled([], items.entries()) : items.map(valueOf);
      }
      case 'Record':
        return filled({}, pairsOf(parts));
      case 'Queue':
      case 'Bag':
        return folded(() => ({ type, items: itemsOf(parts).map(valueOf) }));
      case 'Table':
        return folded(() => ({ type, entries: pairsOf(parts).map(([key, part]) => [key, valueOf(part)]) }));
    }
  }

  return { valueOf, unfold: (value) => collections.get(value)?.() };
}
