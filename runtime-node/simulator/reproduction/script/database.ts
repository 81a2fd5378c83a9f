/** Fills and reads the script's own database. */

import fs from 'node:fs';
import Module from 'node:module';
import { resolve } from 'node:path';
import type * as Pg from 'pg';
import type { Reproduction, State, Table } from './data.js';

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

export async function connect(database?: string, options?: string): Promise<Pg.Client> {
  const given = process.env['DATABASE_URL'] ?? '';
  if (!/^postgres(ql)?:/.test(given) || !URL.canParse(given))
    throw new Error(
      'set DATABASE_URL to a superuser of a Postgres for tests, such as postgres://postgres@localhost/postgres',
    );
  const url = new URL(given);
  if (database !== undefined) url.pathname = `/${database}`;
  const client = new (loadPg().Client)({ connectionString: url.href, options });
  // Each run ends by breaking its connections.
  client.on('error', () => undefined);
  await client.connect();
  const { rows } = await client.query<{ name: string }>('select current_database() as name');
  if (database !== undefined && rows[0]?.name !== database)
    throw new Error('DATABASE_URL must name its database only in its path, and no pooler');
  return client;
}

/** The script's arguments are files with more SQL. */
export async function loadSchema({ schema }: Reproduction, database: string): Promise<void> {
  const db = await connect(database);
  for (const sql of schema)
    await db.query(sql.replace(/^alter database this /, `alter database ${database} `));
  await db.query('reset all');
  for (const file of process.argv.slice(2)) await db.query(fs.readFileSync(file, 'utf8'));
  await db.end();
}

/** @param run moves the sequences, so that new ids differ between runs. */
export async function loadRows(
  { tables, sequences }: Reproduction,
  db: Pg.Client,
  run: number,
): Promise<void> {
  await db.query('begin; set local session_replication_role = replica');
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
