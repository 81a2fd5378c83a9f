/** One file of the schema that belongs to no migration tool: plain SQL, or a dump. */

import { dirname } from 'node:path';
import { dumpedVersion, fitDump, isDump } from './dump.js';
import { withoutUndoParts } from './migrations/undo-parts.js';
import { inFile, readPsql, readSql, shownPath, type PsqlFile, type Target } from './psql.js';
import type { Script } from './script.js';

export interface Schema {
  readonly scripts: readonly Script[];
  /** Lines for the report of a sweep. */
  readonly notes: readonly string[];
}

export interface SqlFile extends Schema {
  /** The paths of the files that it includes. */
  readonly included: readonly string[];
}

/** @throws Error that names the file. */
export function readSqlFile(path: string, target: Target): SqlFile {
  const text = readSql(path);
  const name = shownPath(path);
  const forward = isDump(text) ? { text, notes: [] } : withoutUndoParts(name, text);
  const read = readSqlText({ name, text: forward.text, folder: dirname(path) }, target);
  return { ...read, notes: [...forward.notes, ...read.notes] };
}

/** @throws Error that names the file. */
export function readSqlText(file: PsqlFile, target: Target): SqlFile {
  const run = readPsql(file, target);
  if (!isDump(file.text)) return { ...run, notes: [] };
  const { scripts, remarks } = inFile(file.name, () => fitDump(run.scripts, target));
  const dumpedFrom = dumpedVersion(file.text);
  return {
    ...run,
    scripts: scripts.map((script) => ({ ...script, ...(dumpedFrom !== undefined && { dumpedFrom }) })),
    notes: remarks.length === 0 ? [] : [`the dump ${file.name}: ${remarks.join('; ')}`],
  };
}
