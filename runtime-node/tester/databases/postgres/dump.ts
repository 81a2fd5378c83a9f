/**
 * Adapts the output of `pg_dump` or `pg_dumpall` to an empty server. `psql` would go on after every error, and so lose owners and
 * rights. Here the missing roles are created, only errors that lose nothing are allowed, and any other error stops the schema.
 */

import type { Login } from './inner-session.js';
import type { Script, Step } from './script.js';
import { identifier } from './sql-script.js';

export interface Dump {
  readonly scripts: readonly Script[];
  /** Notes on the differences from a plain run of the file. */
  readonly remarks: readonly string[];
}

const NAME = String.raw`(?:"(?:[^"]|"")+"|[^\s",;()]+)`;
const NAMES = String.raw`${NAME}(?:, ${NAME})*`;
const pattern = (source: string): RegExp => new RegExp(source, 's');

/** The statements that name roles. Their capture groups are lists of roles. */
const WITH_ROLES = [
  String.raw`^ALTER .* OWNER TO (${NAME})$`,
  String.raw`^(?:GRANT|REVOKE|ALTER DEFAULT PRIVILEGES) .* (?:TO|FROM) (${NAMES})(?: WITH [A-Z, ]+?)?(?: GRANTED BY (${NAME}))?$`,
  String.raw`^ALTER DEFAULT PRIVILEGES FOR ROLE (${NAME})`,
  String.raw`^CREATE POLICY ${NAME} ON (?:"[^"]*"|[^\s"])+(?: AS \w+)?(?: FOR \w+)? TO (${NAMES})`,
  String.raw`^CREATE USER MAPPING FOR (${NAME})`,
  String.raw`^ALTER ROLE (${NAME}) IN DATABASE `,
  String.raw`^SET SESSION AUTHORIZATION ('.*')$`,
].map(pattern);
const NO_ROLE = /^(public|all|current_user|current_role|session_user|pg_.*)$/;
const CREATES_DATABASE = pattern(String.raw`^CREATE DATABASE (${NAME})`);
const NAMES_DATABASE = pattern(
  String.raw`^((?:ALTER|COMMENT ON|(?:GRANT|REVOKE|SECURITY LABEL) .*? ON|ALTER ROLE ${NAME} IN) DATABASE )(${NAME})`,
);
const DEFINES_ROLE = pattern(
  String.raw`^(?:(?:CREATE|DROP) ROLE(?: IF EXISTS)? (${NAME})$|ALTER ROLE (${NAME}) WITH )`,
);
/**
 * The statements of a dump that are skipped: the text is always sent as UTF-8, there are no tablespaces, and only a superuser may
 * own event triggers and foreign data wrappers.
 */
const LEFT_OUT =
  /^(SET (client_encoding|default_tablespace) |DROP DATABASE |(CREATE|ALTER|DROP) TABLESPACE |(GRANT|REVOKE) [A-Z ,]+ ON TABLESPACE |ALTER (EVENT TRIGGER|FOREIGN DATA WRAPPER) .* OWNER TO )/;
