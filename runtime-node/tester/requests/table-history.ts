/**
 * The tables of a request file over time. Each change of the tables gets a number, and each row is stored once, with the range of
 * numbers in which it exists.
 */

import { assert } from '../../../core/machine/assert.js';
import type { RecordedTables, Row, Table, TableChange } from './format.js';
import { splitTableKey } from './table-key.js';
import { shown } from './text.js';

interface Version {
  readonly row: Row;
  readonly from: number;
  until: number;
}

interface History extends Omit<Table, 'rows'> {
  readonly from: number;
  readonly versions: Version[];
  readonly live: Set<Version>;
  /** An index to find the row to remove. It covers the columns that the latest removal gave, and may still list rows that were removed. */
  index?: { readonly columns: readonly string[]; readonly rows: Map<string, Version[]> };
}

export class TableHistory {
  readonly #tables = new Map<string, History>();
  #number = 0;

  /** @throws Error if a row to remove does not exist. */
  apply(changes: readonly (readonly [key: string, change: TableChange])[]): RecordedTables {
    if (changes.length > 0) this.#number += 1;
    const number = this.#number;
    for (const [key, { clear, remove = [], add = [] }] of changes) {
      const table = this.#table(key);
      const end = (version: Version): void => {
        assert(
          version.until === Infinity,
          () => `change ${number} removes a row of ${shown(key)} that change ${version.until} has removed`,
        );
        version.until = number;
        table.live.delete(version);
      };
      if (clear) table.live.forEach(end);
      for (const row of remove) {
        const version = take(table, row);
        if (version === undefined)
          throw new Error(`the table ${shown(key)} has no row ${shown(row)} to remove`);
        end(version);
      }
      for (const row of add) {
        const version = { row, from: number, until: Infinity };
        table.versions.push(version);
        table.live.add(version);
        addToIndex(table, version);
      }
    }
    return { number, read: () => this.#read(number) };
  }

  #read(number: number): readonly Table[] {
    return [...this.#tables.values()]
      .filter(({ from }) => from <= number)
      .map(({ schema, name, versions }) => ({
        schema,
        name,
        rows: versions.filter(({ from, until }) => from <= number && number < until).map(({ row }) => row),
      }));
  }

  #table(key: string): History {
    const [schema, name] = splitTableKey(key);
    const table = this.#tables.get(`${schema}.${name}`) ?? {
      schema,
      name,
      from: this.#number,
      versions: [],
      live: new Set(),
    };
    this.#tables.set(`${schema}.${name}`, table);
    return table;
  }
}

function take(table: History, row: Row): Version | undefined {
  const columns = Object.keys(row);
  if (JSON.stringify(table.index?.columns) !== JSON.stringify(columns)) {
    table.index = { columns, rows: new Map() };
    for (const version of table.live) addToIndex(table, version);
  }
  const found = table.index?.rows.get(keyOf(row, columns)) ?? [];
  for (let version = found.pop(); version !== undefined; version = found.pop())
    if (table.live.has(version)) return version;
  return undefined;
}

function addToIndex({ index }: History, version: Version): void {
  if (index === undefined) return;
  const key = keyOf(version.row, index.columns);
  const same = index.rows.get(key);
  if (same === undefined) index.rows.set(key, [version]);
  else same.push(version);
}

function keyOf(row: Row, columns: readonly string[]): string {
  return JSON.stringify(columns.map((column) => row[column]));
}
