/**
 * Makes, fills and reads the script's own database. It runs on somebody's real server, so nothing may reach beyond that database.
 * Postgres ensures that: the schema, the rows and the service log in as a temporary role that owns the database and has no other
 * right. `set role` would not do, because a session can undo it. The superuser only changes settings of that database, and
 * creates the extensions that an owner may not create.
 */

import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import Module from 'node:module';
import { resolve } from 'node:path';
import type * as Pg from 'pg';
import type { Reproduction, State, Table } from './data.js';

const SETTING = /^alter database this (?=set )/;
const UNTRUSTED = 'select name, version from pg_available_extension_versions where superuser and not trusted';
/**
 * A function of such an extension can reach beyond the database, as `dblink_exec` does. One with effects is volatile. So the role
 * may call none of those, unless it is a trigger, or SQL that runs with the role's own rights.
 */
const REVOKE_EFFECTS = `do $$ declare routine regprocedure; begin
  for routine in select p.oid from pg_proc p
    join pg_language l on l.oid = p.prolang
    join pg_depend d on (d.classid, d.objid, d.deptype) = (p.tableoid, p.oid, 'e')
    join pg_extension e on e.oid = d.refobjid
    where (e.extname, e.extversion) in (${UNTRUSTED})
      and p.provolatile = 'v' and p.prorettype <> 'trigger'::regtype and (p.prosecdef or not l.lanpltrusted)
  loop execute format('revoke execute on routine %s from public', routine); end loop;
end $$`;
const PASSWORD = randomUUID();
const NO_RIGHT = '42501';
const NEEDS_SUPERUSER =
  'set DATABASE_URL to a superuser of a Postgres for tests, such as postgres://postgres@localhost/postgres';

const quote = (name: string): string => `"${name.replaceAll('"', '""')}"`;
const sqlNameOf = ({ schema, name }: Table): string => `${quote(schema)}.${quote(name)}`;

function loadPg(): typeof Pg {
  try {
    return Module.createRequire(resolve('package.json'))('pg') as typeof Pg;
  } catch (error) {
    throw new Error(`run it in the folder of the service, with pg installed there. ${String(error)}`, {
      cause: error,
    });
  }
}

/** @param role is also the name of its database. Without it, the login is that of DATABASE_URL. */
export async function connect(role?: string, options?: string, database = role): Promise<Pg.Client> {
  const given = process.env['DATABASE_URL'] ?? '';
  if (!/^postgres(ql)?:/.test(given) || !URL.canParse(given)) throw new Error(NEEDS_SUPERUSER);
  const url = new URL(given);
  if (database !== undefined) url.pathname = `/${database}`;
  if (role !== undefined) {
    Object.assign(url, { username: role, password: PASSWORD });
    url.searchParams.set('user', role);
    url.searchParams.set('password', PASSWORD);
  }
  const client = new (loadPg().Client)({ connectionString: url.href, options });
  // Each run ends by breaking its connections.
  client.on('error', () => undefined);
  await client.connect().catch((error: unknown) => {
    const remedy = 'The server must let a new role log in with a password. See its pg_hba.conf';
    throw role === undefined ? error : new Error(`${String(error)}. ${remedy}`);
  });
  const { rows } = await client.query<Record<'name' | 'login' | 'mighty', string>>(
    "select current_database() as name, session_user as login, current_setting('is_superuser') as mighty",
  );
  const { name, login, mighty } = rows[0] ?? {};
  if (role === undefined && mighty !== 'on') throw new Error(NEEDS_SUPERUSER);
  if (name !== (database ?? name) || login !== (role ?? login))
    throw new Error('DATABASE_URL must name its database only in its path, and no pooler');
  return client;
}

/** Makes the role and its empty database. */
export async function createDatabase(admin: Pg.Client, name: string): Promise<void> {
  await admin.query(`create role ${name} login password '${PASSWORD}'`);
  await admin.query(`create database ${name} owner ${name} template template0`);
  await admin.query(`alter role ${name} set session_replication_role = replica`);
}

/**
 * Runs the schema. The script's arguments are files with more SQL.
 * Returns a session in which no trigger fires, so that it can load rows in any order.
 */
export async function loadSchema(
  { schema }: Reproduction,
  admin: Pg.Client,
  name: string,
): Promise<Pg.Client> {
  const first = await connect(name);
  const { rows: untrusted } = await admin.query<{ name: string }>(UNTRUSTED);
  for (const { sql, extension } of schema) {
    const needsSuperuser = SETTING.test(sql) || untrusted.some((each) => each.name === extension);
    await (needsSuperuser ? asSuperuser(sql, name) : asOwner(sql, first));
  }
  await first.end();
  // A new session has the settings that the schema has made.
  const db = await connect(name);
  await admin.query(`alter role ${name} reset session_replication_role`);
  for (const file of process.argv.slice(2)) await asOwner(fs.readFileSync(file, 'utf8'), db);
  return db;
}

async function asOwner(sql: string, db: Pg.Client): Promise<void> {
  await db.query(sql).catch((error: unknown) => {
    const why = (error as Pg.DatabaseError).code === NO_RIGHT ? 'needs rights beyond its database' : 'fails';
    throw new Error(
      `the schema ${why}, so the service was not started. «${sql.slice(0, 200)}»: ${String(error)}`,
    );
  });
}

async function asSuperuser(sql: string, database: string): Promise<void> {
  const admin = await connect(undefined, undefined, database);
  try {
    // A prepared statement cannot have a second one in its text.
    await admin.query({ name: 'one', text: sql.replace(SETTING, `alter database ${database} `) });
    await admin.query(`set search_path = pg_catalog; ${REVOKE_EFFECTS}`);
  } finally {
    await admin.end();
  }
}

/** @param run moves the sequences, so that new ids differ between runs. */
export async function loadRows(
  { tables, sequences }: Reproduction,
  db: Pg.Client,
  run: number,
): Promise<void> {
  await db.query('begin');
  for (const table of tables) {
    const name = sqlNameOf(table);
    if ((await db.query('select where to_regclass($1) is not null', [name])).rowCount === 0) continue;
    await db.query(`delete from only ${name}`);
    for (const row of table.rows) {
      const columns = Object.keys(row).map(quote);
      const marks = columns.map((_, place) => `$${place + 1}`);
      await db.query(
        `insert into ${name} (${columns.join()}) overriding system value values (${marks.join()})`,
        Object.values(row),
      );
    }
  }
  for (const [name, next] of Object.entries(sequences))
    await db.query('select setval(to_regclass($1), $2::int8 + $3, false)', [name, next, 10 * run]);
  await db.query('commit');
}

export async function readRows({ tables, compared }: Reproduction, db: Pg.Client): Promise<State> {
  const state: Record<string, readonly object[]> = {};
  for (const table of tables.filter(({ schema, name }) => compared.includes(`${schema}.${name}`))) {
    const { rows } = await db.query<{ row: object }>(`select to_json(t.*) as row from ${sqlNameOf(table)} t`);
    state[`${table.schema}.${table.name}`] = rows.map(({ row }) => row);
  }
  return state;
}
