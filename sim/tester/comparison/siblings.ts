/** Two rows can compete, as two bids for one load do. Tests rarely send a request for both, so the plan derives the second. */

import type { Call, RequestStep } from '../../scenario/comparison.js';
import type { Outcome } from './outcome.js';

type Sibling = NonNullable<Call['sibling']>;

/** The separators are parts too. */
const partsOf = (path: string): readonly string[] => path.split(/([/?])/);

/** If the path names a row that the request changes: the most similar other recorded row. The last such part of the path counts. */
export function siblingOf({ tables = [] }: RequestStep, { requests, changes }: Outcome): Sibling | undefined {
  const parts = partsOf(requests[0]?.path ?? '');
  const all = tables.flatMap(({ schema, name, rows }, table) => {
    const { key = [], removed = [] } = changes[schema === 'public' ? name : `${schema}.${name}`] ?? {};
    const [column] = key;
    if (column === undefined || key.length > 1) return [];
    const part = parts.findLastIndex((text) => removed.some((row) => String(row[column]) === text));
    const own = rows.find((row) => row[column] === parts[part]);
    if (own === undefined || rows.length < 2) return [];
    const scores = rows.map((row) =>
      row === own ? -1 : Object.keys(own).filter((each) => own[each] === row[each]).length,
    );
    return { part, table, column, row: scores.indexOf(scores.reduce((a, b) => Math.max(a, b))) };
  });
  return all.sort((a, b) => b.part - a.part)[0];
}

export function pathOfSibling(
  path: string,
  { tables }: RequestStep,
  { part, table, row, column }: Sibling,
): string {
  const key = encodeURIComponent(tables?.[table]?.rows[row]?.[column] ?? '');
  return partsOf(path)
    .map((text, place) => (place === part ? key : text))
    .join('');
}
