/**
 * Puts changed rows into a form that can be compared between trials. New ids, the present time and columns that vary by chance
 * (noise) are masked. Null and values that come from the requests are kept. Of an updated row, only the changed cells count.
 */

import { fingerprint } from '../../system/fingerprint.js';
import { type Changes, type Outcome, type Row, type TableChange } from './outcome.js';
import { maskOfIds, type IdMask } from './new-ids.js';
import { HOUR_MS, timeIn } from './times.js';

type Cell = readonly [path: string, text: string];

export interface RowChange {
  readonly type: 'new' | 'changed' | 'deleted';
  /** The primary key of a changed or deleted row, such as `id 7`. Empty for a new row, and in a table without a key. */
  readonly row: string;
  readonly cells: readonly Cell[];
  /** The whole change as one string, by which changes are compared. */
  readonly text: string;
}

/** The sorted row changes of each table. A table without a change is absent. */
export type View = ReadonlyMap<string, readonly RowChange[]>;

/** The placeholder for a value that differs by chance between equal trials. */
export const MASKED = '*';

const CLOCK_MARGIN_MS = 2_000;
/** The minimum length of a value that is recognized by its text alone. A shorter value could occur in a request or a row by chance. */
const MIN_KNOWN_LENGTH = 8;
const MAX_DEPTH = 8;
const YEAR_MS = 365 * 24 * HOUR_MS;

/**
 * @param namesKeys whether each new primary key gets a name derived from the rows that hold it, in place of a mask. The view then
 * shows which new rows refer to each other.
 */
export function viewOf(
  outcome: Outcome,
  changes: Changes,
  noise: ReadonlySet<string>,
  namesKeys = false,
): View {
  const ids = maskOfIds(outcome);
  const mask = createMask(outcome, noise, ids);
  const names = namesKeys ? namesOfNewKeys(changes, mask, ids) : undefined;
  const show: Mask = (column, value) => names?.get(String(value)) ?? mask(column, value);
  return new Map(
    Object.entries(changes)
      .map(([table, change]) => [table, rowChanges(table, change, show, ids)] as const)
      .filter(([, rows]) => rows.length > 0),
  );
}

/** The rows of `a` that `b` lacks, as a multiset difference: a row that is twice in `a` and once in `b` is returned once. */
export function surplus(a: readonly RowChange[] = [], b: readonly RowChange[] = []): readonly RowChange[] {
  const left = new Map<string, number>();
  for (const { text } of b) left.set(text, (left.get(text) ?? 0) + 1);
  return a.filter(({ text }) => {
    const count = left.get(text) ?? 0;
    left.set(text, count - 1);
    return count <= 0;
  });
}

export function differingTables(a: View, b: View): readonly string[] {
  return [...new Set([...a.keys(), ...b.keys()])]
    .filter(
      (table) =>
        a.get(table)?.length !== b.get(table)?.length || surplus(a.get(table), b.get(table)).length > 0,
    )
    .sort(byCodes);
}

/**
 * The columns (`table.column`) in which two views of a table differ. Undefined if they differ in which rows are added or deleted,
 * or if only the combination of their values differs.
 */
export function differingColumns(table: string, a: View, b: View): readonly string[] | undefined {
  const [one, other] = [surplus(a.get(table), b.get(table)), surplus(b.get(table), a.get(table))];
  const outline = (rows: readonly RowChange[]): string =>
    rows.flatMap(({ type, row }) => (type === 'changed' ? [] : `${type} ${row}`)).join();
  if (outline(one) !== outline(other)) return undefined;
  const values = (rows: readonly RowChange[], path: string): string =>
    rows
      .flatMap(({ row, cells }) => cells.flatMap(([name, text]) => (name === path ? `${row} ${text}` : [])))
      .sort(byCodes)
      .join();
  const columns = [...new Set([...one, ...other].flatMap(({ cells }) => cells.map(([path]) => path)))]
    .filter((path) => values(one, path) !== values(other, path))
    .map((path) => `${table}.${path.split('.', 1).join()}`);
  return columns.length === 0 ? undefined : [...new Set(columns)].sort(byCodes);
}

/** The outcome with such a long duration that its view takes nearly every time for the present one. */
export function timeless(outcome: Outcome): Outcome {
  return { ...outcome, fromMs: outcome.fromMs - 5 * YEAR_MS, untilMs: outcome.untilMs + 5 * YEAR_MS };
}

