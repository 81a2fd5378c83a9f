/**
 * The decoded rows of a table, for scans. They are kept for each leaf of the table's order, as long as that leaf is in use. So a scan
 * decodes only the rows that have changed since the last one, and sometimes their neighbours. A user's code gets copies, and never a kept value.
 */

import { mapGet } from '../collections/ordered-map.js';
import { childFor, isBranch, type Leaf, type TreeNode } from '../collections/tree-node.js';
import { copyOf, isObject } from '../data/copies.js';
import { readValue } from '../data/tagged-json.js';
import type { Row, Table } from './table.js';

export interface Cell {
  readonly row: Row;
  readonly key: unknown;
  /** Undefined until the first use, and for a long row. */
  value: unknown;
  /** The value is a plain object without objects in it. */
  isFlat: boolean;
}

/** Longer rows are decoded at each use, because the heap would hold their texts twice. */
const LONGEST_KEPT = 1_024;

const kept = new WeakMap<Leaf<string>, readonly Cell[]>();
/** By the first row of a leaf: the cells of an earlier form of that leaf. An entry for each row would slow a first scan down. */
const earlier = new WeakMap<Row, readonly Cell[]>();

/** Like the iterator of a `Map`, it sees the changes that are made meanwhile. */
export class Scan<Item> {
  #cells: readonly Cell[] | undefined = [];
  #next = 0;
  #table: Table | undefined;
  readonly #tableNow: () => Table;
  readonly #itemOf: (cell: Cell) => Item;

  constructor(tableNow: () => Table, itemOf: (cell: Cell) => Item) {
    this.#tableNow = tableNow;
    this.#itemOf = itemOf;
  }

  next(): IteratorResult<Item, undefined> {
    const cell = this.#nextCell();
    return { done: cell === undefined, value: cell && this.#itemOf(cell) } as IteratorResult<Item, undefined>;
  }

  #nextCell(): Cell | undefined {
    const table = this.#tableNow();
    while (this.#cells !== undefined) {
      if (this.#next < this.#cells.length) {
        const cell = this.#cells[this.#next++] as Cell;
        if (table === this.#table || mapGet(table.rows, cell.row.key)?.place === cell.row.place) return cell;
      } else {
        this.#cells = cellsAfter(table, this.#cells.at(-1)?.row.place ?? '');
        this.#next = 0;
        this.#table = table;
      }
    }
    return undefined;
  }
}

// This gives it `Symbol.iterator`, and methods such as `filter` where the engine has them.
Object.setPrototypeOf(Scan.prototype, Object.getPrototypeOf(Object.getPrototypeOf([].values())) as object);

/** The next few rows behind this place. Undefined at the end. */
function cellsAfter({ rows, order }: Table, place: string): readonly Cell[] | undefined {
  const leaf = leafAfter(order.root, place);
  if (leaf === undefined) return undefined;
  let cells = kept.get(leaf);
  if (cells === undefined) {
    cells = cellsOf(leaf.values.map((key) => mapGet(rows, key) as Row));
    kept.set(leaf, cells);
  }
  return (leaf.keys[0] as string) > place ? cells : cells.filter(({ row }) => row.place > place);
}

function cellsOf(rows: readonly Row[]): readonly Cell[] {
  const first = rows[0] as Row;
  const known = earlier.get(first);
  const cells = rows.map(
    (row) =>
      known?.find((cell) => cell.row === row) ?? {
        row,
        key: readValue(row.key),
        value: undefined,
        isFlat: false,
      },
  );
  // It keeps replaced rows in memory until the next scan.
  if (rows.every(({ value }) => value.length <= LONGEST_KEPT)) earlier.set(first, cells);
  return cells;
}

function leafAfter(node: TreeNode<string>, place: string): Leaf<string> | undefined {
  if (!isBranch(node)) return (node.keys?.at(-1) ?? '') > place ? (node as Leaf<string>) : undefined;
  for (let i = childFor(node.keys, place); i < node.children.length; i += 1) {
    const leaf = leafAfter(node.children[i] as TreeNode<string>, place);
    if (leaf !== undefined) return leaf;
  }
  return undefined;
}

/** A value that the caller may change. */
export function valueOf(cell: Cell): unknown {
  if (cell.value === undefined) {
    const value = readValue(cell.row.value);
    if (cell.row.value.length > LONGEST_KEPT) return value;
    cell.value = value;
    cell.isFlat =
      isObject(value) &&
      Object.getPrototypeOf(value) === Object.prototype &&
      !Object.values(value).some(isObject);
  }
  if (typeof cell.value !== 'object') return cell.value;
  return cell.isFlat ? { ...(cell.value as object) } : copyOf(cell.value);
}
