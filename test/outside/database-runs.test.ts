/** The options, properties and faults of real databases. */

import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import {
  defineProcesses,
  postgres,
  valkey,
  type PostgresOptions,
} from '../../runtime-node/processes/index.js';
import { inOwnTask } from '../../runtime-node/adapter/support/own-task.js';
import { accountOfRun } from '../../sim/page/story.js';
import type { Fault, SessionFaultKind } from '../../sim/scenario/fault.js';
import { reportOf } from '../../sim/story/report.js';
import { watchRun } from '../../sim/story/watch.js';
import { chooseProfile } from '../../sim/system/choose-profile.js';
import { subjectOf } from '../../sim/system/plain-subject.js';
import { runSystem } from '../../sim/system/run.js';
import { buildTimeline } from '../../sim/trace/timeline.js';
import type { Failure } from '../../sim/world/state.js';
import { runWith, useFolder, valuesOf } from '../runtime-node/tester/programs/support.js';
import { DB, POSTGRES, runBeside, VALKEYS, WITH_PG, WITH_VALKEY } from './databases.js';

const folder = useFolder();
const crash = (more: object = {}): Fault => ({
  type: 'Crash',
  atMs: 2_000,
  untilMs: 2_100,
  target: DB,
  ...more,
});
const ofSession = (kind: SessionFaultKind): Fault => ({
  type: 'SessionFault',
  atMs: 1_000,
  untilMs: 5_000,
  target: DB,
  kind,
  lateMs: 2_000,
});

describe.each(Object.entries(POSTGRES))('Postgres %s', (_, server) => {
  const make = (options: PostgresOptions = {}) =>
    postgres({ server, schema: 'create table t (n int)', ...options });
  const run = async (text: string, options?: PostgresOptions, faults?: readonly Fault[]) =>
    runBeside(folder, await make(options), WITH_PG + text, faults);

  it('takes a database, a user, a password, settings, extensions and a dump, as text', async () => {
    const login = { user: 'it\'s "me"', database: 'my db;', password: "a\\b'c" };
    const schema =
      '\\restrict x\ncreate table t (n citext);\ncopy t from stdin;\né\n\\.\ncreate index concurrently on t (n);';

    const { values } = await run(
      `const login = ${JSON.stringify(login)};
      say(await ask("select n, current_user, current_database(), current_setting('work_mem') from t", await connect(login)));
      say(await connect({ ...login, password: 'wrong' }).catch(({ code }) => code));`,
      { ...login, schema, extensions: ['citext'], settings: { work_mem: '7MB' } },
    );

    expect(values).toEqual(['é,it\'s "me",my db;,7MB', '28P01']);
  });

  it('builds indexes with parallel workers', async () => {
    const text = `say(await ask('alter table t set (parallel_workers = 2); set maintenance_work_mem = 200000;' + 'create index on t (n);'.repeat(10)));`;

    expect((await run(text)).values).toEqual(['ok']);
  });

  it.each([
    [undefined, 'ok 0', '1'],
    ['late statement', 'ok 2', '1'],
    ['late commit', 'ok 2', '1'],
    ['late answer', 'ok 2', '1'],
    ['lost answer', 'ECONNRESET 0', '1'],
    ['no answer', 'Query read timeout 3', '1'],
    ['killed session', '57P01 0', '0'],
  ] as const)(
    'with the fault %s, a client sees "%s", and the table has %s rows',
    async (only, seen, rows) => {
      const { values } = await run(
        `const client = await connect({ query_timeout: 3_000 });
      await ask('begin; insert into t values (1)', client);
      await until(1_500);
      say(await ask('commit', client), Math.round((performance.now() - 1_500) / 1_000));
      await until(6_000);
      say(await ask('select count(*) from t'));`,
        {},
        only && [ofSession(only)],
      );

      expect(values).toEqual([seen, rows]);
    },
  );

  it.each([
    ['a restart', crash({ type: 'Signal', signal: 'SIGTERM' }), '1,2,3'],
    ['a kill', crash({ type: 'Signal', signal: 'SIGKILL' }), '1,2'],
    ['a power cut', crash(), '1,2'],
    ['a failover', crash({ type: 'Failover', lostMs: 700 }), '1'],
  ])('keeps through %s what it should', async (_name, fault, kept) => {
    const { values } = await run(
      `for (const [n, atMs] of [[1, 500], [2, 1_500], [3, 1_800]]) {
        await until(atMs);
        await ask('set synchronous_commit = ' + (n < 3) + '; insert into t values (' + n + ')');
      }
      await until(5_000);
      say(await ask('select n from t'));`,
      { lagMs: 700, settings: { wal_writer_delay: '10s' } },
      [fault],
    );

    expect(values).toEqual([kept]);
  });

  it('sees a state that lasts only from one commit to the next, but none that is not committed', async () => {
    const never = { one: 'select n from t where n = 1;', two: 'select count(*) > 0 from u -- unlogged' };
    const options = { never, schema: 'create table t (n int); create unlogged table u (n int)' };
    const failureOf = async (...all: string[]) =>
      (
        await run(
          `const client = await connect(); for (const sql of ${JSON.stringify(all)}) await ask(sql, client);`,
          options,
        )
      ).failure;

    expect(await failureOf('insert into t values (1)', 'delete from t')).toMatchObject({
      property: 'never one',
      detail: 'db: [{"n":1}]',
    });
    expect(await failureOf('insert into u values (1)', 'delete from u')).toMatchObject({
      property: 'never two',
    });
    expect(await failureOf('begin; insert into t values (1)', 'delete from t; commit')).toBeUndefined();
  });
});

