/**
 * Encodes values as JSON in which each distinct object is written once. That keeps an export small, because the states of a run
 * share most of their parts.
 */

import { isDate } from '../../../core/data/date.js';
import { writeValue } from '../../../core/data/tagged-json.js';
import type { Unfold } from '../../trace/show.js';

/** A JSON primitive, or the index of an entry of the pool. */
export type Pooled = string | number | boolean | null | readonly [place: number];

type Collection = 'List' | 'Queue' | 'Bag' | 'Record' | 'Table';

/**
 * An object in the pool. It refers only to earlier entries. A record or table has each key before its value. A long collection has
 * pieces in place of its items, and a piece has items or further pieces.
 */
export type PoolEntry = readonly [Collection | 'Piece', readonly Pooled[]] | readonly ['Other', string];

/** Values are cut off below this depth, which also ends cycles. */
const MAX_DEPTH = 100;
const CUT = '…';
/** The most items in an entry. The versions of a longer collection share its pieces. */
const PIECE = 32;

/** Creates a pool to which values are added. @param spend is called with the size of each new entry, and may throw to enforce a limit. */
export function createPool(
  unfold: Unfold,
  spend: (characters: number) => void,
): { readonly entries: readonly PoolEntry[]; readonly add: (value: unknown) => Pooled } {
  const entries: PoolEntry[] = [];
  const seen = new Map<unknown, Pooled>();
  const places = new Map<string, Pooled>();
  /** The latest piece that begins with each item. */
  const pieces = new Map<unknown, Piece>();

  function add(value: unknown, depth: number): Pooled {
    if (typeof value === 'string' || typeof value === 'boolean' || value === null) return value;
    if (typeof value === 'number' && Number.isFinite(value)) return value;
    if (typeof value === 'function' || typeof value === 'symbol') return `a ${typeof value}`;
    const known = seen.get(value);
    if (known !== undefined || depth > MAX_DEPTH) return known ?? CUT;
    seen.set(value, CUT);
    const pooled = intern(entryOf(value, (part) => add(part, depth + 1)));
    seen.set(value, pooled);
    return pooled;
  }

  function intern(entry: PoolEntry): Pooled {
    const text = JSON.stringify(entry);
    if (!places.has(text)) {
      spend(text.length);
      places.set(text, [entries.push(entry) - 1]);
    }
    return places.get(text) as Pooled;
  }

  function entryOf(value: unknown, inner: (part: unknown) => Pooled): PoolEntry {
    if (typeof value !== 'object' || value instanceof Uint8Array || isDate(value))
      return ['Other', writeValue(value)];
    const contents = unfold(value);
    if (contents?.type === 'Table') return ['Table', partsOf(flatPairs(contents.entries), inner)];
    if (contents !== undefined) return [contents.type, partsOf(contents.items, inner)];
    if (Array.isArray(value)) return ['List', partsOf(value, inner)];
    return ['Record', partsOf(flatPairs(Object.entries(value as object)), inner)];
  }

  /** A known piece is found at any position, so an item that is added or removed changes only the piece around it. */
  function partsOf(items: readonly unknown[], inner: (part: unknown) => Pooled): readonly Pooled[] {
    if (items.length <= PIECE) return Array.from(items, inner);
    const knownAt = (at: number): Piece | undefined => {
      const known = pieces.get(items[at]);
      const fits = known !== undefined && at + known.items.length <= items.length;
      return fits && known.items.every((item, i) => Object.is(item, items[at + i])) ? known : undefined;
    };
    const parts: Pooled[] = [];
    for (let from = 0; from < items.length;) {
      let piece = knownAt(from);
      if (piece === undefined) {
        let to = from + 1;
        while (to < Math.min(items.length, from + PIECE) && knownAt(to) === undefined) to += 1;
        const own = items.slice(from, to);
        piece = { items: own, pooled: intern(['Piece', Array.from(own, inner)]) };
        if (own.length > PIECE / 2) pieces.set(items[from], piece);
      }
      parts.push(piece.pooled);
      from += piece.items.length;
    }
    return partsOf(parts, (part) => part as Pooled);
  }

  return { entries, add: (value) => add(value, 0) };
}

interface Piece {
  readonly items: readonly unknown[];
  readonly pooled: Pooled;
}

/** Several times faster than `flat`. */
function flatPairs(pairs: readonly (readonly [unknown, unknown])[]): readonly unknown[] {
  const items: unknown[] = [];
  for (const [key, value] of pairs) items.push(key, value);
  return items;
}
