/**
 * The `Map` that a user's function sees in place of a table. It decodes an entry at its first use, so a command costs only the
 * entries that it touches. The base class holds the decoded entries, where a debugger shows them.
 */

import { spend, type Budget } from '../data/budget.js';
import { isObject } from '../data/copies.js';
import { readValue, writeValue } from '../data/tagged-json.js';
import { Scan, valueOf, type Cell } from './cells.js';
import { isUnchanged } from './unchanged.js';
import { ENTRIES_IN, keysIn, spanOf, type KeyRange } from './key-ranges.js';
import { encodeWithin, MAX_VALUE_BYTES, NotStorable } from './limits.js';
import { EMPTY_TABLE, valueIn, withoutRow, withRow, type Table } from './table.js';
import type { Observe } from './touches.js';

/** An entry with this key makes `structuredClone` throw, which would otherwise copy only the decoded entries. */
const NOT_CLONED = Symbol('a Map of the state, which needs new Map(map) first,');

/** A scan tells its progress after this many rows, and the entries from this size on. */
const TOLD_ROWS = 8;
const TOLD_BYTES = 256;

/** The rows that turn an earlier table into `table`. A null removes the row. */
export interface Closed {
  readonly table: Table;
  /** The name that the earlier table had in the state; null for an empty one. */
  readonly base: string | null;
  readonly rows: readonly (readonly [key: string, value: string | null])[];
}

/** An object that a scan gave to the user's code, which may change it. */
interface Loan {
  readonly cell: Cell;
  readonly copy: object;
}

export class StoredMap extends Map<unknown, unknown> {
  /** Has all keys. The values of the decoded entries and of the loans are outdated. */
  #table: Table;
  #base: string | null;
  #removed: Set<string> | undefined;
  /** No key is both here and in the base class. It is a list until a key is looked up, which a plain scan never does. */
  #loans: Loan[] | Map<unknown, Loan> = [];
  #scans = 0;
  /** Until then, a scan need not look into the base class. */
  #hasDecoded = false;
  readonly #name: string;
  #observe: Observe | undefined;

  constructor(table: Table, name: string) {
    super();
    this.#name = name;
    this.#table = table;
    this.#base = name;
    super.set(NOT_CLONED, undefined);
  }

  /** Tells each later use. */
  observeWith(observe: Observe | undefined): void {
    this.#observe = observe;
  }

