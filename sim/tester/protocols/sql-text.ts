/** Separates the text of SQL from the values in it, so that no decision about a statement depends on a value. */

import { fromBytes, type Row } from './postgres-wire.js';
import { termsOf, writesIn } from './sql-terms.js';
import { isBlank, tokensOf, valueOf, type Token } from './sql-tokens.js';

export const MAX_SQL_CHARS = 100_000;
/** `withValues` cuts each value to this length. */
export const MAX_VALUE_CHARS = 200;

/** An ORM may put a random number into the name of a function or of a savepoint. */
const RANDOM_PART = /(?<![\da-f])[\da-f]{16,}/g;

/** The shape of a statement. It is the same for all values, comments and lengths of lists. */
export function withoutValues(sql: string): string {
  return fromBytes(tokensOf(sql.slice(0, MAX_SQL_CHARS)).map(shapeOf).join(''))
    .replace(/\s+/g, ' ')
    .replace(/\?(?: ?, ?\?)+/g, '?')
    .replace(/\(\?\)(?: ?, ?\(\?\))+/g, '(?)')
    .replace(/^ | ?;? ?$/g, '');
}

function shapeOf(token: Token): string {
  const { type, text } = token;
  if (isBlank(token)) return ' ';
  if (type === 'word') return text.replace(RANDOM_PART, '?');
  return type === 'name' || (type === 'mark' && !text.startsWith('$')) ? text : '?';
}

/** The strings and numbers in a statement. */
export function valuesInSql(sql: string): readonly string[] {
  const tokens = tokensOf(sql.slice(0, MAX_SQL_CHARS));
  return ['string', 'number'].flatMap((kind) => tokens.filter(({ type }) => type === kind).map(valueOf));
}

export function withValues(sql: string, values: Row): string {
  const filled = ({ type, text }: Token): string => {
    const value = type === 'parameter' ? values[Number(text.slice(1)) - 1] : undefined;
    if (value === undefined) return text;
    return value === null ? 'NULL' : `'${value.slice(0, MAX_VALUE_CHARS).replaceAll("'", "''")}'`;
  };
  return values.length === 0 ? sql : tokensOf(sql).map(filled).join('');
}

/** Whether a `with` clause or the definition of a function has a write. The command tag does not report such a write. */
export function hasWriteInside(sql: string): boolean {
  if (!/^\s*(?:with|create|\/\*|--)/i.test(sql)) return false;
  const terms = termsOf(sql.slice(0, MAX_SQL_CHARS));
  return /^(?:with|create)$/.test(terms[0]?.key ?? '') && writesIn(terms).some((kind) => kind !== 'truncate');
}
