/** Migrations, dumps, locales and TLS on real servers. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import {
  defineProcesses,
  postgres,
  valkey,
  type PostgresOptions,
} from '../../runtime-node/processes/index.js';
import { inOwnTask } from '../../runtime-node/adapter/support/own-task.js';
import { accountOfRun } from '../../sim/page/story.js';
import { reportOf } from '../../sim/story/report.js';
import { watchRun } from '../../sim/story/watch.js';
import { chooseProfile } from '../../sim/system/choose-profile.js';
import { subjectOf } from '../../sim/system/plain-subject.js';
import { runSystem } from '../../sim/system/run.js';
import { buildTimeline } from '../../sim/trace/timeline.js';
import type { Failure } from '../../sim/world/state.js';
import { useFolder } from '../runtime-node/tester/programs/support.js';
import { DB, POSTGRES, runBeside, VALKEYS, WITH_PG, WITH_VALKEY } from './databases.js';

const folder = useFolder();

async function answers(options: PostgresOptions, ...queries: readonly string[]) {
  const text = `for (const sql of ${JSON.stringify(queries)}) say(await ask(sql));`;
  return runBeside(folder, await postgres({ server: POSTGRES['15'], ...options }), WITH_PG + text);
}

function write(name: string, files: Record<string, string>) {
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder.path, name, file)), { recursive: true });
    writeFileSync(join(folder.path, name, file), text);
  }
  return join(folder.path, name);
}

it('each tool has its transactions and its history table', async () => {
  const lock = (name: string) => `create table ${name} (); lock table ${name};`;
  const schema = [
    write('prisma', { '1_a/migration.sql': lock('a') }),
    write('drizzle', {
      'meta/_journal.json': '{ "entries": [{ "tag": "b", "when": 7 }] }',
      'b.sql': lock('b'),
    }),
    write('dbmate', {
      '01_c.sql': `-- migrate:up\n${lock('c')}`,
      '02_i.sql': '-- migrate:up transaction:false\ncreate index concurrently on c ((1))',
    }),
    write('flyway', { 'V1_1__d_e.sql': `${lock('${name}')} set search_path = '';`, 'R__f.sql': lock('f') }),
    write('postgrator', { '3.do.g.sql': lock('g') }),
    write('node-pg-migrate', { '4_h.sql': `-- Up Migration\n${lock('h')}` }),
    write('sqitch', {
      'sqitch.plan': 'i 2020-01-01T00:00:00Z A <a@b.c>',
      'deploy/i.sql': "select 'create table ' || :'name' || '2 ()' \\gexec",
    }),
  ];

  const { values } = await answers(
    { schema, variables: { name: 'd' } },
    "select string_agg(tablename, ' ' order by tablename) from pg_tables where length(tablename) < 3",
    'select migration_name from _prisma_migrations where finished_at is not null',
    'select created_at from drizzle.__drizzle_migrations',
    'select version from schema_migrations',
    'select installed_rank, version, description from flyway_schema_history',
    'select version, name from schemaversion',
    'select name from pgmigrations',
  );

  expect(values).toEqual(['a b c d d2 f g h', '1_a', '7', '01,02', '1,1.1,d e,2,,f', '0,,3,g', '4_h']);
});

it('an error in a file that runs as one query has its line and a remedy', async () => {
  const schema = write('wrong', { '1.do.sql': 'create table t ();\n\ngrant all on t to app;' });

  await expect(answers({ schema })).rejects.toThrow(
    /1\.do\.sql:3 fails with 42704.*schema: \['create role "app"'/,
  );
});

describe('a dump', () => {
  const DUMP = `-- PostgreSQL database dump\n-- Dumped from database version 18.1\n\\restrict x\nSET transaction_timeout = 0;
    ALTER TABLE ONLY public.t DROP CONSTRAINT c;\nDROP TABLE public.t;\nCREATE TABLE public.t (n text);\nALTER TABLE public.t OWNER TO shop;
    COPY public.t (n) FROM stdin;\né\n\\.\nGRANT SELECT ON TABLE public.t TO reader;\n`;

  it('keeps its owners and rights, also on an older server', async () => {
    const { values } = await answers(
      { schema: DUMP },
      "select tableowner from pg_tables where tablename = 't'",
      'set role reader; select * from t',
      'set role reader; delete from t',
    );

    expect(values).toEqual(['shop', 'é', '42501']);
  });

  it('that needs a newer server says so', async () => {
    await expect(answers({ schema: `${DUMP}CREATE TABLE u (id uuid DEFAULT uuidv7());` })).rejects.toThrow(
      'The dump is from Postgres 18, and this server has version 15',
    );
  });
});

describe('the locale', () => {
  const QUERY = "select lower('É'), 'a' < 'B'";

  it.each([
    ['15', undefined, 'é,false'],
    ['newest', undefined, 'é,false'],
    ['15', 'C', 'É,false'],
    ['newest', 'en-US', 'é,true'],
  ] as const)('of Postgres %s with %s', async (version, locale, expected) => {
    expect((await answers({ server: POSTGRES[version], ...(locale && { locale }) }, QUERY)).values).toEqual([
      expected,
    ]);
  });

  it('has a remedy if the machine lacks it, or if it is misspelt', async () => {
    await expect(answers({ locale: 'de_ZZ.UTF-8' })).rejects.toThrow(/localedef -i de_ZZ.*locale: 'de-ZZ'/);
    await expect(postgres({ locale: 'english' })).rejects.toThrow("such as 'en_US.UTF-8'");
  });
});

describe('TLS', () => {
  const make = (options: PostgresOptions = {}) =>
    postgres({ server: POSTGRES['15'], schema: 'create table t (n int)', ...options });

  it('is there for each way to ask for it, and the answer to a commit can be lost', async () => {
    const text = `${WITH_PG}
      for (const options of [{ ssl: { rejectUnauthorized: false } }, { connectionString: 'postgres://postgres@db?sslmode=verify-full' }])
        say((await connect(options)).connection.stream.encrypted);
      const client = await connect({ ssl: true });
      await until(1500);
      say(await ask('insert into t values (1)', client), await ask('select * from t'));`;
    const fault = {
      type: 'SessionFault',
      atMs: 1_000,
      untilMs: 5_000,
      target: DB,
      kind: 'lost answer',
    } as const;

    expect((await runBeside(folder, await make(), text, [fault])).values).toEqual([
      'true',
      'true',
      'ECONNRESET 1',
    ]);
  });

  it('can be turned off', async () => {
    const text = `${WITH_PG} say(await connect({ ssl: true }).catch(({ message }) => message));`;

    expect((await runBeside(folder, await make({ tls: false }), text)).values).toEqual([
      'The server does not support SSL connections',
    ]);
  });

  it('has statements and source lines in its story, and a trace decides whether the server offered it', async () => {
    const a = await folder.program(`import pg from 'pg';
      await new pg.Pool({ host: 'db', user: 'postgres', ssl: true }).query('insert into t values (1)');`);
    const systemWith = async (tls: boolean) =>
      defineProcesses({
        name: 'tls',
        processes: { db: await make({ tls, never: { row: 'select * from t' } }), a },
      });
    const [system, without] = [await systemWith(true), await systemWith(false)];

    const run = await inOwnTask(() =>
      watchRun(system, chooseProfile(system, 'calm').storm(1), { isRecorded: true }),
    );
    const replayed = await inOwnTask(() => buildTimeline(run.timeline.trace, subjectOf(without)));

    const failure = run.timeline.trace.header.failure as Failure;
    const { rows } = reportOf(run, failure);
    expect(rows.map(({ parts, source = '' }) => [...parts, source].join(' '))).toContainEqual(
      expect.stringMatching(/^insert into t values \(1\).*\.ts:2/),
    );
    expect(
      accountOfRun(
        { record: { failure, timeline: replayed }, work: () => undefined } as never,
        without as never,
        false,
      )?.report.rows,
    ).toEqual(rows);
  });

  it('reaches Valkey', async () => {
    const text = `import tls from 'node:tls';
      const socket = tls.connect(6379, 'db', () => socket.write('ping\\r\\n'));
      socket.on('data', (data) => note({ value: socket.authorized + ' ' + String(data).trim() }));`;

    expect((await runBeside(folder, await valkey({ server: VALKEYS.Valkey }), text)).values).toEqual([
      'true +PONG',
    ]);
  });
});

it('the default properties count as checked only where a system has no others', async () => {
  const [server, a] = [POSTGRES['15'], await folder.program(`${WITH_PG} await ask('select 1');`)];
  const runWith = async (more: object) => {
    const system = defineProcesses({
      name: 'checked',
      processes: { db: await postgres({ server }), a },
      ...more,
    });
    return inOwnTask(() => runSystem(system, chooseProfile(system, 'calm').storm(1)));
  };

  const { checked, warnings } = await runWith({});

  expect(checked).toEqual({ 'no BEGIN inside a transaction': true, 'no transaction stays open': true });
  expect(warnings).toContainEqual(expect.stringContaining('no property of its own'));
  expect((await runWith({ watch: () => ({ note: () => undefined }) })).checked).toEqual({
    'watch.note': false,
  });
});

it('the processes of a server can wait for each other at a pipe', async ({ onTestFinished }) => {
  // The server calls this function while it makes its event loop. The child sends more than a pipe holds.
  const source = `#define _GNU_SOURCE
    #include <stdlib.h>
    #include <sys/epoll.h>
    #include <unistd.h>
    int epoll_create(int size) {
      static char bytes[200000];
      int ends[2];
      size_t total = 0;
      if (pipe(ends) != 0) abort();
      if (fork() == 0) _exit(write(ends[1], bytes, sizeof bytes) < 0);
      close(ends[1]);
      for (ssize_t count; (count = read(ends[0], bytes, sizeof bytes)) > 0;) total += count;
      return total == sizeof bytes ? epoll_create1(0) : -size;
    }`;
  const path = write('pipe', { 'pipe.c': source });
  vi.stubEnv('CC', `cc ${path}/pipe.c`).stubEnv('XDG_CACHE_HOME', path);
  onTestFinished(() => void vi.unstubAllEnvs());

  const { values } = await runBeside(
    folder,
    await valkey({ server: VALKEYS.Redis }),
    `${WITH_VALKEY} await until(500); say(await ask('ping'));`,
  );

  expect(values).toEqual(['+PONG']);
});
