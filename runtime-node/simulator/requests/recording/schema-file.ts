/** The text of `wavetank.schema.sql`: the roles of the tests' database, its dump, and the rows that the service needs at its start. */

import { identifier, literal, withoutMatches } from '../../databases/postgres/sql-script.js';
import { SCHEMA_FILE } from '../format.js';
import { hider, type PrivateValues } from '../private-values.js';
import { sealed, UNEDITED } from '../seal.js';
import { splitTableKey } from '../table-key.js';
import { listed } from '../text.js';
import type { RecordedDatabase } from './database.js';
import { MIGRATIONS, type DumpEvent, type Variables } from './events.js';
import { rowOf } from './rows.js';
import type { TableState } from './table-lines.js';
import { Definitions } from './usage.js';

/** The lines of a dump that differ from run to run, are only headings or hints for the planner, or hold a password. */
const LEFT_OUT = [
  /^\\(?:un)?restrict \w+\n+/gm,
  /^-- Dumped (?:from database|by pg_dump) version .*\n+/gm,
  /^\n?--\n-- Name: .*; Type: .*\n--\n\n/gm,
  /^ALTER (?:FOREIGN TABLE|TABLE|INDEX) .* SET (?:STATISTICS \d+|\(.*\));\n/gm,
  /(?<=^CREATE USER MAPPING .*) OPTIONS \(\n[^]*?\n\)(?=;$)/gm,
];
/** A setting of an application, such as `app.jwt_secret`, whose value is long enough for a secret. */
const MAY_BE_SECRET = /^[^=]*\.[^=]*=.{8}/s;
const DATABASE = ':"DBNAME"';

type Table = readonly [key: string, state: TableState];

/** In all methods, `startTables` are the tables that the service reads beside its requests. */
export class CopiedSchema {
  constructor(
    readonly recorded: RecordedDatabase,
    readonly dump: DumpEvent,
    readonly privateValues: PrivateValues,
    readonly isCommon: (value: string) => boolean = () => false,
  ) {}

  /** The tables whose rows the file has. */
  tables(startTables: readonly string[]): readonly Table[] {
    return [...this.recorded.tables]
      .filter(([key, { rows }]) => rows.length > 0 && (MIGRATIONS.test(key) || startTables.includes(key)))
      .sort(([a], [b]) => (a < b ? -1 : 1));
  }

  /** The tables that these queries need, and whose rows the file could get. */
  tablesWithRows(queries: readonly string[]): readonly string[] {
    const definitions = new Definitions(this.recorded.definitions);
    const needed = queries.flatMap((sql) => [...definitions.usageOf(sql).tables]);
    return this.tables(needed).flatMap(([key]) => (MIGRATIONS.test(key) ? [] : key));
  }

  /** @param withheld gets the names of the private values that were taken out. */
  text(startTables: readonly string[], withheld?: Set<string>): string {
    const { recorded, dump, isCommon } = this;
    const names = new Set([
      ...dump.roles.map(({ name }) => name),
      ...recorded.definitions.flatMap(({ schema, name }) => [schema, name]),
      ...(dump.sql.replace(/^--.*|'[^'\n]*'/gm, '').match(/\w+/g) ?? []),
    ]);
    const hide = hider(this.privateValues, (value) => names.has(value) || isCommon(value), withheld);
    return sealed(hide(schemaText(recorded, dump, this.tables(startTables))));
  }

  /** How a simulated database differs from that of the tests. @param outline its result of `outlineFor`. */
  differences(outline: Variables): readonly string[] {
    const { outline: tested = outline } = this.dump;
    return Object.keys({ ...tested, ...outline })
      .filter((name) => tested[name] !== outline[name])
      .sort()
      .map(
        (name) =>
          `${name}: ${tested[name] ?? 'none'} in the tests, but ${outline[name] ?? 'none'} in the simulator`,
      );
  }

  notes(startTables: readonly string[]): readonly string[] {
    const withheld = new Set(
      this.dump.settings.filter((each) => MAY_BE_SECRET.test(each)).map((each) => each.replace(/=.*/s, '')),
    );
    this.text(startTables, withheld);
    return withheld.size === 0
      ? []
      : [
          `${SCHEMA_FILE} lacks these values, which may be private. If the service needs one, give it in \`settings\` or \`schema\` of postgres(): ${listed(withheld)}`,
        ];
  }
}

function schemaText(recorded: RecordedDatabase, dump: DumpEvent, tables: readonly Table[]): string {
  const { roles, owner, mayCreate, settings, materialized, major } = dump;
  const statements = (all: readonly string[]): string => all.map((sql) => `${sql};\n`).join('');
  const others = roles.filter(({ name }) => name !== 'postgres');
  const inserts = tables.flatMap(([key, state]) => insertsOf(key, state));
  return [
    `-- The database of the tests. \`wavetank init --record\` writes this file again. ${UNEDITED}`,
    `-- PostgreSQL database dump\n-- Dumped from database version ${major}\n`,
    statements([
      ...others.flatMap(({ name, rights }) => [
        `CREATE ROLE ${identifier(name)}`,
        `ALTER ROLE ${identifier(name)} WITH ${rights}`,
      ]),
      ...others.flatMap(({ name, memberOf }) =>
        memberOf.map((group) => `GRANT ${identifier(group)} TO ${identifier(name)}`),
      ),
      `ALTER DATABASE ${DATABASE} OWNER TO ${identifier(owner)}`,
      ...(mayCreate ? [`GRANT CREATE ON DATABASE ${DATABASE} TO ${identifier(recorded.database.user)}`] : []),
      // Before version 15, every role could create tables there. A dump does not list a default right.
      ...(major < 15 ? ['GRANT CREATE ON SCHEMA public TO PUBLIC'] : []),
      ...settings.filter((each) => !MAY_BE_SECRET.test(each)).map(settingSql),
    ]),
    LEFT_OUT.reduce(withoutMatches, dump.sql).trim(),
    '',
    statements([
      'RESET ALL',
      ...(inserts.length === 0 ? [] : ['SET session_replication_role = replica', ...inserts]),
      ...materialized.map((name) => `REFRESH MATERIALIZED VIEW ${name}`),
    ]),
  ].join('\n');
}

function settingSql(setting: string): string {
  const [name = '', value = ''] = setting.split(/=(.*)/s);
  // The search path is stored as a list of quoted names.
  const sql = name === 'search_path' && value !== '""' ? value : literal(value);
  return `ALTER DATABASE ${DATABASE} SET ${identifier(name)} = ${sql}`;
}

/** A carriage return is escaped, because the reader of the file and git change line ends. */
function valueOf(value: string | null = null): string {
  if (value === null) return 'NULL';
  return value.includes('\r') ? literal(value).replace(/^'/, "E'").replaceAll('\r', '\\r') : literal(value);
}

function insertsOf(key: string, { columns, rows }: TableState): readonly string[] {
  const table = splitTableKey(key).map(identifier).join('.');
  const parsed = rows.map((record) => rowOf(columns, record));

  const values = parsed.map((row) => `\n  (${columns.map((column) => valueOf(row[column])).join(', ')})`);
  const numbers = columns.filter((column) =>
    parsed.every((row) => /^[1-9]\d{0,17}$/.test(row[column] ?? '')),
  );
  return [
    `INSERT INTO ${table} (${columns.map(identifier).join(', ')}) OVERRIDING SYSTEM VALUE VALUES${values.join(',')}`,
    ...numbers.map(
      (column) =>
        `SELECT setval(pg_get_serial_sequence(${literal(table)}, ${literal(column)}), max(${identifier(column)}::text::int8)) FROM ${table}`,
    ),
  ];
}
