/** The SQL that the simulator sends for a user's query. */

export const QUERY_KINDS = ['never', 'eventually', 'observe', 'always'] as const;

export interface Query {
  /** Users cannot give the kind `prepared`: it is the simulator's own query that lists prepared transactions. */
  readonly kind: (typeof QUERY_KINDS)[number] | 'prepared';
  readonly name: string;
  readonly sql: string;
}

export const MAX_OBSERVED_ROWS = 10_000;
const SHOWN_ROWS = 5;
/** Postgres gives these names to a condition that has no name of its own. */
const CONDITIONS = `'?column?', 'exists', 'bool_or', 'bool_and', 'every'`;

/**
 * Wraps a query so that it returns one value: its rows as JSON. A row whose only column is false or NULL is dropped. A `never`
 * query drops it only if the column is a condition, because a false or NULL from a table may be the violation that the query
 * looks for. An `always` query keeps the rows whose first column is not true.
 */
export function rowsAsJson(query: Query): string {
  const isCondition = ` and key in (${CONDITIONS}) and pg_typeof(wavetank_first) = 'boolean'::regtype`;
  const isNotTrue = `value::text in ('false', 'null')${query.kind === 'never' ? isCondition : ''}`;
  // The 0 serves as the first column for a query that has no columns.
  const rows = `select to_json(wavetank_query), wavetank_query.*, 0 from (${textOf(query)}) wavetank_query`;
  return aggregated(
    query,
    `select wavetank_row from (${rows}) q (wavetank_row, wavetank_first)`,
    query.kind === 'always'
      ? 'wavetank_first is not true'
      : `not exists (select from json_each(wavetank_row) having count(*) = 1 and bool_and(${isNotTrue}))`,
  );
}

/** The text in traces up to format 6, for which NULL counted as true. */
export function rowsAsJsonInFormat6(query: Query): string {
  const isCondition = query.kind === 'never' ? ` and key in (${CONDITIONS})` : '';
  return aggregated(
    query,
    `select to_json(q) as wavetank_row from (select * from (${textOf(query)}) s) q`,
    `not exists (select from json_each(to_json(q)) having count(*) = 1 and bool_and(value::text = 'false'${isCondition}))`,
  );
}

function textOf({ sql }: Query): string {
  return `\n${sql.replace(/[\s;]+$/, '')}\n`;
}

function aggregated({ kind }: Query, rows: string, counts: string): string {
  const isWhole = kind === 'observe' || kind === 'prepared';
  const [filter, limit] = isWhole ? ['true', MAX_OBSERVED_ROWS + 1] : [counts, SHOWN_ROWS];
  return `select json_agg(wavetank_row) from (${rows} where ${filter} limit ${limit}) r`;
}
