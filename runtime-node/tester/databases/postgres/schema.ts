/** The option `schema`. It is read when `postgres` is called. */

import { existsSync, statSync } from 'node:fs';
import { realPathOf } from '../../programs/loading-options.js';
import { readMigrations } from './migrations/recognize.js';
import { shownPath, type Target } from './psql.js';
import { readSqlFile, readSqlText, type Schema } from './sql-file.js';

/** @throws Error that names the file. */
export function readSchema(sources: readonly (string | URL)[], target: Target): Schema {
  const parts = sources.map((source): Schema => {
    const isPath = typeof source !== 'string' || /^\S+$|^[^\n;]*\.sql$/i.test(source) || existsSync(source);
    if (!isPath) return readSqlText({ name: 'schema', text: source, folder: '.' }, target);
    const path = realPathOf(source);
    if (!existsSync(path))
      throw new Error(
        `there is no schema at ${path}. For a file beside this one, write new URL('./NAME', import.meta.url)`,
      );
    if (!statSync(path).isDirectory()) return readSqlFile(path, target);
    const migrations = readMigrations(path, target);
    if (migrations === undefined)
      throw new Error(`the schema ${shownPath(path)} has no file that ends with .sql`);
    return migrations;
  });
  return { scripts: parts.flatMap(({ scripts }) => scripts), notes: parts.flatMap(({ notes }) => notes) };
}
