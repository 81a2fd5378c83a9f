/**
 * The rows that the service reads at its start. Only a trial shows which they are, also one of `--retry`, long after the tests have
 * ended. So the rows of all tables wait in a cache, which is not committed.
 */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { REQUESTS_FILE, SCHEMA_FILE, type Settings } from '../requests/format.js';
import { schemaTextOf, type SchemaParts } from '../requests/recording/schema-parts.js';
import { sealed } from '../requests/seal.js';
import { testedBefore, type Requests } from './request-files.js';

const CACHE = 'node_modules/.cache/wavetank/rows.json';

export interface StartRows {
  readonly parts: SchemaParts;
  /** The tables that the request file has rows for. */
  readonly ofRequests: readonly string[];
}

export function keepRows(folder: string, { schema, rowCounts }: Requests): void {
  if (schema === undefined) return;
  const rows: StartRows = { parts: schema.parts(), ofRequests: [...(rowCounts?.keys() ?? [])] };
  mkdirSync(dirname(join(folder, CACHE)), { recursive: true });
  writeFileSync(join(folder, CACHE), JSON.stringify(rows), { mode: 0o600 });
}

/** Undefined if the cache is missing or damaged, or if the schema file is edited or from another recording. */
export function keptRows(folder: string): StartRows | undefined {
  try {
    const rows = JSON.parse(readFileSync(join(folder, CACHE), 'utf8')) as StartRows;
    const text = schemaTextOf(rows.parts, testedBefore(folder).startTables ?? []);
    return text === readFileSync(join(folder, SCHEMA_FILE), 'utf8') ? rows : undefined;
  } catch {
    return undefined;
  }
}

/** The request file names the tables, so that the next recording copies them again. */
export function writeRows(folder: string, { parts }: StartRows, startTables: readonly string[]): void {
  const old = readFileSync(join(folder, REQUESTS_FILE), 'utf8');
  const text = old.replace(/^.*/, (line) => {
    const header = JSON.parse(line) as Settings;
    return JSON.stringify({ ...header, tested: { ...header.tested, startTables } });
  });
  writeFileSync(join(folder, SCHEMA_FILE), schemaTextOf(parts, startTables));
  writeFileSync(join(folder, REQUESTS_FILE), sealed(old) === old ? sealed(text) : text);
}