const TOLERATED: readonly (readonly [RegExp, readonly string[]])[] = [
  // `--clean` drops objects that do not exist yet.
  [
    /^(DROP |ALTER (FOREIGN )?TABLE .* DROP (CONSTRAINT|DEFAULT)\b|SELECT pg_catalog\.lo_unlink)/,
    ['42', '3F', '2B'],
  ],
  [/^CREATE SCHEMA "?public"?$/, ['42P06']],
  [/^CREATE ROLE /, ['42710']],
  // A newer pg_dump turns off timeouts, and restores statistics, that an older server does not have.
  [/^SET \w+_timeout = 0$/, ['42704']],
  [/^SELECT \* FROM pg_catalog\.pg_restore_\w+_stats\(/, ['42883']],
];
const BUILT_IN = ['postgres', 'template1'];

export const isDump = (text: string): boolean =>
  /^-- PostgreSQL database (cluster )?dump$|^SELECT pg_catalog\.set_config\('search_path', '', false\);$/m.test(
    text.slice(0, 4_000),
  );

/** The major version of the server that the dump is from. */
export function dumpedVersion(text: string): number | undefined {
  const major = /^-- Dumped from database version (\d+)/m.exec(text)?.[1];
  return major === undefined ? undefined : Number(major);
}

/** @throws Error if it is unclear which of its databases the programs use. */
export function fitDump(scripts: readonly Script[], login: Login): Dump {
  const steps = scripts.flatMap(({ statements }) => statements);
  const created = steps.map(({ sql }) => createdDatabase(sql)).filter((name) => name !== '');
  const own = created.filter((name) => !BUILT_IN.includes(name));
  const main = own.includes(login.database) ? login.database : own[0];
  if (own.length > 1 && main !== login.database)
    throw new Error(`it has the databases ${own.join(', ')}. Name one of them in the option \`database\``);
  const renamed = (name: string): string => (name === main ? login.database : name);
  const made = missingRoles(steps, login);

  function fit(step: Step): readonly Step[] {
    const { sql } = step;
    // The options of `postgres` decide the rights and the passwords of these two roles.
    if (LEFT_OUT.test(sql) || ['postgres', login.user].includes(definedRole(sql))) return [];
    const database = createdDatabase(sql);
    if (database === main || BUILT_IN.includes(database)) return [];
    if (database !== '') return [{ ...step, sql: `CREATE DATABASE ${identifier(database)}` }];
    const tolerates = TOLERATED.find(([kind]) => kind.test(sql))?.[1];
    const fitted = sql.replace(
      NAMES_DATABASE,
      (_, start: string, name: string) => start + identifier(renamed(nameIn(name))),
    );
    return [{ ...step, sql: fitted, ...(tolerates && { tolerates }) }];
  }

  // Tolerate duplicate_object (42710), because an earlier part of the schema may have created the role.
  const roles = made.map((role): Step => ({
    file: steps[0]?.file ?? '',
    line: 0,
    sql: `create role ${identifier(role)} login`,
    tolerates: ['42710'],
  }));
  const fitted = scripts.map((script, place) => ({
    ...script,
    database: renamed(script.database),
    statements: [...(place === 0 ? roles : []), ...script.statements.flatMap(fit)],
  }));
  const creation = steps.find(({ sql }) => createdDatabase(sql) === main);
  const locale = / (?:LOCALE|LC_COLLATE) = '(.*?)'/.exec(creation?.sql ?? '')?.[1];
  return {
    scripts: fitted,
    remarks: [
      ...(made.length === 0 ? [] : [`made its roles ${made.join(', ')}`]),
      ...(main === undefined || main === login.database
        ? []
        : [`loaded its database ${main} into ${login.database} (option \`database\`)`]),
      ...(locale === undefined ? [] : [`the option \`locale\` counts in place of its locale ${locale}`]),
    ],
  };
}

/** These two functions return an empty string for any other statement. */
const createdDatabase = (sql: string): string => nameIn(CREATES_DATABASE.exec(sql)?.[1] ?? '');
const definedRole = (sql: string): string => nameIn(DEFINES_ROLE.exec(sql)?.slice(1).join('') ?? '');

function missingRoles(steps: readonly Step[], { user }: Login): readonly string[] {
  const known = new Set(['postgres', user, ...steps.map(({ sql }) => definedRole(sql))]);
  return [...new Set(steps.flatMap(({ sql }) => rolesIn(sql)))].filter((role) => !known.has(role));
}

function rolesIn(sql: string): readonly string[] {
  return WITH_ROLES.flatMap((kind): readonly (string | undefined)[] => kind.exec(sql)?.slice(1) ?? [])
    .flatMap((list = '') => (list.startsWith("'") ? [list] : (list.match(new RegExp(NAME, 'g')) ?? [])))
    .map(nameIn)
    .filter((role) => !NO_ROLE.test(role));
}

function nameIn(word: string): string {
  const [quote = ''] = /^["']/.exec(word) ?? [];
  return quote === '' ? word.toLowerCase() : word.slice(1, -1).replaceAll(quote + quote, quote);
}