describe('the properties in SQL', () => {
  const run = async (text: string, options: PostgresOptions, faults?: readonly Fault[]) =>
    runBeside(
      folder,
      await postgres({ server: POSTGRES.newest, schema: 'create table t (n int)', ...options }),
      WITH_PG + text,
      faults,
    );
  const INSERT = `await until(500); await ask('insert into t values (1)');`;

  it('give changed rows as facts', async () => {
    const { facts } = await run(`${INSERT} await ask('update t set n = 1');`, {
      observe: { all: 'select * from t' },
    });

    expect(facts).toMatchObject(
      [[], [{ n: 1 }]].map((rows) => ({ type: 'rows', query: 'all', rows, process: 'db' })),
    );
  });

  it.each([
    ['select from t', undefined, undefined],
    ['select count(*) = 2 from t', 'eventually full', undefined],
    ['select count(*) from t', undefined, /gave a row at all times/],
  ])('wait for %s', async (full, property, warning) => {
    const { failure, warnings } = await run(INSERT, { eventually: { full } });

    expect([failure?.property, warnings?.[0]]).toEqual([property, warning && expect.stringMatching(warning)]);
  });

  it.each([
    ['selec 1', '', /never "x" fails with 42601/],
    ['select * from later', '', /never "x" fails with 42P01/],
    ['select * from later', 'create table later as select 1 as n', /\[\{"n":1\}\]/],
    ['select paid from o where not paid', 'create table o as select false as paid', /"paid":false/],
    ['select 1 as id, 2 as id', '', /\[\{"id":1,"id":2\}\]/],
  ])('do not pass with %s', async (x, sql, detail) => {
    expect((await run(`await ask('${sql}');`, { never: { x } })).failure?.detail).toMatch(detail);
  });

  it.each<[PostgresOptions, string | undefined]>([
    [{ always: { x: 'select n > 0 as holds, * from t' } }, undefined],
    [{ always: { x: 'select n > 1, * from t' } }, 'always x'],
    [{ always: { x: 'select nullif(n, 1) > 0 from t' } }, 'always x'],
    [{ always: { x: 'select n from t' } }, 'the queries of the system are valid'],
    [{ never: { x: 'select sum(n) > 9 from t' } }, undefined],
    [{ never: { x: 'select null from t' } }, 'never x'],
    [{ never: { x: 'select nullif(n, 1) as q from t' } }, 'never x'],
    [{ eventually: { x: 'select sum(n) > 0 from t where n = 2' } }, 'eventually x'],
    [{ eventually: { x: 'select max(n) from t where n = 2' } }, 'eventually x'],
  ])('do not take NULL for true: %j', async (options, property) => {
    expect((await run(INSERT, options)).failure?.property).toBe(property);
  });

  it.each([
    ['a table', 'later', 'select 1'],
    ['a lock', 'u', 'begin; lock u'],
  ])('run while an earlier one waits for %s', async (_, table, first) => {
    const { failure } = await run(
      `await ask('${first}', await connect()); await ask('begin; insert into t values (1); commit; delete from t');`,
      {
        schema: 'create table t (n int); create table u ()',
        never: { a: `select from ${table}`, b: 'select from t' },
      },
    );

    expect(failure?.property).toBe('never b');
  });

  it.each([
    'with w as (insert into t values (1)) select 1',
    'explain analyze insert into t values (1)',
    'do $$ begin insert into t values (1); commit; perform 1 / 0; end $$',
    'do $$ begin insert into t values (1); commit; perform pg_sleep(0.001); delete from t; end $$',
  ])('run after a write without a sync: %s', async (sql) => {
    const { failure } = await run(
      `const client = await connect(); await until(500); await ask('${sql}', client); await ask('delete from t', client);`,
      { schema: 'create unlogged table t (n int)', never: { x: 'select from t' } },
    );

    expect(failure?.property).toBe('never x');
  });

  it.each([
    [{ never: { x: "select from t where at < now() - interval '21 s'" } }, 'never x'],
    [{ eventually: { x: "select from t where at > now() - interval '21 s'" } }, 'eventually x'],
  ])('run once more at the end: %j', async (options, property) => {
    const { failure } = await run(INSERT, {
      schema: 'create table t (n int, at timestamptz default now())',
      ...options,
    });

    expect(failure?.property).toBe(property);
  });

  it('count their runs, and say whether one of their tables was written', async () => {
    const schema = `create table t (n int); create table gone as select 1 as n; create table "Still é" as select 1 as n;
      create function bad() returns bool language plpgsql as 'begin return exists (select from t where n = 9); end'`;
    const never = {
      function: 'select where bad()',
      deleted: 'select from gone where n = 9',
      created: 'select from later where n = 9',
      untouched: 'select from "Still é" where n = 9',
      catalog: 'select from pg_class where false',
    };

    const { written, judged } = await run(
      `${INSERT} await ask('delete from t; delete from gone; create table later as select 1 as n');`,
      { schema, never },
      [crash()],
    );

    expect(written).toEqual({
      'never function': 1,
      'never deleted': 1,
      'never created': 1,
      'never untouched': 0,
    });
    expect(judged?.['never function']).toBeGreaterThan(judged?.['never created'] ?? Infinity);
    expect(judged?.['no transaction stays open']).toBe(2);
  });

  it.each([
    ['select 1', 'no transaction stays open'],
    ["commit prepared 'a'", undefined],
  ])('count a prepared transaction as open, also after a restart and %s', async (sql, property) => {
    const { failure } = await run(
      `await until(500); await ask("begin; insert into t values (1); prepare transaction 'a'"); await until(5_000); await ask("${sql}");`,
      { settings: { max_prepared_transactions: 2 } },
      [crash()],
    );

    expect(failure?.property).toBe(property);
  });

  it('say when no program has sent a statement', async () => {
    const never = { x: 'select * from t where n = 2' };

    expect([(await run('', { never })).checked, (await run(INSERT, { never })).checked]).toMatchObject([
      { 'never x': false },
      { 'never x': true },
    ]);
    expect((await run('', {})).warnings).toContainEqual(
      expect.stringContaining('no program sent a statement'),
    );
  });

  it('report a BEGIN inside a transaction, unless it is allowed', async () => {
    const text = `await ask('begin; select 1; begin; commit');`;

    expect((await run(text, {})).failure?.property).toBe('no BEGIN inside a transaction');
    expect((await run(text, { allow: ['nested BEGIN'] })).failure).toBeUndefined();
  });

  it.each([
    [{}, 'no transaction stays open'],
    [{ allow: ['open transactions'] }, undefined],
    [{ settings: { idle_in_transaction_session_timeout: '1min' } }, undefined],
    [{ settings: { tcp_keepalives_idle: 60 } }, undefined],
  ] as const)(
    'report the transaction of a vanished client, with the options %j: %s',
    async (options, property) => {
      const { failure, values } = await run(`await until(1_500); say(await ask('begin'));`, options, [
        ofSession('vanished client'),
      ]);

      expect([values, failure?.property]).toEqual([['ECONNRESET'], property]);
    },
  );

  it('let programs go on with new transactions for ever', async () => {
    const text = `for (const ms of [700, 1_100]) connect().then(async (client) => {
      for (await ask('begin', client); ; await ask('commit; begin', client)) await sleep(ms);
    });`;

    expect((await run(text, {})).failure).toBeUndefined();
  });
});

