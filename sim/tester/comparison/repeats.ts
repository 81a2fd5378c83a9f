/** What a repeat of a trial reveals: values that vary by chance (noise), and state in the service's memory. */

import { maskOfIds } from './new-ids.js';
import { accessesOf, haveSameStatuses, type Changes, type Outcome, type TableChange } from './outcome.js';
import { answersOf, byCodes, cellsOf, columnOf, keyOf, timeless, viewOf, type View } from './rows.js';

const MANY_TABLES = 3;

const plainView = (outcome: Outcome): View => viewOf(timeless(outcome), outcome.changes, new Set());

/** The tables in which a trial has changed more than a time. */
export function mainWritesOf(outcome: Outcome): readonly string[] {
  return [...plainView(outcome).keys()]
    .filter((table) => outcome.changes[table]?.kind !== 'answers')
    .sort(byCodes);
}

/** Whether a trial has written about these tables. One of many may differ, such as that of a session which is renewed only once. */
export function writesAbout(outcome: Outcome, tables: readonly string[]): boolean {
  const own = mainWritesOf(outcome);
  const common = own.filter((table) => tables.includes(table)).length;
  return own.length + tables.length - 2 * common <= (common >= MANY_TABLES ? 1 : 0);
}

/** Whether a repeat from the same stored data has another result. Other reads alone, as with a cache, do not count. */
export function dependsOnMemory(a: Outcome, b: Outcome): boolean {
  return !haveSameStatuses(a, b) || !writesAbout(b, mainWritesOf(a));
}

/** The tables that the service seems to cache: only one of the two outcomes reads them. */
export function cachedBetween(a: Outcome, b: Outcome): readonly string[] {
  const [one, other] = [accessesOf(a), accessesOf(b)];
  return haveSameStatuses(a, b)
    ? [...one, ...other].flatMap(([key, { tables, writes }]) =>
        writes || (one.has(key) && other.has(key)) ? [] : tables,
      )
    : [];
}

/** The columns of cached tables that get other numbers in the repeat. The service computes them from its cache, and not by chance. */
export function computedFromCache(a: Outcome, b: Outcome): readonly string[] {
  return [...new Set(cachedBetween(a, b))].flatMap((table) => {
    const [one = [], other = []] = [a, b].map((each) =>
      plainView(each)
        .get(table)
        ?.flatMap(({ type, cells }) => (type === 'changed' ? cells : []))
        .filter(([, text]) => /^-?[\d.]+$/.test(text)),
    );
    return one
      .filter(
        ([path, text]) =>
          other.some(([name]) => name === path) &&
          !other.some((cell) => cell[0] === path && cell[1] === text),
      )
      .map(([path]) => columnOf(table, path));
  });
}

/**
 * Finds what varies by chance between two outcomes of the same trial: the columns with different values, and the tables in which
 * different rows changed.
 */
export function noiseBetween(a: Outcome, b: Outcome): readonly string[] {
  if (!haveSameStatuses(a, b)) return [];
  const [one, other] = [a, b].map((each) => ({ ...each.changes, ...answersOf(each) })) as [Changes, Changes];
  const writes = (outcome: Outcome): string =>
    [...accessesOf(outcome)]
      .flatMap(([key, each]) => (each.writes ? key : []))
      .sort(byCodes)
      .join();
  const computed = computedFromCache(a, b);
  const hasCache = cachedBetween(a, b).length > 0;
  return [...new Set([...Object.keys(one), ...Object.keys(other)])].flatMap((table) => {
    const [x, y] = [one[table], other[table]];
    // A later read that a cache has answered shows what earlier trials have left there.
    if (hasCache && (a.changes[table] ?? b.changes[table])?.kind === 'answers') return [];
    const oldRows = (change?: TableChange): string =>
      String(change?.removed.map((row) => keyOf(change, row)).sort(byCodes));
    // If the writing statements differ, the cause is state in the service's memory and not chance.
    const whole = writes(a) === writes(b) ? [table] : [];
    if (x?.added.length !== y?.added.length || oldRows(x) !== oldRows(y)) return whole;
    const [first, second] = [valuesByColumn(a, table, x), valuesByColumn(b, table, y)];
    return [...first].flatMap(([column, values]) =>
      !second.has(column) ? whole : second.get(column) === values || computed.includes(column) ? [] : column,
    );
  });
}

function valuesByColumn(
  outcome: Outcome,
  table: string,
  change: TableChange | undefined,
): ReadonlyMap<string, string> {
  const ids = maskOfIds(outcome);
  const all = new Map<string, string[]>();
  for (const row of change?.added ?? [])
    for (const [path, value] of cellsOf(row)) {
      const column = columnOf(table, ids(path));
      const text = ids(JSON.stringify(value), column);
      if (all.get(column)?.push(text) === undefined) all.set(column, [text]);
    }
  return new Map([...all].map(([column, values]) => [column, values.sort(byCodes).join()]));
}
