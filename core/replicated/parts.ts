/** Cuts a replica into parts of a bounded size, and joins them again. The disk and the network carry the same parts. */

import { present } from '../machine/assert.js';
import type { Replica, Service } from './replica.js';
import { bytesOfRow, EMPTY_TABLE, rowAfter, withRow, type Table } from './table.js';

/** The position after a part. */
export interface Cursor {
  /** The number of parts so far. */
  readonly parts: number;
  readonly table: number;
  readonly place: string;
}

export const FIRST_CURSOR: Cursor = { parts: 0, table: 0, place: '' };

/** All of a replica but its rows. */
interface Head extends Omit<Replica, 'contents' | 'sessions'> {
  readonly fields: string;
  readonly maps: readonly string[];
  readonly forgotten: number;
}

export interface Part {
  /** Only in the first part. */
  readonly head?: Head;
  /** Table 0 has the sessions, and the user's maps follow. Those of the service come last. */
  readonly rows: readonly (readonly [table: number, key: string, value: string])[];
}

/** A part ends with the row that reaches `maxBytes`. `next` is null after the last part. */
export function cutPart(
  replica: Replica,
  cursor: Cursor,
  maxBytes: number,
): { readonly part: Part; readonly next: Cursor | null } {
  const tables = tablesOf(replica);
  const rows: Part['rows'][number][] = [];
  let { table, place } = cursor;
  for (let bytes = 0; table < tables.length && bytes < maxBytes;) {
    const row = rowAfter(tables[table] as Table, place);
    if (row === undefined) table += 1;
    else rows.push([table, row.key, row.value]);
    place = row?.place ?? '';
    bytes += bytesOfRow(row);
  }
  return {
    part: cursor.parts === 0 ? { head: headOf(replica), rows } : { rows },
    next: table < tables.length ? { parts: cursor.parts + 1, table, place } : null,
  };
}

export function* allParts(replica: Replica, maxBytes: number): Generator<Part> {
  for (let cursor: Cursor | null = FIRST_CURSOR; cursor !== null;) {
    const { part, next } = cutPart(replica, cursor, maxBytes);
    yield part;
    cursor = next;
  }
}

/** @param soFar undefined before the first part. */
export function joinPart(soFar: Replica | undefined, { head, rows }: Part): Replica {
  const tables = soFar === undefined ? [] : tablesOf(soFar);
  for (const [table, key, value] of rows) tables[table] = withRow(tables[table] ?? EMPTY_TABLE, key, value);
  const { fields, maps, forgotten, service, ...rest } =
    head ?? headOf(present(soFar, () => 'the first part of a snapshot is missing'));
  return {
    contents: { fields, maps: maps.map((name, i) => ({ name, table: tables[i + 1] ?? EMPTY_TABLE })) },
    sessions: { table: tables[0] ?? EMPTY_TABLE, forgotten },
    ...rest,
    ...(service && { service: withTables(service, tables.slice(maps.length + 1)) }),
  };
}

function headOf({ contents: { fields, maps }, sessions: { forgotten }, service, ...rest }: Replica): Head {
  return {
    ...rest,
    fields,
    maps: maps.map(({ name }) => name),
    forgotten,
    ...(service && { service: withTables(service, []) }),
  };
}

function tablesOf({ sessions, contents, service }: Replica): Table[] {
  const own =
    service === undefined
      ? []
      : [service.agenda.timers, service.agenda.calls, service.keys.table, service.staged];
  return [sessions.table, ...contents.maps.map(({ table }) => table), ...own];
}

function withTables(service: Service, tables: readonly (Table | undefined)[]): Service {
  const [timers = EMPTY_TABLE, calls = EMPTY_TABLE, table = EMPTY_TABLE, staged = EMPTY_TABLE] = tables;
  return {
    ...service,
    agenda: { ...service.agenda, timers, calls },
    keys: { ...service.keys, table },
    staged,
  };
}

/** The size of a snapshot. */
export function bytesOfParts(replica: Replica): number {
  return tablesOf(replica).reduce((sum, { bytes }) => sum + bytes, replica.contents.fields.length);
}