export const ANSWERS = 'the answers';

/** The bodies of the successful answers as a table. */
export function answersOf({ answers }: Pick<Outcome, 'answers'>): Changes {
  const added = answers.flatMap(({ isSuccess, body, logins }, call) =>
    isSuccess ? { call, body, logins } : [],
  );
  return { [ANSWERS]: { kind: 'answers', key: [], removed: [], added } };
}

/** Returns the changes without the tables and columns (`table.column`) in `names`. */
export function without(changes: Changes, names: readonly string[]): Changes {
  if (names.length === 0) return changes;
  return Object.fromEntries(
    Object.entries(changes).flatMap(([table, change]) => {
      if (names.includes(table)) return [];
      // The columns of the primary key are kept, because they match the old version of a row to the new one.
      const isKept = ([column]: readonly [string, unknown]): boolean =>
        change.key.includes(column) || !names.includes(`${table}.${column}`);
      const [removed, added] = [change.removed, change.added].map((rows) =>
        rows.map((row) => Object.fromEntries(Object.entries(row).filter(isKept))),
      ) as [Row[], Row[]];
      return [[table, { ...change, removed, added }]];
    }),
  );
}

/** Like `without`, for all changes of an outcome. A table in which nothing else has changed is left out. */
export function outcomeWithout(outcome: Outcome, names: readonly string[] = []): Outcome {
  if (names.length === 0) return outcome;
  const rest = (changes: Changes): Changes =>
    Object.fromEntries(
      Object.entries(without(changes, names)).filter(([, change]) => updatedColumns(change)?.length !== 0),
    );
  const { changes, beforeRetry } = outcome;
  return { ...outcome, changes: rest(changes), ...(beforeRetry && { beforeRetry: rest(beforeRetry) }) };
}

/** The updated columns of stored data, and the tables in which rows were added or deleted. */
export function changedNames(changes: Changes): readonly string[] {
  return Object.entries(changes).flatMap(([table, change]) => [
    ...new Set(updatedColumns(change)?.map((column) => `${table}.${column}`) ?? [table]),
  ]);
}

/** The columns that an update has changed. Undefined if rows were also added or deleted. */
export function updatedColumns(change: TableChange): readonly string[] | undefined {
  const old = new Map(change.removed.map((row) => [keyOf(change, row), row]));
  const pairs = change.added.map((row) => [old.get(keyOf(change, row)), row] as const);
  if (old.size !== pairs.length || pairs.some(([before]) => before === undefined)) return undefined;
  return pairs.flatMap(([before, row]) =>
    Object.keys(row).filter((column) => JSON.stringify(before?.[column]) !== JSON.stringify(row[column])),
  );
}

type Mask = (column: string, value: unknown) => string;

function createMask({ fromMs, untilMs, requests }: Outcome, noise: ReadonlySet<string>, ids: IdMask): Mask {
  const isOfRequest = (text: string): boolean =>
    text.length >= MIN_KNOWN_LENGTH &&
    requests.some(({ path, body }) => path.includes(text) || body.includes(text));
  return (column, value) => {
    if (value === null || typeof value === 'boolean')
      return noise.has(column) && value !== null ? MASKED : String(value);
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    const ms = timeIn(text, fromMs);
    if (ms !== undefined && ms >= fromMs - CLOCK_MARGIN_MS && ms <= untilMs + CLOCK_MARGIN_MS) return 'now';
    if (!noise.has(column) || isOfRequest(text)) return ids(JSON.stringify(value), column);
    if (ms === undefined) return MASKED;
    const hours = Math.floor((ms - fromMs + HOUR_MS / 6) / HOUR_MS);
    return hours === 0 ? 'now' : `now ${hours < 0 ? '-' : '+'} ${Math.abs(hours)} h`;
  };
}