it('names the file and line of a statement of the schema that fails', async () => {
  const schema = join(folder.path, 'wrong.sql');
  writeFileSync(schema, 'create table t (n int);\n\ninsert into u values (1);');

  await expect(runWith({ db: await postgres({ server: POSTGRES.newest, schema }) })).rejects.toThrow(
    /wrong\.sql:3 fails with 42P01/,
  );
});

it('runs `prepare` once, and again when a file that it has read changes', async ({ onTestFinished }) => {
  const steps = join(folder.path, 'steps');
  mkdirSync(steps);
  writeFileSync(join(folder.path, 'package.json'), '{ "name": "migrations" }');
  writeFileSync(join(steps, '1.sql'), 'create table t (n serial); insert into t default values');
  const prepare = await folder.program(`${WITH_PG} import fs from 'node:fs';
    const client = await connect({ connectionString: process.env.DATABASE_URL });
    for (const name of fs.readdirSync('steps')) await client.query(fs.readFileSync('steps/' + name, 'utf8'));
    await client.end();`);
  const a = await folder.program(`${WITH_PG} say(await ask('insert into t default values returning n'));`);
  const next = async () => valuesOf({ db: await postgres({ server: POSTGRES.newest, prepare }), a });
  const cache = join(folder.path, 'cache');
  const inodes = () =>
    readdirSync(join(cache, 'wavetank')).map((name) => statSync(join(cache, 'wavetank', name)).ino);
  vi.stubEnv('XDG_CACHE_HOME', cache);
  onTestFinished(() => void vi.unstubAllEnvs());

  expect(await next()).toEqual(['2']);
  const first = inodes();
  expect([await next(), inodes()]).toEqual([['2'], first]);
  writeFileSync(join(steps, '2.sql'), 'insert into t default values');
  expect(await next()).toEqual(['3']);
  writeFileSync(join(steps, '2.sql'), `${readFileSync(join(steps, '2.sql'), 'utf8')} wrong`);
  await expect(next()).rejects.toThrow(/cannot be prepared.*syntax error/s);
});

