/** Turns the tables that were read before each request into the `tables` lines of a request file. */

import { assert } from '../../../../core/machine/assert.js';
import type { Row, TableChange } from '../format.js';
import { difference, rowOf } from './rows.js';

export interface TableState {
  readonly columns: readonly string[];
  readonly rows: readonly string[];
}

export type Tables = ReadonlyMap<string, TableState>;

/**
 * The used tables before each request of one thread. A table that was not read for a request gets the rows of its next reading,
 * because later requests are also sent from this state.
 */
export function usedTables<Request extends { readonly tables?: Tables }>(
  requests: readonly Request[],
  used: ReadonlySet<string>,
): ReadonlyMap<Request, Tables> {
  const keys = [...used].sort();
  const before = new Map<Request, Tables>();
  let later: Tables = new Map();
  for (const request of requests.toReversed()) {
    if (request.tables === undefined) continue;
    const tables = new Map<string, TableState>();
    for (const key of keys) {
      const state = request.tables.get(key) ?? later.get(key);
      if (state !== undefined) tables.set(key, state);
    }
    if (tables.size > 0) before.set(request, tables);
    later = tables;
  }
  return before;
}

export function mostRows(all: readonly Tables[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const tables of all)
    for (const [key, { rows }] of tables) counts.set(key, Math.max(counts.get(key) ?? 0, rows.length));
  return counts;
}

/** Returns a function that gives the change since its previous call. */
export function tableChanges(): (tables: Tables) => Record<string, TableChange> {
  const written = new Map<string, TableState>();
  return (tables) => {
    const changes: [string, TableChange][] = [];
    for (const [key, state] of tables) {
      const before = written.get(key);
      if (before === state) continue;
      written.set(key, state);
      const { columns, rows } = state;
      const isSameShape = before?.columns.join('\0') === columns.join('\0');
      const { remove, add } = difference(before?.rows ?? [], rows);
      const count = (before?.rows.length ?? 0) - remove.length + add.length;
      assert(
        count === rows.length,
        () => `the change of ${key} leaves ${count} rows, but ${rows.length} were read`,
      );
      const clear = !isSameShape || remove.length + add.length > rows.length;
      const parsed = (records: readonly string[]): readonly Row[] =>
        records.map((record) => rowOf(columns, record));
      if (clear) changes.push([key, { clear, ...(rows.length > 0 && { add: parsed(rows) }) }]);
      else if (remove.length + add.length > 0)
        changes.push([
          key,
          {
            ...(remove.length > 0 && { remove: parsed(remove) }),
            ...(add.length > 0 && { add: parsed(add) }),
          },
        ]);
    }
    return Object.fromEntries(changes);
  };
}