function rowChanges(table: string, change: TableChange, show: Mask, ids: IdMask): readonly RowChange[] {
  const shown = ([path, value]: readonly [string, unknown]): Cell => [
    ids(path),
    show(columnOf(table, ids(path)), value),
  ];
  const make = (type: RowChange['type'], row: string, cells: readonly Cell[]): RowChange => ({
    type,
    row,
    cells,
    text: JSON.stringify([type, row, cells.toSorted(([a], [b]) => (a < b ? -1 : 1))]),
  });
  if (change.key.length === 0) {
    const [before, after] = [change.removed, change.added].map((rows) =>
      rows.map((row) => make('new', '', [...cellsOf(row)].map(shown))),
    );
    return [
      ...surplus(before, after).map(({ cells }) => make('deleted', '', cells)),
      ...surplus(after, before),
    ].sort(byText);
  }
  const old = new Map(change.removed.map((row) => [keyOf(change, row), cellsOf(row)]));
  const rows = change.added.flatMap((row) => {
    const [key, after] = [keyOf(change, row), cellsOf(row)];
    const before = old.get(key);
    if (before === undefined) return make('new', '', [...after].map(shown));
    old.delete(key);
    const cells = [...new Set([...after.keys(), ...before.keys()])]
      .filter((path) => before.get(path) !== after.get(path))
      .map((path): Cell => (after.has(path) ? shown([path, after.get(path)]) : [path, 'absent']))
      // Ignores a timestamp that was only refreshed to the present time, such as `updated_at`. A change from null to the present
      // time counts.
      .filter(([path, text]) => text !== 'now' || (before.get(path) ?? null) === null);
    return cells.length === 0 ? [] : make('changed', key, cells);
  });
  return [...rows, ...[...old.keys()].map((key) => make('deleted', key, []))].sort(byText);
}

export function byCodes(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}

function byText(a: RowChange, b: RowChange): number {
  return byCodes(a.text, b.text);
}

export function keyOf({ key }: TableChange, row: Row): string {
  return key.length === 0
    ? JSON.stringify(row)
    : key.map((column) => `${column} ${JSON.stringify(row[column])}`).join(', ');
}

function namesOfNewKeys(changes: Changes, mask: Mask, ids: IdMask): ReadonlyMap<string, string> {
  const places = new Map<string, string[]>();
  for (const [table, { key, removed, added }] of Object.entries(changes)) {
    const [column, second] = key;
    if (column === undefined || second !== undefined) continue;
    const old = new Set(removed.map((row) => row[column]));
    for (const { [column]: value } of added) {
      const isLong = String(value).length >= MIN_KNOWN_LENGTH;
      if (isLong && !old.has(value) && /^"?[#*]"?$/.test(mask(`${table}.${column}`, value)))
        places.set(String(value), []);
    }
  }
  for (const [table, change] of Object.entries(changes))
    for (const { text, cells } of rowChanges(
      table,
      change,
      (column, value) => (places.has(String(value)) ? `\0${String(value)}` : mask(column, value)),
      ids,
    ))
      for (const [path, cell] of cells)
        if (cell.startsWith('\0'))
          places.get(cell.slice(1))?.push(`${table} ${path} ${text.replace(/\\u0000[^"]*/g, '')}`);
  return new Map(
    [...places].map(([value, all]) => [
      value,
      `#${(fingerprint(all.sort(byCodes)) >>> 0).toString(36).slice(0, 4)}`,
    ]),
  );
}

/** The column name for a path into a row's JSON. Array indexes become `[]`, so that all items of an array count as one column. */
export function columnOf(table: string, path: string): string {
  return `${table}.${path.replace(/\.\d+(?=\.|$)/g, '[]')}`;
}

/** The plain values in a row and in its JSON, by their paths. */
export function cellsOf(row: Row): ReadonlyMap<string, unknown> {
  const cells = new Map<string, unknown>();
  const visit = (path: string, value: unknown, depth: number): void => {
    if (typeof value !== 'object' || value === null) return void cells.set(path, value ?? null);
    const entries = Object.entries(value);
    if (entries.length === 0 || depth === MAX_DEPTH) return void cells.set(path, JSON.stringify(value));
    for (const [name, each] of entries) visit(`${path}.${name}`, each, depth + 1);
  };
  for (const [column, value] of Object.entries(row)) visit(column, value, 0);
  return cells;
}

/** The texts and numbers anywhere in a value, as texts. */
export function valuesIn(value: unknown): readonly string[] {
  return [...cellsOf({ value }).values()].flatMap((each) =>
    typeof each === 'string' || typeof each === 'number' ? String(each) : [],
  );
}