it.each([
  [`console.error('no such step'); process.exit(3);`, /exit code 3.*no such step/s],
  ['await connect();', /does not end. It must close its connections/],
])('says why `prepare` fails: %s', async (text, message) => {
  const db = await postgres({ server: POSTGRES.newest, prepare: await folder.program(WITH_PG + text) });

  await expect(runWith({ db })).rejects.toThrow(message);
});

it('runs a list of `prepare` in order, and again when a file of an earlier program changes', async () => {
  const file = join(folder.path, 'first.sql');
  const running = (sql: string) =>
    folder.program(`${WITH_PG} import fs from 'node:fs';
      const client = await connect({ connectionString: process.env.DATABASE_URL });
      await client.query(${sql});
      await client.end();`);
  const prepare = [
    await running("fs.readFileSync('first.sql', 'utf8')"),
    await running("'update t set n = n * 2'"),
  ];
  const a = await folder.program(`${WITH_PG} say(await ask('select n from t'));`);
  const after = async (sql: string) => {
    writeFileSync(file, sql);
    return valuesOf({ db: await postgres({ server: POSTGRES.newest, prepare }), a });
  };

  expect(await after('create table t as select 1 as n')).toEqual(['2']);
  expect(await after('create table t as select 2 as n')).toEqual(['4']);
  await expect(after('select 1')).rejects.toThrow(/prepare\[1\].*"t" does not exist/s);
});

