/** `wavetank reproduce`, and its scripts on an ordinary Postgres. */

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { delimiter, dirname, join, parse } from 'node:path';
import pg from 'pg';
import { afterEach, beforeAll, expect, it, vi } from 'vitest';
import type * as Temporary from '../../runtime-node/examples/tickets/temporary-postgres.js';
import { ROOT, useFolder } from '../runtime-node/tester/programs/support.js';
import { POSTGRES } from './databases.js';
import { MAIN, projectIn } from './project.js';

vi.setConfig({ testTimeout: 900_000 });
const folder = useFolder();
const SCRIPT = 'wavetank-failure-files/1.mjs';
const SECRET = 'a-private-key-4711';

beforeAll(async () => {
  const { setup }: typeof Temporary = await import(join(ROOT, 'dist/examples/tickets/temporary-postgres.js'));
  vi.stubEnv('DATABASE_URL', '').stubEnv('PATH', dirname(POSTGRES.newest) + delimiter + process.env['PATH']);
  const stop = await setup();
  // The database in the URL has a table with the name of one of the service's.
  await rowsOf('create table a as select 42 as n');
  return stop;
});

async function rowsOf(sql: string, database?: string) {
  const url = new URL(process.env['DATABASE_URL'] ?? '');
  const client = new pg.Client(Object.assign(url, database && { pathname: database }).href);
  await client.connect();
  const { rows } = await client.query(sql);
  await client.end();
  return rows;
}

afterEach(async () => {
  expect(
    await rowsOf(
      "select datname from pg_database where datname ~ 'reproduction' union select rolname from pg_roles where rolname ~ 'reader|reproduction'",
    ),
  ).toEqual([]);
  expect(await rowsOf("select n, to_regclass('b') as b from a")).toEqual([{ n: 42, b: null }]);
});

/** The service checks a signed token, and the date. The maintainer has neither the key nor Wavetank. */
function exported(body: string, schema = '') {
  const headers = { authorization: 'ann.<private:KEY:sha256-base64url>' };
  const project = projectIn(
    folder,
    [
      { tables: { b: { add: [{ id: 7, name: '<private:KEY>' }] } } },
      { method: 'POST', path: '/a', headers, at: '2021-05-05T00:00:00Z' },
    ],
    { envFrom: { KEY: '.env' }, private: { KEY: '.env' } },
  );
  const serve = (code: string) =>
    project.serve(`import { createHmac } from 'node:crypto';
      serve({ async 'POST /a'({ authorization }) {
        if (authorization !== 'ann.' + createHmac('sha256', process.env.KEY).update('ann').digest('base64url') || new Date().getFullYear() > 2021) throw 401;
        ${code} } });`);
  project.write('.env', `KEY=${SECRET}`);
  appendFileSync(join(project.cwd, 'schema.sql'), `; ${schema}`);
  serve(body);
  const file =
    /--scenario (\S+)/.exec(project.node([MAIN, 'sim', '--seeds', '1', '--jobs', '1']).text)?.[1] ?? '';
  const result = project.node([MAIN, 'reproduce', file]);
  for (const name of ['.env', 'node_modules/wavetank']) rmSync(join(project.cwd, name));
  return { ...project, serve, result };
}

const ADD = "await q('update a set n = n + 1, at = now()')";
const INSERT = `await q("insert into b (name) values ('x') on conflict do nothing")`;
const charge = (headers: string) =>
  `await fetch('https://api/charges', { method: 'POST', headers: ${headers} }); await q('update a set n = 1')`;
const lostUpdate = (lock: string) =>
  `await tx(async (q) => q('update a set n = $1', (await q('select n from a ${lock}'))[0].n + 1))`;

