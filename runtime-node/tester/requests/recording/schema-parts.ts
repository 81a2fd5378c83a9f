/** The text of `wavetank.schema.sql` in parts, without private values. It is plain data, so that a later trial can add rows to the file. */

import { sealed } from '../seal.js';
import type { RecordedDatabase } from './database.js';
import { MIGRATIONS, type Variables } from './events.js';
import { Definitions } from './usage.js';

export interface SchemaParts extends Pick<RecordedDatabase, 'definitions'> {
  /** The SQL before the rows, and after them. */
  readonly head: string;
  readonly tail: string;
  /** The SQL for the rows of each table that has some. */
  readonly inserts: readonly (readonly [key: string, sql: string])[];
  readonly outline: Variables | undefined;
}

/** @param startTables the tables that the service reads beside its requests. */
export function schemaTextOf({ head, tail, inserts }: SchemaParts, startTables: readonly string[]): string {
  const rows = inserts.flatMap(([key, sql]) =>
    MIGRATIONS.test(key) || startTables.includes(key) ? sql : [],
  );
  return sealed(
    head + (rows.length === 0 ? '' : 'SET session_replication_role = replica;\n') + rows.join('') + tail,
  );
}

/** The tables that these queries need, and whose rows the file could get. */
export function tablesWithRows(parts: SchemaParts, queries: readonly string[]): readonly string[] {
  const definitions = new Definitions(parts.definitions);
  const needed = queries.flatMap((sql) => [...definitions.usageOf(sql).tables]);
  return parts.inserts.flatMap(([key]) => (needed.includes(key) && !MIGRATIONS.test(key) ? key : []));
}

/** How a simulated database differs from that of the tests. @param outline its result of `outlineFor`. */
export function differencesOf(parts: SchemaParts, outline: Variables): readonly string[] {
  const { outline: tested = outline } = parts;
  return Object.keys({ ...tested, ...outline })
    .filter((name) => tested[name] !== outline[name])
    .sort()
    .map(
      (name) =>
        `${name}: ${tested[name] ?? 'none'} in the tests, but ${outline[name] ?? 'none'} in the simulator`,
    );
}
