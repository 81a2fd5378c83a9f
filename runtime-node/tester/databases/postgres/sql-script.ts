/** Splits a file of SQL into statements, as `psql` does. So each can run in its own transaction, and an error has a line number. */

import { isBlank, tokenAt } from '../../../../sim/tester/protocols/sql-tokens.js';

export interface ScriptStatement {
  readonly sql: string;
  /** The line number, from 1. */
  readonly line: number;
  /** The data that follows `COPY … FROM stdin`. */
  readonly rows?: string;
  /** The statement ends with `\gexec`: each value of its result is a statement to run. */
  readonly givesStatements?: true;
}

/** A line for `psql` itself, with its backslash. */
export interface MetaCommand {
  readonly command: string;
  readonly line: number;
}

export type Variables = ReadonlyMap<string, string>;

const VARIABLE = /:(['"]?)([\w\x80-\uffff]+)\1/y;
const ROUTINE = /^create (or replace )?(function|procedure) /;
const SENDS = /^\\g(exec)?\s*;?\s*$/;
/** Meta-commands that change nothing in the database. `pg_dump` writes the first two to protect `psql`. */
export const HARMLESS = /^\\((un)?restrict|set ON_ERROR_STOP|q?echo|warn|pset|timing|[atx])\b/;

export const identifier = (name: string): string => `"${name.replaceAll('"', '""')}"`;
export const literal = (text: string): string =>
  `${text.includes('\\') ? ' E' : ''}'${text.replace(/['\\]/g, '$&$&')}'`;

/** Splits SQL that is not meant for `psql`, so has no variables. @throws Error that begins with the number of the line. */
export function statementsOf(script: string): readonly ScriptStatement[] {
  return [...partsOf(script, new Map())].flatMap((part) => {
    if ('sql' in part) return part;
    if (HARMLESS.test(part.command)) return [];
    throw notSql(part);
  });
}

export const notSql = ({ command, line }: MetaCommand): Error =>
  new Error(`${line}: ${command.slice(0, 40)} is a command of psql that Wavetank cannot run here. Remove it`);

/** @param variables may change between two parts. @throws Error that begins with the number of the line. */
export function* partsOf(script: string, variables: Variables): Generator<ScriptStatement | MetaCommand> {
  const text = script.replaceAll(/\r\n?/g, '\n');
  const lineAt = lineCounter(text);
  let start: number | undefined;
  /** `sql` is the current statement up to the position `copied`, with its variables replaced by their values. */
  let [sql, copied] = ['', 0];
  /** Open parentheses, and the blocks of `BEGIN ATOMIC`. */
  let [depth, blocks] = [0, 0];
  let words = '';
  if (text.includes('\0')) throw new Error(`${lineAt(text.indexOf('\0'))}: SQL cannot have the character 0`);
  for (let at = 0; at < text.length;) {
    const found = tokenAt(text, at);
    const token = found.text;
    const from = at;
    at = token === '\\' ? endOfLine(text, at) : at + token.length;
    if (isBlank(found) || (token === ';' && start === undefined)) continue;
    const command = token === '\\' ? text.slice(from, at) : undefined;
    if (command !== undefined && start === undefined) {
      yield { command, line: lineAt(from) };
      continue;
    }
    if (command !== undefined && !SENDS.test(command)) throw notSql({ command, line: lineAt(from) });
    if (start === undefined) start = copied = from;
    const variable = token === ':' ? variableAt(text, from, variables) : undefined;
    if (variable !== undefined) {
      sql += text.slice(copied, from) + variable.value;
      at = copied = variable.end;
    }
    const word = token.toLowerCase();
    if (words.length < 40) words += `${word} `;
    if (word === '(' || word === ')') depth = Math.max(0, depth + (word === '(' ? 1 : -1));
    else if (depth === 0 && (word === 'begin' || (word === 'case' && blocks > 0)) && ROUTINE.test(words))
      blocks += 1;
    else if (depth === 0 && word === 'end' && blocks > 0) blocks -= 1;
    if (command === undefined && (word !== ';' || depth > 0 || blocks > 0)) continue;
    const statement = { sql: sql + text.slice(copied, from), line: lineAt(start) };
    if (words.startsWith('copy ') && /\bfrom\s+stdin\b/i.test(statement.sql)) {
      const first = endOfLine(text, at);
      // Find the line `\.` that ends the data of COPY. Allow trailing blanks, which an editor may have left.
      const mark = Object.assign(/\n\\\.[ \t]*(?=\n|$)/g, { lastIndex: first }).exec(text);
      yield { ...statement, rows: text.slice(first + 1, (mark?.index ?? text.length) + 1) };
      at = mark === null ? text.length : mark.index + mark[0].length;
    } else yield command?.includes('exec') === true ? { ...statement, givesStatements: true } : statement;
    [start, words, sql, depth, blocks] = [undefined, '', '', 0, 0];
  }
  if (start !== undefined) yield { sql: sql + text.slice(copied), line: lineAt(start) };
}

/** Removes the matches of a global pattern, except those that begin inside a string, a quoted name or a comment. */
export function withoutMatches(text: string, pattern: RegExp): string {
  let kept = '';
  let copied = 0;
  let at = 0;
  for (const { 0: match, index } of text.matchAll(pattern)) {
    while (at < index) {
      const token = tokenAt(text, at);
      at += token.text.length;
      if (token.type === 'space') at = Math.min(index, at);
    }
    if (at > index) continue;
    kept += text.slice(copied, index);
    copied = index + match.length;
  }
  return kept + text.slice(copied);
}

/** The value of `:name`, `:'name'` or `:"name"`. As in `psql`, an undefined variable stays as it is. */
export function variableAt(
  text: string,
  at: number,
  variables: Variables,
): { readonly value: string; readonly end: number } | undefined {
  VARIABLE.lastIndex = at;
  const [, quote, name = ''] = VARIABLE.exec(text) ?? [];
  const value = variables.get(name);
  if (value === undefined || quote === undefined) return undefined;
  return {
    value: quote === '' ? value : quote === '"' ? identifier(value) : literal(value),
    end: VARIABLE.lastIndex,
  };
}

function endOfLine(text: string, at: number): number {
  const end = text.indexOf('\n', at);
  return end < 0 ? text.length : end;
}

/** Returns the line number of a position. The positions must not decrease between calls. */
function lineCounter(text: string): (at: number) => number {
  let [line, counted] = [1, 0];
  return (at) => {
    for (; counted < at; counted += 1) if (text[counted] === '\n') line += 1;
    return line;
  };
}
