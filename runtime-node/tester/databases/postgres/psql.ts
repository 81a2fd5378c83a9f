/** Reads a file as `psql` does: with its variables, the files that it includes, and its `\connect` commands. */

import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { checkTextSize, decodeText } from '../../../adapter/support/decode-text.js';
import { reasonOf } from '../../../adapter/support/reason.js';
import type { Login } from './inner-session.js';
import type { Script, Step } from './script.js';
import { HARMLESS, notSql, partsOf, variableAt, type Variables } from './sql-script.js';

/** The options of `postgres` that apply to all files of the schema. */
export interface Target extends Login {
  readonly variables?: Variables;
}

export interface PsqlFile {
  /** The file's name in errors. */
  readonly name: string;
  readonly text: string;
  /** The base folder of `\ir`. */
  readonly folder: string;
}

export interface PsqlRun {
  readonly scripts: readonly Script[];
  /** The paths of the files that the script has included. */
  readonly included: readonly string[];
}

const MOST = { depth: 20, included: 10_000, variableLength: 2 ** 20 };
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', b: '\b', f: '\f' };

class Unreadable extends Error {}

/** @throws Error that names the file, and its line if the problem begins with one. */
export function inFile<Result>(name: string, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (error instanceof Unreadable) throw error;
    throw new Unreadable(`cannot read ${name}:${reasonOf(error).replace(/^\D/, ' $&')}`, { cause: error });
  }
}

export const shownPath = (path: string): string => relative('.', path) || '.';

/** Reads a file, and normalizes its line ends to `\n`. @throws Error that names the file. */
export function readSql(path: string): string {
  return inFile(shownPath(path), () => {
    checkTextSize(statSync(path).size);
    const bytes = readFileSync(path);
    const start = bytes.toString('latin1', 0, 8);
    if (/^(PGDMP|toc\.dat\0)/.test(start)) throw new Error(archiveProblem(path));
    if (start.startsWith('\x1f\x8b')) throw new Error('it is compressed. Unpack it with gunzip');
    const text = decodeText(bytes).replaceAll(/\r\n?/g, '\n');
    if (text.includes('\0')) throw new Error('SQL cannot have the character 0');
    return text;
  });
}

export const archiveProblem = (path: string): string =>
  `it is an archive of pg_dump, and no SQL. Convert it with \`pg_restore --file NEW.sql ${shownPath(path)}\``;

/** @param workingFolder the base folder of `\i`. @throws Error that names the file and line. */
export function readPsql(first: PsqlFile, target: Target, workingFolder = '.'): PsqlRun {
  const variables = new Map([
    ['DBNAME', target.database],
    ['USER', target.user],
    ...(target.variables ?? []),
  ]);
  const included: string[] = [];
  let script = { user: target.user, database: target.database, statements: [] as Step[] };
  const scripts = [script];

  function connect([database = '-', user = '-', ...rest]: readonly string[]): boolean {
    const name = /^"?dbname='(.*)'"?$/s.exec(database)?.[1]?.replace(/\\(.)/gs, '$1');
    if (rest.length > 0 || (name === undefined && /=|:\/\//.test(database))) return false;
    const [newDatabase, newUser] = [name ?? unquoted(database), unquoted(user)];
    script = {
      database: newDatabase === '-' ? script.database : newDatabase,
      user: newUser === '-' ? script.user : newUser,
      statements: [],
    };
    variables.set('DBNAME', script.database).set('USER', script.user);
    return scripts.push(script) > 0;
  }

  function include(path: string, depth: number): boolean {
    if (!existsSync(path)) throw new Error(`it includes ${shownPath(path)}, which is missing`);
    if (depth >= MOST.depth || included.push(path) > MOST.included)
      throw new Error('it includes too many files. Does a file include itself?');
    read({ name: shownPath(path), text: readSql(path), folder: dirname(path) }, depth + 1);
    return true;
  }

  /** Executes a meta-command. Returns false if it is not supported. */
  function obey(command: string, folder: string, depth: number): boolean {
    const [name = '', rest = ''] = command.slice(1).split(/\s+(.*)/);
    const words = argumentsOf(rest, variables);
    if (words === undefined) return false;
    const [word = '', ...others] = words;
    if (name === 'set') {
      const value = others.join('');
      if (value.length > MOST.variableLength) throw new Error(`the variable ${word} is longer than 1 MiB`);
      variables.set(word, value);
      return word !== 'AUTOCOMMIT' || /^(on|true|1)$/i.test(value);
    }
    if (name === 'unset') variables.delete(word);
    if (name === 'i' || name === 'include')
      return include(resolve(workingFolder, withoutSemicolon(word)), depth);
    if (name === 'ir' || name === 'include_relative')
      return include(resolve(folder, withoutSemicolon(word)), depth);
    if (name === 'c' || name === 'connect')
      return connect(words.filter((each) => !each.startsWith('-reuse-previous')).map(withoutSemicolon));
    // `\encoding` is ignored, because the text has been decoded, and is sent as UTF-8.
    return name === 'unset' || name === 'encoding';
  }

  function read({ name, text, folder }: PsqlFile, depth: number): void {
    inFile(name, () => {
      for (const part of partsOf(text, variables)) {
        if ('sql' in part) script.statements.push({ ...part, file: name });
        else if (/^\\q(uit)?\s*$/.test(part.command)) return;
        else if (!HARMLESS.test(part.command) && !obey(part.command, folder, depth)) throw notSql(part);
      }
    });
  }

  read(first, 0);
  return { scripts, included };
}

const withoutSemicolon = (word: string): string => word.replace(/;$/, '');
const unquoted = (word: string): string => /^"(.*)"$/s.exec(word)?.[1]?.replaceAll('""', '"') ?? word;

/** Parses the arguments of a meta-command. Undefined if they start a program or a second command. */
function argumentsOf(text: string, variables: Variables): readonly string[] | undefined {
  const words = [''];
  let hasWord = false;
  for (let at = 0; at < text.length;) {
    const variable = variableAt(text, at, variables);
    const [piece = ''] =
      Object.assign(/\s+|'(?:''|\\.|[^'\\])*'|"[^"]*"|[^]/y, { lastIndex: at }).exec(text) ?? [];
    at = variable?.end ?? at + piece.length;
    if (/^[`\\'"]$/.test(piece)) return undefined;
    hasWord = !/^\s/.test(piece);
    const value = piece.startsWith("'")
      ? piece.slice(1, -1).replace(/''|\\(.)/g, (_, mark?: string) => ESCAPES[mark ?? ''] ?? mark ?? "'")
      : (variable?.value ?? piece);
    words.push(hasWord ? `${words.pop()}${value}` : '');
  }
  return hasWord ? words : words.slice(0, -1);
}
