/**
 * A user's state between commands. It is always encoded, so a node that started from a snapshot has exactly what the others have,
 * and a command that throws leaves no trace. Each `Map` at its top is a table, and all other fields are one text.
 */

import type { Budget } from '../data/budget.js';
import { mixText, mixWord } from '../data/digest.js';
import { readValue } from '../data/tagged-json.js';
import { encodeWithin, MAX_VALUE_BYTES, NotStorable } from './limits.js';
import { StoredMap, type Closed } from './stored-map.js';
import type { Table } from './table.js';
import { observeField, type Observer } from './touches.js';

export interface Contents {
  /** The state with null in place of each `Map`. */
  readonly fields: string;
  readonly maps: readonly { readonly name: string; readonly table: Table }[];
}

export type OpenState = Record<string, unknown>;

/** A debugger gets at most this many entries of each `Map` decoded. */
const SHOWN_ENTRIES = 10_000;

/** A copy of the state that may be changed. */
export function openContents(
  { fields, maps }: Contents,
  isForDebugger: boolean = false,
  observer?: Observer,
): OpenState {
  const state = readValue(fields) as OpenState;
  for (const { name, table } of maps) {
    const map = new StoredMap(table, name);
    state[name] = map;
    if (isForDebugger) map.decodeFirst(SHOWN_ENTRIES);
    map.observeWith(observer?.observe);
  }
  if (observer?.seesFields === true)
    for (const name of Object.keys(state))
      if (!(state[name] instanceof StoredMap)) observeField(state, name, observer.observe);
  return state;
}

/** @param changes collects what has changed in each map. @throws NotStorable, OverBudget */
export function closeContents(state: unknown, changes?: Closed[], budget?: Budget): Contents {
  if (!isPlainObject(state))
    throw new NotStorable('the state must be a plain object, such as { jobs: new Map() }');
  const fields = { ...state };
  const maps: Contents['maps'][number][] = [];
  for (const name of Object.keys(fields)) {
    const value = fields[name];
    if (!(value instanceof Map)) continue;
    const closed = StoredMap.close(value, name, budget);
    changes?.push(closed);
    maps.push({ name, table: closed.table });
    fields[name] = null;
  }
  return {
    fields: encodeWithin(
      fields,
      'state',
      MAX_VALUE_BYTES,
      'keep what grows in a Map at the top of the state, which does not count here',
    ),
    maps,
  };
}

export function isPlainObject(value: unknown): value is OpenState {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

export function bytesOf({ fields, maps }: Contents): number {
  return maps.reduce((sum, { table }) => sum + table.bytes, fields.length);
}

export function entriesOf({ maps }: Contents): number {
  return maps.reduce((sum, { table }) => sum + table.rows.size, 0);
}

export function digestOf({ fields, maps }: Contents): number {
  return maps.reduce((digest, { table }) => mixWord(digest, table.digest), mixText(0, fields));
}
