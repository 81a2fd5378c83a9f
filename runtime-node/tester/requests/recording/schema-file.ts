/** The text of `wavetank.schema.sql`: the roles of the tests' database, its dump, and the rows that the service needs at its start. */

import { identifier, literal, withoutMatches } from '../../databases/postgres/sql-script.js';
import { SCHEMA_FILE } from '../format.js';
import { hider, mapTexts, type PrivateValues } from '../../../adapter/support/private/private-values.js';
import { UNEDITED } from '../seal.js';
import { splitTableKey } from '../table-key.js';
import { listed } from '../text.js';
import type { RecordedDatabase } from './database.js';
import { MIGRATIONS, type DumpEvent } from './events.js';
import { rowOf } from './rows.js';
import { schemaTextOf, type SchemaParts } from './schema-parts.js';
import type { TableState } from './table-lines.js';
import { notesOnSecrets, type ReplacedColumns } from './unused-secrets.js';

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
    readonly replaced: ReplacedColumns = new Map(),
  ) {}

  /** The tables whose rows the file has. */
  tables(startTables: readonly string[]): readonly Table[] {
    return [...this.recorded.tables]
      .filter(([key, { rows }]) => rows.length > 0 && (MIGRATIONS.test(key) || startTables.includes(key)))
      .sort(([a], [b]) => (a < b ? -1 : 1));
  }

  /** @param withheld gets the names of the private values that were taken out. */
  text(startTables: readonly string[], withheld?: Set<string>): string {
    return schemaTextOf(this.parts(startTables, withheld), startTables);
  }

  parts(
    startTables: readonly string[] = [...this.recorded.tables.keys()],
    withheld?: Set<string>,
  ): SchemaParts {
    const { recorded, dump, isCommon } = this;
    const names = new Set([
      ...dump.roles.map(({ name }) => name),
      ...recorded.definitions.flatMap(({ schema, name }) => [schema, name]),
      ...(dump.sql.replace(/^--.*|'[^'\n]*'/gm, '').match(/\w+/g) ?? []),
    ]);
    const isName = (value: string): boolean => names.has(value) || isCommon(value);
    const hide = hider(this.privateValues, isName, withheld);
    return {
      head: hide(headOf(recorded, dump)),
      tail: statements(dump.materialized.map((name) => `REFRESH MATERIALIZED VIEW ${name}`)),
      inserts: this.tables(startTables).map(([key, state]) => [key, hide(statements(insertsOf(key, state)))]),
      ...mapTexts(
        { definitions: recorded.definitions, outline: dump.outline },
        hider(this.privateValues, isName),
      ),
    };
  }

  notes(startTables: readonly string[]): readonly string[] {
    const withheld = new Set(
      [...this.dump.settings, ...(this.dump.roleSettings ?? [])]
        .filter((each) => MAY_BE_SECRET.test(each))
        .map((each) => each.replace(/=.*/s, '')),
    );
    this.text(startTables, withheld);
    const ofRows = notesOnSecrets(this.replaced, startTables, SCHEMA_FILE);
    return withheld.size === 0
      ? ofRows
      : [
          ...ofRows,
          `${SCHEMA_FILE} lacks these values, which may be private. If the service needs one, give it in \`settings\` or \`schema\` of postgres(): ${listed(withheld)}`,
        ];
  }
}

const statements = (all: readonly string[]): string => all.map((sql) => `${sql};\n`).join('');

function headOf(recorded: RecordedDatabase, dump: DumpEvent): string {
  const { roles, owner, mayCreate, settings, roleSettings = [], major } = dump;
  const others = roles.filter(({ name }) => name !== 'postgres');
  const set = (all: readonly string[], target: string): readonly string[] =>
    all.filter((each) => !MAY_BE_SECRET.test(each)).map((each) => `ALTER ${target} ${settingSql(each)}`);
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
      ...set(settings, `DATABASE ${DATABASE}`),
      ...set(roleSettings, `ROLE ${identifier(recorded.database.user)} IN DATABASE ${DATABASE}`),
    ]),
    LEFT_OUT.reduce(withoutMatches, dump.sql).trim(),
    '',
    statements(['RESET ALL']),
  ].join('\n');
}

function settingSql(setting: string): string {
  const [name = '', value = ''] = setting.split(/=(.*)/s);
  // The search path is stored as a list of quoted names.
  const sql = name === 'search_path' && value !== '""' ? value : literal(value);
  return `SET ${identifier(name)} = ${sql}`;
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
