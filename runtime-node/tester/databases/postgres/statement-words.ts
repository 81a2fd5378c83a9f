/** Statements and their results as short texts for a story. They are in the hashes of traces. */

import type {
  Answer,
  Statement,
  StatementState,
} from '../../../../sim/tester/protocols/postgres-statements.js';
import { fromBytes, type Row, type ServerError } from '../../../../sim/tester/protocols/postgres-wire.js';

const MAX_CHARS = { statement: 200, value: 40, row: 80, inWideRow: 12, columns: 16 };
/** Of a statement longer than this, only both ends are examined. */
const LOOKED_AT = 2_000;
const SHOWN = { parts: 4, rows: 3 };
const WAITS = { log: 'waits for the log', sync: 'syncs the log', snapshot: 'has its snapshot' };

export type Wait = Extract<StatementState, { readonly type: 'Waiting' }>;

/** Shortens in the middle, because the end of a statement has its condition. */
function shorten(text: string, maxChars: number): string {
  const end = Math.floor(maxChars * 0.4);
  return text.length <= maxChars ? text : `${text.slice(0, maxChars - end - 3)} … ${text.slice(-end)}`;
}

function tidy(sql: string): string {
  return Buffer.from(shorten(sql, LOOKED_AT), 'latin1')
    .toString()
    .replace(/\s+/g, ' ')
    .trim()
    .replace(/ ?;$/, '');
}

/** A value as shown in a story. Binary data appears in hex, as Postgres writes it. */
function valueText(bytes: string | null | undefined): string {
  if (bytes === null || bytes === undefined) return 'NULL';
  const start = bytes.slice(0, 4 * MAX_CHARS.value);
  const text = /[\0-\x08\x0e-\x1f]/.test(start)
    ? `\\x${Buffer.from(start, 'latin1').toString('hex')}`
    : fromBytes(start);
  return text.length > MAX_CHARS.value ? `${text.slice(0, MAX_CHARS.value - 1)}…` : text;
}

function withParameters(sql: string, values: Row): string {
  return sql.replace(/\$(\d+)/g, (mark, number: string) => {
    const value = values[Number(number) - 1];
    if (value === undefined) return mark;
    return value === null || /^-?\d{1,18}$/.test(value)
      ? valueText(value)
      : `'${valueText(value).replaceAll("'", "''")}'`;
  });
}

export function statementText({ parts, parsed }: Statement): string {
  const texts = parts
    .slice(0, SHOWN.parts)
    .map(({ sql, name, values }) =>
      withParameters(sql === undefined ? `execute ${name}` : tidy(sql), values),
    );
  return shorten(parts.length === 0 ? tidy(parsed) : texts.join('; '), MAX_CHARS.statement);
}

export function waitText({ on, blockers }: Wait): string {
  return on === 'locks' ? `waits for ${blockers.join(' and ') || 'a lock'}` : WAITS[on];
}

export function resultsText(results: Answer['results'], openRows: readonly Row[] = []): string {
  const rowTexts = (rows: readonly Row[]): readonly string[] =>
    rows.map((row, place) => (place < SHOWN.rows ? rowText(row) : '…'));
  const texts = results.map((each) =>
    each.type === 'Problem' ? errorText(each.error) : [each.tag, ...rowTexts(each.rows)].join(' '),
  );
  return [...texts, ...rowTexts(openRows)].join('; ');
}

/**
 * In a wide row each text is shortened separately. Numbers and times stay whole, because a part of one would read like a
 * different value.
 */
export function rowText(row: Row): string {
  const values = row.slice(0, MAX_CHARS.columns).map(valueText);
  const isWide = values.join(', ').length > MAX_CHARS.row;
  const shown = values.map((value) =>
    isWide && value.length > MAX_CHARS.inWideRow && !/^-?\d[\d.: +-]*$/.test(value)
      ? `${value.slice(0, MAX_CHARS.inWideRow - 1)}…`
      : value,
  );
  return `(${shown.join(', ')}${row.length > MAX_CHARS.columns ? ', …' : ''})`;
}

const errorText = ({ severity, code, message }: ServerError): string =>
  `${severity} ${code} ${shorten(message, MAX_CHARS.statement)}`;
