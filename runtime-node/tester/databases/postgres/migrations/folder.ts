/** A folder of migrations, and the interface of the reader for each tool. */

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readSql, shownPath, type Target } from '../psql.js';
import type { Script, Step } from '../script.js';
import { literal } from '../sql-script.js';

export interface Folder {
  readonly path: string;
  /** All files in the folder and below it, as sorted relative paths. */
  readonly files: readonly string[];
}

export interface Tool {
  readonly name: string;
  /** A file that shows that the folder belongs to this tool. */
  evidence(folder: Folder): string | undefined;
  /** @throws Error that says what is unclear. */
  plan(folder: Folder, target: Target): Plan;
}

export interface Plan {
  readonly scripts: readonly Script[];
  /** The files that run, in order. */
  readonly ran: readonly string[];
  /** The reason why another SQL file does not run. */
  whyNot(file: string): string;
  readonly notes?: readonly string[];
}

const MOST = { files: 50_000, depth: 20 };
export const UNDO = 'undo';

/** Lists a folder, without hidden files and `node_modules`. @throws Error */
export function folderAt(path: string): Folder {
  const files: string[] = [];
  const walk = (below: string, depth: number): void => {
    if (depth > MOST.depth) throw new Error(`it has more than ${MOST.depth} levels of folders`);
    for (const name of readdirSync(join(path, below))) {
      if (name.startsWith('.') || name === 'node_modules') continue;
      if (statSync(join(path, below, name), { throwIfNoEntry: false })?.isDirectory() === true)
        walk(`${below}${name}/`, depth + 1);
      else if (files.push(below + name) > MOST.files) throw new Error(`it has more than ${MOST.files} files`);
    }
  };
  walk('', 0);
  return { path, files: files.sort(compare) };
}

export const compare = <Key>(a: Key, b: Key): number => (a < b ? -1 : a > b ? 1 : 0);
export const isSql = (file: string): boolean => /\.sql$/i.test(file);
export const named = ({ files }: Folder, name: RegExp): readonly string[] =>
  files.filter((file) => name.test(file));
export const nameOf = ({ path }: Folder, file: string): string => shownPath(join(path, file));
export const textOf = ({ path }: Folder, file: string): string => readSql(join(path, file));
/** The raw bytes of a file, from which tools compute their checksums. */
export const bytesOf = ({ path }: Folder, file: string): Buffer => readFileSync(join(path, file));

/** The nearest file with one of the names, in the folder or above it, up to the project's root. */
export function findAbove(path: string, ...names: readonly string[]): string | undefined {
  const found = names.map((name) => join(path, name)).find((file) => existsSync(file));
  const isTop =
    dirname(path) === path || ['package.json', '.git'].some((name) => existsSync(join(path, name)));
  return found ?? (isTop ? undefined : findAbove(dirname(path), ...names));
}

/** @throws Error if two files have the same version. */
export function checkVersions(files: readonly string[], versionOf: (name: string) => unknown): void {
  const seen = new Map<unknown, string>();
  for (const file of files) {
    const version = versionOf(basename(file));
    if (seen.has(version))
      throw new Error(`${seen.get(version)} and ${file} have the same version. Rename one`);
    seen.set(version, file);
  }
}

/** A part of a file as one query. */
export function part(file: string, text: string, from = 0, to = text.length): Step {
  return { file, sql: text.slice(from, to), line: text.slice(0, from).split('\n').length };
}

/** A statement that the tool itself sends for a file. */
export const own = (file: string, sql: string): Step => ({ file, sql, line: 0 });

export const inTransaction = (file: string, steps: readonly Step[]): readonly Step[] => [
  own(file, 'begin'),
  ...steps,
  own(file, 'commit'),
];

/** A row of a history table. A text is a value, and `{ sql }` an expression. */
export function insert(
  table: string,
  row: Readonly<Record<string, string | { readonly sql: string }>>,
): string {
  const values = Object.values(row).map((value) => (typeof value === 'string' ? literal(value) : value.sql));
  return `insert into ${table} (${Object.keys(row).join(', ')}) values (${values.join(', ')})`;
}

export const NOW = { sql: 'now()' };

/** All steps in one session. @param rule how the tool uses transactions, for errors. */
export function session(
  { user, database }: Target,
  rule: string,
  statements: readonly Step[],
): readonly Script[] {
  return [{ user, database, statements, hint: `(${rule})` }];
}