it.each([
  ['hold at «select n from a»', lostUpdate(''), lostUpdate('for update')],
  ['lost statement at «insert', `${ADD}; ${INSERT}`, `await tx(async (q) => { ${ADD}; ${INSERT} })`],
  [
    'lost answer at «api POST /charges»',
    `const charge = async () => { ${charge('{}')} }; await charge().catch((error) => error.cause ? charge() : Promise.reject(error))`,
    charge("{ 'idempotency-key': 'k' }"),
  ],
  [
    'kill at «update',
    `const sure = (sql) => q(sql).catch(() => q(sql)); if (globalThis.isBusy) throw 409; globalThis.isBusy = true; try { if ((await q('select from a where n = 1')).length > 0) throw 409; await sure('update a set n = 1'); await sure('update c set n = 1'); } finally { globalThis.isBusy = false; }`,
    "await q('update a set n = 1; update c set n = 1')",
  ],
])('a script shows its bug with a %s, and passes the fix', (title, faulty, fixed) => {
  const { result, node, serve, cwd } = exported(faulty);

  const before = node([SCRIPT]);
  serve(fixed);
  const after = node([SCRIPT]);

  expect(result).toMatchObject({ status: 0, text: expect.stringContaining('Wrote') });
  expect(before).toEqual({ status: 1, text: expect.stringContaining(title) });
  expect(after).toEqual({ status: 0, text: expect.stringContaining('does not show') });
  for (const text of [SECRET, cwd]) expect(readFileSync(join(cwd, SCRIPT), 'utf8')).not.toContain(text);
});

it('a script takes a migration, cleans up after Ctrl-C, and lets the service reach no other server', async () => {
  const { node, write, serve, cwd } = exported(
    `if ((await q("select from b where name = 'x'")).length === 0) ${INSERT}`,
  );
  const other = createServer().listen(0, '127.0.0.1').unref();
  write('fix.sql', 'create unique index on b (name)');

  const stopped = spawn(process.execPath, [SCRIPT], { cwd });
  await once(stopped.stdout, 'data');
  stopped.kill('SIGINT');
  const [code] = await once(stopped, 'exit');
  const migrated = node([SCRIPT, 'fix.sql']);
  serve(
    `await fetch('http://127.0.0.1:${(other.address() as AddressInfo).port}').catch(({ cause }) => console.log(cause.code))`,
  );

  expect([code, migrated.status]).toEqual([2, 0]);
  expect(node([SCRIPT])).toEqual({
    status: 2,
    text: expect.stringMatching(/does not succeed and write.*ENOENT/s),
  });
  expect(node([SCRIPT], { DATABASE_URL: '' })).toEqual({
    status: 2,
    text: expect.stringContaining('set DATABASE_URL'),
  });
  expect(String(spawnSync(process.execPath, [join(cwd, SCRIPT)], { cwd: parse(cwd).root }).stdout)).toContain(
    'run it in the folder of the service',
  );
  other.close();
});

it('a script leaves no database after Ctrl-C while it creates its role', async () => {
  const { cwd } = exported(lostUpdate(''));
  const blocker = new pg.Client(process.env['DATABASE_URL']);
  await blocker.connect();
  await blocker.query('begin; lock table pg_authid in share mode');

  const stopped = spawn(process.execPath, [SCRIPT], { cwd });
  const exited = once(stopped, 'exit');
  await vi.waitUntil(
    async () => (await blocker.query('select from pg_locks where not granted')).rowCount === 1,
    600_000,
  );
  stopped.kill('SIGINT');
  await blocker.end();

  expect(await exited).toEqual([2, null]);
  expect(await rowsOf("select datname from pg_database where datname ~ 'reproduction'")).toEqual([]);
});