it('tells the sessions with their parameters, results, waits and source lines, and the page does so without a server', async () => {
  const a = await folder.program(`import pg from 'pg';
    const pool = new pg.Pool({ host: 'db', user: 'postgres' });
    const first = await pool.connect();
    await first.query('begin; update t set n = 1');
    const second = pool.query('update t set n = n + $1 returning n', [2]);
    await sleep(500);
    await first.query('commit');
    await second;
    await pool.query('delete from t');`);
  const options = {
    schema: 'create table t as select 0 as n',
    never: { empty: 'select count(*) = 0 from t' },
  };
  const systemAt = async (server: string) =>
    defineProcesses({ name: 'story', processes: { db: await postgres({ server, ...options }), a } });
  const [system, without] = [await systemAt(POSTGRES.newest), await systemAt(folder.path)];
  const scenario = chooseProfile(system, 'calm').storm(1);

  const run = await inOwnTask(() => watchRun(system, scenario, { isRecorded: true }));
  const { failure } = run.timeline.trace.header;
  const report = reportOf(run, failure as Failure);
  const timeline = await inOwnTask(() => buildTimeline(run.timeline.trace, subjectOf(without)));

  expect(
    accountOfRun({ record: { failure, timeline }, work: () => undefined } as never, without as never, false)
      ?.report.rows,
  ).toEqual(report.rows);
  const rows = report.rows
    .filter(({ who }) => who.includes('#'))
    .map(({ who, parts, source = '', mark = '' }) =>
      `${who} ${parts.join(' ')} ${source.replace(/\S*program-\d+\.ts/, 'line')} ${mark}`.trimEnd(),
    );
  expect(rows).toEqual([
    'a#1 begin; update t set n = 1 => BEGIN; UPDATE 1 line:4',
    'a#1 | commit line:7',
    'a#2 update t set n = n + 2 returning n => UPDATE 1 (3) line:5 it has waited for a lock of a#1',
    'a#2 delete from t => DELETE 1 line:9',
  ]);
});

it('has both kinds in one system, with the same run when the programs are in a worker thread', async () => {
  const processes = {
    db: await postgres({ server: POSTGRES.newest }),
    cache: await valkey({ server: VALKEYS.Valkey }),
    a: await folder.program(`${WITH_PG} say(await ask('select 1').catch(String));`),
    b: await folder.program(`${WITH_VALKEY} say(await ask('incr a', 'cache'));`),
  };
  const system = defineProcesses({ name: 'both', processes });
  const run = () => runSystem(system, system.storm(1));

  expect((await valuesOf(processes)).map(String).toSorted()).toEqual(['1', ':1']);
  expect(await Promise.resolve().then(run)).toEqual(await inOwnTask(run));
});

const SYNCING = { appendonly: true, appendfsync: 'always', save: '' };

describe.each(Object.entries(VALKEYS))('%s', (_, server) => {
  it.each([
    ['a kill, by default', {}, crash({ type: 'Signal', signal: 'SIGKILL' }), ':1'],
    ['a restart, by default', {}, crash({ type: 'Signal', signal: 'SIGTERM' }), ':3'],
    ['a power cut, if it syncs', SYNCING, crash(), ':3'],
    [
      'a kill, if it never syncs',
      { ...SYNCING, appendfsync: 'no' },
      crash({ type: 'Signal', signal: 'SIGKILL' }),
      ':3',
    ],
    ['a power cut, if it never syncs', { ...SYNCING, appendfsync: 'no' }, crash(), ':1'],
    ['a restart without a file', { save: '' }, crash({ type: 'Signal', signal: 'SIGTERM' }), ':1'],
    ['a failover', SYNCING, crash({ type: 'Failover', lostMs: 700 }), ':2'],
  ])('keeps through %s what it should', async (_name, settings, fault, next) => {
    const text = `${WITH_VALKEY} for (const atMs of [500, 1_500, 5_000]) await until(atMs), say(await ask('incr a'));`;

    const { values } = await runBeside(folder, await valkey({ server, settings, lagMs: 700 }), text, [fault]);

    expect(values).toEqual([':1', ':2', next]);
  });

  it('asks for its user and password, and has keys expire in simulated time', async () => {
    const db = await valkey({ server, user: 'me', password: 'p"w' });
    const text = `${WITH_VALKEY} say(await ask('get a'));
      for (const words of ['set a 1 ex 10', 'exists a', 'exists a']) say(await ask('auth me \\'p"w\\'\\r\\n' + words)), await sleep(6_000);`;

    expect((await runBeside(folder, db, text)).values).toEqual([
      expect.stringContaining('NOAUTH'),
      '+OK +OK',
      '+OK :1',
      '+OK :0',
    ]);
  });
});
