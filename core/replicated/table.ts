/** A persistent map from text to text that keeps the order of insertion, as a `Map` does. It knows its size and its digest. */

import {
  emptyOrderedMap,
  mapDelete,
  mapForEach,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../collections/ordered-map.js';
import { mixText } from '../data/digest.js';

export interface Row {
  readonly key: string;
  readonly value: string;
  /** Sorts the rows. It differs between nodes, because a snapshot numbers the rows anew. */
  readonly place: string;
}

export interface Table {
  readonly rows: OrderedMap<Row>;
  /** The keys by place. A changed value replaces its leaf here too, which `cells.ts` relies on. */
  readonly order: OrderedMap<string>;
  readonly insertions: number;
  readonly bytes: number;
  /** The sum of the digests of the rows. */
  readonly digest: number;
}

export const EMPTY_TABLE: Table = {
  rows: emptyOrderedMap(),
  order: emptyOrderedMap(),
  insertions: 0,
  bytes: 0,
  digest: 0,
};

/** What a row counts besides its texts, so that the limit of a state also bounds the memory of many small rows. */
const ROW_BYTES = 64;

export function bytesOfRow(row: Row | undefined): number {
  return row === undefined ? 0 : ROW_BYTES + row.key.length + row.value.length;
}

function digestOfRow(row: Row | undefined): number {
  return row === undefined ? 0 : mixText(mixText(0, row.key), row.value);
}

export function valueIn({ rows }: Table, key: string): string | undefined {
  return mapGet(rows, key)?.value;
}

/** A key that exists keeps its place. */
export function withRow(table: Table, key: string, value: string): Table {
  const old = mapGet(table.rows, key);
  if (old?.value === value) return table;
  const row = {
    key: old?.key ?? key,
    value,
    place: old?.place ?? table.insertions.toString(36).padStart(11, '0'),
  };
  return {
    rows: mapSet(table.rows, key, row),
    order: mapSet(table.order, row.place, row.key),
    insertions: table.insertions + (old === undefined ? 1 : 0),
    bytes: table.bytes + bytesOfRow(row) - bytesOfRow(old),
    digest: (table.digest + digestOfRow(row) - digestOfRow(old)) | 0,
  };
}

export function withoutRow(table: Table, key: string): Table {
  const old = mapGet(table.rows, key);
  if (old === undefined) return table;
  return {
    rows: mapDelete(table.rows, key),
    order: mapDelete(table.order, old.place),
    insertions: table.insertions,
    bytes: table.bytes - bytesOfRow(old),
    digest: (table.digest - digestOfRow(old)) | 0,
  };
}

/** The first row behind this place. The empty place is before all rows. */
export function rowAfter({ rows, order }: Table, place: string): Row | undefined {
  let found: Row | undefined;
  mapForEach(
    order,
    (at, key) => {
      if (at !== place) found = mapGet(rows, key);
      return found === undefined;
    },
    place,
  );
  return found;
}

/** The first row in the order of the keys whose key has this prefix. */
export function firstWithPrefix({ rows }: Table, prefix: string): Row | undefined {
  let found: Row | undefined;
  mapForEach(
    rows,
    (key, row) => {
      if (key.startsWith(prefix)) found = row;
      return false;
    },
    prefix,
  );
  return found;
}

/** In the order of insertion. */
export function rowsOf({ rows, order }: Table): readonly Row[] {
  const all: Row[] = [];
  mapForEach(order, (_, key) => void all.push(mapGet(rows, key) as Row));
  return all;
}