  [ENTRIES_IN](range: KeyRange): [string, unknown][] {
    const keys = keysIn(this.#table, range);
    const last = keys.length === range.limit ? keys.at(-1) : undefined;
    // The keys behind the limit cannot change the result.
    const span = spanOf(last === undefined ? range : { ...range, before: `${last}\0` });
    this.#observe?.({ type: 'Range', name: this.#name, span });
    return keys.map((key) => [key, this.#decoded(key)]);
  }

  /** For a debugger. */
  decodeFirst(count: number): void {
    const keys = this.keys();
    for (let i = Math.min(this.size, count); i > 0; i -= 1) this.get(keys.next().value);
    if (this.size <= count) super.delete(NOT_CLONED);
  }

  /** Stores the present entries of any `Map`. The changed rows spend the budget. @throws NotStorable, OverBudget */
  static close(map: ReadonlyMap<unknown, unknown>, name: string, budget?: Budget): Closed {
    const stored = #table in map ? map : new StoredMap(EMPTY_TABLE, name);
    let table = stored.#table;
    const rows: Closed['rows'][number][] = [...(stored.#removed ?? [])].map((key) => [key, null]);
    const store = (value: unknown, key: unknown): void => {
      if (key === NOT_CLONED) return;
      const text = textOfKey(key);
      const encoded = encodeWithin(
        value,
        `state.${name}.get(${text})`,
        MAX_VALUE_BYTES - text.length,
        'split it into several entries',
      );
      const next = withRow(table, text, encoded);
      if (next === table) return;
      if (budget !== undefined) spend(budget, text.length + encoded.length);
      rows.push([text, encoded]);
      table = next;
    };
    for (const { cell, copy } of stored.#loans.values())
      if (!isUnchanged(cell.value, copy)) store(copy, cell.key);
    // The base class has the new keys in the order of their insertion.
    Map.prototype.forEach.call(map, store);
    return { table, base: stored === map ? stored.#base : null, rows };
  }

  /** Undefined if there is no loan. */
  #loansByKey(): Map<unknown, Loan> | undefined {
    if (!Array.isArray(this.#loans)) return this.#loans;
    if (this.#loans.length === 0) return undefined;
    this.#loans = new Map(this.#loans.map((loan) => [loan.cell.key, loan]));
    return this.#loans;
  }

  #lend(cell: Cell): unknown {
    if (this.#hasDecoded && super.has(cell.key)) return super.get(cell.key);
    // One scan meets no row twice.
    const known = this.#scans > 1 ? this.#loansByKey()?.get(cell.key) : undefined;
    if (known !== undefined) return known.copy;
    const copy = valueOf(cell);
    const bytes = cell.row.value.length;
    if (bytes >= TOLD_BYTES) this.#observe?.({ type: 'Entry', name: this.#name, bytes });
    if (!isObject(copy)) return copy;
    if (Array.isArray(this.#loans)) this.#loans.push({ cell, copy });
    else this.#loans.set(cell.key, { cell, copy });
    return copy;
  }

  #scan<Item>(itemOf: (cell: Cell) => Item): MapIterator<Item> {
    this.#scans += 1;
    let rows = 0;
    this.#observe?.({ type: 'Scan', name: this.#name, rows });
    const counting = (cell: Cell): Item => {
      rows += 1;
      if (rows % TOLD_ROWS === 0) this.#observe?.({ type: 'Scan', name: this.#name, rows });
      return itemOf(cell);
    };
    return new Scan(() => this.#table, this.#observe ? counting : itemOf) as unknown as MapIterator<Item>;
  }

  override get size(): number {
    this.#observe?.({ type: 'Size', name: this.#name });
    return this.#table.rows.size;
  }

  override has(key: unknown): boolean {
    return isKey(key) && valueIn(this.#table, this.#lookUp(key)) !== undefined;
  }

  override get(key: unknown): unknown {
    return isKey(key) ? this.#decoded(key, this.#lookUp(key)) : super.get(key);
  }

  /** The text of a key whose presence or value the user's code learns. */
  #lookUp(key: unknown): string {
    const text = textOfKey(key);
    this.#observe?.({ type: 'Key', name: this.#name, key: text });
    return text;
  }

  #decoded(key: unknown, textOfIt: string = textOfKey(key)): unknown {
    if (super.has(key)) return super.get(key);
    const loan = this.#loansByKey()?.get(key);
    if (loan !== undefined) return loan.copy;
    const text = valueIn(this.#table, textOfIt);
    if (text === undefined) return undefined;
    this.#hasDecoded = true;
    this.#observe?.({ type: 'Entry', name: this.#name, bytes: text.length });
    super.set(key, readValue(text));
    return super.get(key);
  }

  override set(key: unknown, value: unknown): this {
    if (!super.has(key) && !this.has(key)) this.#table = withRow(this.#table, textOfKey(key), '');
    this.#loansByKey()?.delete(key);
    this.#hasDecoded = true;
    return super.set(key, value);
  }

  /** Newer engines have this method and the next. Theirs would see only the decoded entries. */
  getOrInsert(key: unknown, value: unknown): unknown {
    return this.getOrInsertComputed(key, () => value);
  }

  getOrInsertComputed(key: unknown, make: (key: unknown) => unknown): unknown {
    if (!this.has(key)) this.set(key, make(key));
    return this.get(key);
  }

  override delete(key: unknown): boolean {
    const before = this.#table;
    if (isKey(key)) this.#table = withoutRow(before, this.#lookUp(key));
    super.delete(key);
    if (this.#table === before) return false;
    this.#loansByKey()?.delete(key);
    (this.#removed ??= new Set()).add(textOfKey(key));
    return true;
  }

  override clear(): void {
    this.#table = { ...EMPTY_TABLE, insertions: this.#table.insertions };
    this.#base = null;
    this.#removed = undefined;
    this.#loans = [];
    super.clear();
  }

  override keys(): MapIterator<unknown> {
    return this.#scan(({ key }) => key);
  }

  override values(): MapIterator<unknown> {
    return this.#scan((cell) => this.#lend(cell));
  }

  override entries(): MapIterator<[unknown, unknown]> {
    return this.#scan((cell) => [cell.key, this.#lend(cell)]);
  }

  override [Symbol.iterator](): MapIterator<[unknown, unknown]> {
    return this.entries();
  }

  override forEach(visit: (value: unknown, key: unknown, map: this) => void, self?: unknown): void {
    for (const [key, value] of this) visit.call(self, value, key, this);
  }
}

function isKey(key: unknown): boolean {
  return key === null || (typeof key !== 'object' && typeof key !== 'function' && typeof key !== 'symbol');
}

function textOfKey(key: unknown): string {
  // A `Map` takes -0 as 0.
  if (isKey(key)) return writeValue(key === 0 ? 0 : key);
  throw new NotStorable(
    'a Map of the state has an object as a key, which no later command could find: use a string or a number',
  );
}
