/** Migrations in JavaScript or TypeScript. Only their own tool can run them, as the program of `prepare`. */

import { existsSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { shownPath } from '../psql.js';
import { findAbove, isSql, named, textOf, type Folder } from './folder.js';
import { usesNodePgMigrate } from './node-pg-migrate.js';

export interface CodeMigrations {
  /** One of the migration files. */
  readonly file: string;
  readonly tool: string | undefined;
  /** The tool's command, if it is known. The path is absolute, and the arguments are relative to the project's folder. */
  readonly program: { readonly file: string; readonly argv: readonly string[] } | undefined;
}

const CODE = /^(\d|Migration\d)[^/]*(?<!\.d|\.test|\.spec)\.[cm]?[jt]s$/;

export function codeIn(folder: Folder): CodeMigrations | undefined {
  const sql = folder.files.filter(isSql).map((file) => basename(file));
  // Skip a script that has an SQL file of the same name, because such a script only runs that file.
  const file = named(folder, CODE).find((name) => {
    const stem = name.replace(/\.\w+$/, '');
    return !sql.some((each) => each.replace(/([._-]up)?\.sql$/i, '') === stem);
  });
  if (file === undefined) return undefined;
  const text = textOf(folder, file);
  const root = dirname(findAbove(folder.path, 'package.json') ?? join(process.cwd(), 'package.json'));
  const command = (tool: string, paths: readonly string[], argv: readonly string[]): CodeMigrations => {
    const all = paths.map((path) => join(root, 'node_modules', path));
    return { file, tool, program: { file: all.find((path) => existsSync(path)) ?? all[0] ?? '', argv } };
  };
  if (/^\d+\.(un)?do\./.test(file)) return { file, tool: 'Postgrator', program: undefined };
  if (/\bknex\b/i.test(text))
    return command('Knex', ['knex/bin/cli.js'], ['migrate:latest', ...knexfileOption(root, folder.path)]);
  if (!/\bpgm\b|node-pg-migrate/.test(text) && !usesNodePgMigrate(folder))
    return { file, tool: undefined, program: undefined };
  return command(
    'node-pg-migrate',
    ['js', 'mjs'].map((ending) => `node-pg-migrate/bin/node-pg-migrate.${ending}`),
    ['up', '--migrations-dir', relative(root, folder.path) || '.'],
  );
}

/** Knex looks for its settings only in the working directory and above. */
function knexfileOption(root: string, migrations: string): readonly string[] {
  const found = [root, dirname(migrations), join(root, 'config'), join(root, 'src')]
    .flatMap((place) => ['js', 'cjs', 'mjs', 'ts'].map((ending) => join(place, `knexfile.${ending}`)))
    .find((path) => existsSync(path));
  return found === undefined || dirname(found) === root ? [] : ['--knexfile', relative(root, found)];
}

export function codeProblem({ file, tool, program }: CodeMigrations): string {
  const quoted = (text: string): string => `'${text.replace(/['\\]/g, '\\$&')}'`;
  const start = `${file} is a program, which only ${tool ?? 'its own tool'} can run. In place of \`schema\`, write`;
  return program === undefined
    ? `${start} this, with your program that migrates the database at DATABASE_URL:\n  prepare: await program('migrate.js')`
    : `${start}:\n  prepare: await program(${quoted(shownPath(program.file))}, { argv: [${program.argv.map(quoted).join(', ')}] })`;
}