it('neither a service, its children nor its schema can change another database of the server', async () => {
  const url = new URL(process.env['DATABASE_URL'] ?? '');
  const other = Object.assign(url, { pathname: 'tenant' }).href;
  await rowsOf('create database tenant');
  await rowsOf('create table kept as select 1 as n', 'tenant');
  const attempts = (...all: string[]) =>
    all.map((each) => `await (async () => ${each})().catch(() => {});`).join('');
  const { node, serve, write } = exported(
    `${attempts("q('drop database if exists tenant')")} ${lostUpdate('')}`,
  );
  const dropped = node([SCRIPT]);
  // The simulator has no such server and no psql, so these come after the export.
  write(
    'child.cjs',
    `const db = new (require('pg').Client)('${other}'); db.connect().then(() => db.query('delete from kept')).catch(() => {}).finally(() => db.end())`,
  );
  const psql = JSON.stringify([join(dirname(POSTGRES.newest), 'psql'), [other, '-c', 'delete from kept']]);
  serve(`const children = await import('node:child_process'); const { once } = await import('node:events');
    ${attempts(
      "tx(async (q) => { await q('reset session authorization; reset role'); await q('alter database tenant rename to gone') })",
      `q(\`create extension dblink; select dblink_exec('${other}', 'delete from kept')\`)`,
      "once(children.fork('child.cjs', { env: {} }), 'exit')",
      "children.execFileSync(process.execPath, ['child.cjs'], { env: {} })",
      "once(new (await import('node:worker_threads')).Worker('./child.cjs', { env: {}, execArgv: [] }), 'exit')",
      `children.spawnSync(...${psql})`,
      `once(children.spawn(...${psql}), 'exit')`,
      `children.execSync(${psql}.flat().map((word) => JSON.stringify(word)).join(' '))`,
    )} throw 500;`);
  const written = node([SCRIPT]);
  const ofSchema = exported(
    lostUpdate(''),
    `create function tidy() returns void language plpgsql as 'begin execute ''create role reader2''; end'; select tidy()`,
  ).node([SCRIPT]);

  expect(dropped).toEqual({ status: 1, text: expect.stringContaining('The bug shows') });
  expect(written).toEqual({ status: 2, text: expect.stringMatching(/A 500.*does not start \S+psql/s) });
  expect(ofSchema).toEqual({ status: 2, text: expect.stringContaining('needs rights beyond its database') });
  expect(await rowsOf('table kept', 'tenant')).toEqual([{ n: 1 }]);
});

it('a script creates any extension, but its role cannot call a function of it that has effects', () => {
  const { node, write } = exported(
    lostUpdate(''),
    `CREATE EXTENSION IF NOT EXISTS pg_stat_statements WITH SCHEMA public; create extension dblink;
    create extension moddatetime schema "public"; create extension earthdistance cascade;
    create trigger touch before update on a for each row execute function moddatetime(at);
    select ll_to_earth(0, 0); create extension pgcrypto; select gen_salt('md5')`,
  );
  write('reach.sql', `select dblink_exec('${process.env['DATABASE_URL']}', 'delete from a')`);

  expect(node([SCRIPT])).toEqual({ status: 1, text: expect.stringContaining('The bug shows') });
  expect(node([SCRIPT, 'reach.sql'])).toEqual({
    status: 2,
    text: expect.stringMatching(/needs rights beyond its database.*function dblink_exec/),
  });
});

it('a script has a setting of the schema without its private value, and says what it lacks', () => {
  const { node, cwd } = exported(
    `if ((await q('show app.key'))[0]['app.key'] !== process.env.KEY) throw 401; ${lostUpdate('')}`,
    `alter database postgres set app.key = '${SECRET}'`,
  );

  const shown = node([SCRIPT]);
  rmSync(join(cwd, 'server.js'));

  expect(readFileSync(join(cwd, SCRIPT), 'utf8')).not.toContain(SECRET);
  expect(shown.status).toBe(1);
  expect(node([SCRIPT])).toEqual({ status: 2, text: expect.stringContaining('there is no server.js') });
});

it('a finding that leaves the right rows is refused', () => {
  const { result } = exported(
    "if ((await q('select from a where id = 2')).length === 0) await q('insert into a values (2)')",
  );

  expect(result).toEqual({
    status: 2,
    text: expect.stringContaining('"error in overlap" does not show there'),
  });
});
