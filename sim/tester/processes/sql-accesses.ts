/**
 * Guesses from the text of a SQL statement which rows it reads and writes. The guess only decides what a failure report shows.
 * A statement in which no condition is recognized counts as accessing the whole table.
 */

import type { StatementState } from '../protocols/postgres-statements.js';
import { mentionsIn, termsOf, type Term } from '../protocols/sql-terms.js';
import { MAX_SQL_CHARS, MAX_VALUE_CHARS } from '../protocols/sql-text.js';
import type { Access } from './story/actions.js';

const CHANGES = ['INSERT', 'UPDATE', 'DELETE'];
/** These patterns match the text of `plainOf`. */
const EQUALS = / ([^\s()]+) (?:=|in \((?= \S+ \))) (-?#\d+)\b(?! [-+*/])/g;
const INSERT = /\binsert into \S+ (?:as \S+ )?(?:\( ([^()]*) \) )?values \( ([^()]*) \)(?! ,)/;
const RETURNING = / returning ([^\s*]+)(?: ,|$)/;

/** The tables and rows that a statement reads and writes. Without a state, it is assumed to succeed. */
export function tableAccesses(sql: string, state?: StatementState): readonly Access[] {
  const terms = termsOf(sql.slice(0, MAX_SQL_CHARS));
  const plain = plainOf(terms);
  const valueOf = (word: string): string =>
    word.replace(/[#@](\d+)/, (_, place) => terms[Number(place)]?.value ?? '');
  const columnOf = (word: string): string => valueOf(word).toLowerCase();
  const isLiteral = (word: string): boolean => /^-?#\d+$/.test(word);
  const where = new Map<string, string>();
  const condition = / where( .*)/.exec(plain)?.[1] ?? '';
  if (!condition.includes(' or '))
    for (const [, column = '', value = ''] of condition.matchAll(EQUALS))
      where.set(columnOf(column), valueOf(value));
  const given = new Map<string, string>();
  const [, columns = '', values = ''] = INSERT.exec(plain) ?? [];
  const listed = values.split(' , ');
  columns.split(' , ').forEach((column, place) => {
    const word = listed[place] ?? '';
    if (column !== '' && isLiteral(word)) given.set(columnOf(column), valueOf(word));
  });
  const unnamed = columns === '' && listed.every(isLiteral) ? listed.map(valueOf) : undefined;
  const returned = RETURNING.exec(plain)?.[1];
  const first =
    state?.type === 'Done' && state.rows === 1
      ? state.firstRows[0]?.[0]?.slice(0, MAX_VALUE_CHARS)
      : undefined;
  if (returned !== undefined && first !== undefined) given.set(columnOf(returned), first);

  const hasNoEffect =
    state?.type === 'Done'
      ? state.rows === 0 && CHANGES.includes(state.tag)
      : state?.type !== 'Waiting' && state?.error !== undefined;
  const accesses = new Map<string, Access>();
  for (const { schema, name, use = 'read', isCall } of mentionsIn(terms)) {
    const isChange = use !== 'read';
    const isCatalog = name.startsWith('pg_') || schema === 'information_schema';
    if (isCatalog || (!isChange && (isCall || accesses.has(name)))) continue;
    const isInsert = use === 'insert';
    accesses.set(name, {
      store: 'table',
      name,
      reads: !isInsert || hasNoEffect,
      writes: isChange && !hasNoEffect,
      where: isInsert ? {} : Object.fromEntries(where),
      ...(isInsert && { row: Object.fromEntries(given), ...(unnamed && { values: unnamed }) }),
    });
  }
  return [...accesses.values()];
}

/** The statement without casts. A value is `#` and a name that is no single word is `@`, each with the index of its term. */
function plainOf(terms: readonly Term[]): string {
  return terms
    .map(({ type, key }, place) => key || `${type === 'string' || type === 'number' ? '#' : '@'}${place}`)
    .join(' ')
    .replace(/ :: \S+/g, '')
    .replace(/(?<=[=(,] -) /g, '');
}
