/**
 * Finds the rows that a commit has changed, by reading all tables before and after its step. A host is a pure machine, so each
 * read is a branch from a state of the finished run, and the run itself stays as it was.
 */

import { monotonicMs, wallMs } from '../../../../core/machine/units.js';
import type { Commit, TableChange } from '../../../story/request.js';
import { oneLine } from '../../../story/rows.js';
import { lastOfNode, type Timeline } from '../../../trace/timeline.js';
import type { HostRequest, HostStep, Inspected } from '../protocol.js';

export const MAX_TABLE_ROWS = 5_000;
export const MAX_CHANGED_ROWS = 10;
const MAX_VALUE_CHARS = 200;
const CHARS_BEFORE_CHANGE = 40;

type Row = readonly (string | null)[];

export interface Table {
  readonly columns: readonly string[];
  /** The columns of the primary key. */
  readonly key: readonly string[];
  readonly rows: readonly Row[];
}

/** Oids below 16384 belong to the catalog, and the schema `wavetank` to the comparison. */
const TABLES = `select c.oid::regclass::text,
    (select json_agg(attname order by attnum) from pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped),
    (select json_agg(attname) from pg_attribute a join pg_index i on indrelid = attrelid and indisprimary and attnum = any(indkey)
      where attrelid = c.oid)
  from pg_class c where relkind = 'r' and relpersistence <> 't' and c.oid >= 16384
    and relnamespace::regnamespace::text <> 'wavetank' order by 1`;

export function commitAt(timeline: Timeline, node: number, step: number): Commit {
  try {
    return {
      step,
      ...compareTables(tablesAfter(timeline, node, step - 1), tablesAfter(timeline, node, step)),
    };
  } catch (error) {
    return { step, tables: [], notes: [oneLine(`The tables cannot be read: ${(error as Error).message}`)] };
  }
}

export function compareTables(
  before: ReadonlyMap<string, Table>,
  after: ReadonlyMap<string, Table>,
): Omit<Commit, 'step'> {
  const tables: TableChange[] = [];
  const notes: string[] = [];
  for (const [name, table] of after) {
    const old = before.get(name) ?? { ...table, rows: [] };
    if (Math.max(old.rows.length, table.rows.length) > MAX_TABLE_ROWS)
      notes.push(`${name} is not compared, because it has more than ${MAX_TABLE_ROWS} rows.`);
    else if (old.columns.join() !== table.columns.join()) notes.push(`The columns of ${name} have changed.`);
    else tables.push(changeOf(name, old, table));
  }
  for (const name of before.keys()) if (!after.has(name)) notes.push(`${name} is dropped.`);
  return { tables: tables.filter(({ rows }) => rows.length > 0), notes };
}

function changeOf(name: string, old: Table, { columns, key, rows }: Table): TableChange {
  const keyOf = (row: Row): string => JSON.stringify(key.map((column) => row[columns.indexOf(column)]));
  const shown = (row: Row, other: Row = row): readonly string[] =>
    row.map((value, place) => showValue(value ?? 'null', other[place] ?? 'null'));
  const removed = new Set(without(old.rows, rows));
  const fresh = without(rows, old.rows);
  const canPair = key.length > 0 || (removed.size === 1 && fresh.length === 1);
  const byKey = new Map(canPair ? [...removed].map((row) => [keyOf(row), row]) : []);
  const added = fresh.map((row) => {
    const was = byKey.get(keyOf(row));
    if (was !== undefined) removed.delete(was);
    return { ...(was && { before: shown(was, row) }), after: shown(row, was) };
  });
  const all = [...[...removed].map((row) => ({ before: shown(row) })), ...added];
  return {
    name,
    columns,
    rows: all.slice(0, MAX_CHANGED_ROWS),
    more: Math.max(0, all.length - MAX_CHANGED_ROWS),
  };
}

/** A long value is shown from shortly before its first difference from `other`, so that a change is never cut off. */
function showValue(value: string, other: string): string {
  let same = 0;
  while (same < value.length && value[same] === other[same]) same += 1;
  const isLate =
    value !== other && same > MAX_VALUE_CHARS / 2 && Math.max(value.length, other.length) > MAX_VALUE_CHARS;
  return oneLine(isLate ? `…${value.slice(same - CHARS_BEFORE_CHANGE)}` : value, MAX_VALUE_CHARS);
}

/** Equal rows count each. */
function without(rows: readonly Row[], others: readonly Row[]): readonly Row[] {
  const counts = new Map<string, number>();
  const count = (row: Row, change: number): number => {
    const text = JSON.stringify(row);
    counts.set(text, (counts.get(text) ?? 0) + change);
    return counts.get(text) ?? 0;
  };
  for (const row of others) count(row, 1);
  return rows.filter((row) => count(row, -1) < 0);
}

/** The committed rows after a line. @throws Error if the server does not give them at once. */
function tablesAfter(timeline: Timeline, node: number, n: number): ReadonlyMap<string, Table> {
  const { subject, trace } = timeline;
  const last = lastOfNode(timeline, node, n);
  const machine = subject.tellingMachineOf?.(trace.header.scenario)(node);
  if (last === undefined || !('turn' in last.line) || machine === undefined)
    throw new Error('the server is down');
  // No time passes, so the server does nothing but answer.
  const now = { monotonic: monotonicMs(last.line.turn.monotonic), wall: wallMs(last.line.turn.wall) };
  let state = last.after;
  const ask = (sql: string): readonly (readonly Row[])[] => {
    const request: HostRequest = { type: 'Inspect', question: 0, inspection: { sql } };
    const events = [{ type: 'RequestReceived', token: 0, request }] as const;
    const step = machine.step(state, { now, entropy: 0, events }) as HostStep;
    const answer = step.probes?.[0] as Inspected | undefined;
    state = step.state;
    if (answer === undefined || answer.error !== undefined)
      throw new Error(answer?.error ?? 'one of them is locked');
    return answer.results as readonly (readonly Row[])[];
  };
  const surround = subject.surround ?? ((work) => work());
  return surround(() => {
    const [tables = []] = ask(TABLES);
    const listOf = (json: string | null | undefined): readonly string[] =>
      JSON.parse(json ?? '[]') as string[];
    // Values stay texts, because a number of JSON would lose digits.
    const rowsOf = ([name]: Row): string =>
      `select (select json_agg(value) from json_each_text(row_to_json(t.*))) from only ${name} t limit ${MAX_TABLE_ROWS + 1}`;
    const contents = tables.length === 0 ? [] : ask(tables.map(rowsOf).join(';'));
    return new Map(
      tables.map(([name, columns, key], place) => [
        name ?? '',
        {
          columns: listOf(columns),
          key: listOf(key),
          rows: (contents[place] ?? []).map(([row]) => listOf(row)),
        },
      ]),
    );
  });
}
