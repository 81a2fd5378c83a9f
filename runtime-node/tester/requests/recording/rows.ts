/** Rows in the text form of a Postgres record, such as `(1,"a b",)`. A table can hold the same row several times. */

import type { Row } from '../format.js';

export function difference(
  before: readonly string[],
  after: readonly string[],
): { readonly remove: readonly string[]; readonly add: readonly string[] } {
  return { remove: without(before, after), add: without(after, before) };
}

/** The multiset difference: each row of `others` removes one equal row from `rows`. */
export function without(rows: readonly string[], others: readonly string[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const row of others) counts.set(row, (counts.get(row) ?? 0) + 1);
  return rows.filter((row) => {
    const count = counts.get(row) ?? 0;
    if (count > 0) counts.set(row, count - 1);
    return count === 0;
  });
}

/** An empty field is null. Within quotes, Postgres doubles each quote and each backslash. */
export function rowOf(columns: readonly string[], record: string): Row {
  let at = 1;
  const field = (): string | null => {
    const start = at;
    let isQuoted = false;
    for (; at < record.length - 1 && (isQuoted || record[at] !== ','); at += 1)
      if (record[at] === '"') isQuoted = !isQuoted;
    const text = record.slice(start, (at += 1) - 1);
    return text === '' ? null : text.startsWith('"') ? text.slice(1, -1).replace(/(["\\])\1/g, '$1') : text;
  };
  return Object.fromEntries(columns.map((column) => [column, field()]));
}

/** The opposite of `rowOf`. */
export function recordOf(columns: readonly string[], row: Row): string {
  const fields = columns
    .map((column) => row[column] ?? null)
    .map((text) => (text === null ? '' : `"${text.replace(/["\\]/g, '$&$&')}"`));
  return `(${fields.join(',')})`;
}
