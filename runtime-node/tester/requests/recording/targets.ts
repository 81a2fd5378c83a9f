/**
 * The tables that a statement has certainly written, if its command tag reports a row. A replay must write them too. The tag says
 * nothing about a write in a `with` clause. So that counts only if it is unconditional, or if the reported row comes from it.
 */

import { termsOf, type Term } from '../../../../sim/tester/protocols/sql-terms.js';
import { MAX_CHARS } from './usage.js';

/** A token outside of parentheses. An opening parenthesis has the tokens up to its end. */
interface Word {
  /** A keyword or a mark. Any other term has a `"` before its value. */
  readonly text: string;
  readonly inside: Term[];
}

const WRITE = /^(?:insert|update|delete|merge)$/;
/** With these, a query can have a row although its first table has none. */
const ADDS_ROWS = /^(?:union|right|full|group|having|order|distinct)$/;

/** The names have no schema. */
export function targetsOf(sql: string): readonly string[] {
  const words = wordsOf(termsOf(sql.slice(0, MAX_CHARS)));
  if (words.slice(0, -1).some(({ text }) => text === ';')) return [];
  const start =
    words[0]?.text === 'with' ? words.findIndex(({ text }) => WRITE.test(text) || text === 'select') : 0;
  if (start < 0) return [];
  const clauses = new Map<string | undefined, readonly string[]>();
  const targets: string[] = [];
  const behindRow = (query: readonly string[]): readonly string[] => [
    ...new Set([...tableOf(query), ...(clauses.get(sourceOf(query)) ?? [])]),
  ];
  let name = '';
  for (const [place, { text, inside }] of words.slice(0, start).entries()) {
    const before = words[place - 1]?.text ?? '';
    if (/^(?:with|recursive|,)$/.test(before)) name = text;
    if (text !== '(' || !/^(?:as|materialized)$/.test(before)) continue;
    const query = textsOf(wordsOf(inside));
    clauses.set(name, behindRow(query));
    if (
      query[0] === 'insert' &&
      query.includes('values') &&
      !query.includes('nothing') &&
      !query.includes('where')
    )
      targets.push(...tableOf(query));
  }
  return [...new Set([...targets, ...behindRow(textsOf(words.slice(start)))])];
}

function tableOf([verb = '', ...rest]: readonly string[]): readonly string[] {
  return WRITE.test(verb)
    ? rest
        .filter((word) => !/^(?:into|from|only)$/.test(word))
        .slice(0, 1)
        .map((word) => word.replace(/^"/, ''))
    : [];
}

/** The name after `from`, if the query has no row without one from there. A call before it may be an aggregate. */
function sourceOf(query: readonly string[]): string | undefined {
  const [select, from] = [query.indexOf('select'), query.indexOf('from')];
  const isPlain = select >= 0 && from > select && !query.slice(select, from).includes('(');
  return isPlain && !query.some((word) => ADDS_ROWS.test(word)) ? query[from + 1] : undefined;
}

const textsOf = (words: readonly Word[]): readonly string[] => words.map(({ text }) => text);

function wordsOf(terms: readonly Term[]): readonly Word[] {
  const words: Word[] = [];
  let depth = 0;
  for (const term of terms) {
    const { key, value } = term;
    if (key === ')') depth -= 1;
    if (depth > 0) words.at(-1)?.inside.push(term);
    else if (key !== ')') words.push({ text: key || `"${value}`, inside: [] });
    if (key === '(') depth += 1;
  }
  return words;
}
