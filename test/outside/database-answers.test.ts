/** A simulated server answers as an ordinary one does, and the same in every run. */

import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { defineProcesses, postgres, program } from '../../runtime-node/processes/index.js';
import { SWEEP_WORKER } from '../../runtime-node/tools/systems/workers.js';
import { inOwnTask } from '../../runtime-node/adapter/support/own-task.js';
import { runSweep } from '../../runtime-node/service/sweep/sweep.js';
import { chooseProfile } from '../../sim/system/choose-profile.js';
import { runSystem } from '../../sim/system/run.js';
import type { AnySystem } from '../../sim/system/system.js';
import { freePorts } from '../support/free-ports.js';
import { ROOT, useFolder } from '../runtime-node/tester/programs/support.js';
import { POSTGRES, VALKEYS, WITH_PG, WITH_VALKEY } from './databases.js';
import { TWO_SESSIONS } from './two-sessions.js';

const folder = useFolder();
chmodSync(folder.path, 0o755);
const IS_ROOT = process.getuid?.() === 0;
const NOBODY = { uid: 65_534, gid: 65_534 };
const SEEDS = Number(process.env['DATABASE_SEEDS'] ?? 6);

afterEach(() => void vi.unstubAllEnvs());

function ownFolder(name: string): string {
  const path = join(folder.path, name);
  mkdirSync(path, 0o700);
  if (IS_ROOT) chownSync(path, NOBODY.uid, NOBODY.gid);
  return path;
}

/** Gives the URL of an ordinary server on loopback. */
async function startOrdinary(server: string, cwd: string): Promise<string> {
  const [port] = await freePorts(1);
  const options = { cwd, env: {}, ...(IS_ROOT && NOBODY) };
  execFileSync(
    join(dirname(server), 'initdb'),
    ['-D.', '-Upostgres', '-Atrust', '--no-sync', '--no-locale'],
    options,
  );
  const child = spawn(
    server,
    ['-D.', '-F', '--autovacuum=off', '-h127.0.0.1', `-p${port}`, '-k', ''],
    options,
  );
  onTestFinished(async () => void (child.kill('SIGINT') && (await once(child, 'exit'))));
  for await (const line of createInterface(child.stderr)) if (line.includes('ready to accept')) break;
  child.stderr.resume();
  return `postgres://postgres@127.0.0.1:${port}/postgres`;
}

/** Queries for everything that could differ between two runs. Each byte of the answers is in the hash of a run. */
const CHAOS = {
  postgres: `${WITH_PG}
    const row = () => 'update t set n = n + 1 where id = ' + (1 + Math.floor(Math.random() * 2)) + ' returning *, xmin, ctid;';
    const all = () => [
      'select now(), clock_timestamp(), pg_postmaster_start_time(), pg_backend_pid(), txid_current(), pg_current_wal_lsn()',
      'select random(), gen_random_uuid(), uuid_generate_v1(), uuid_generate_v4(), gen_random_bytes(8)',
      row() + 'select pg_sleep(0.3);' + row(),
      'set transaction isolation level serializable; select sum(n) from t; select pg_sleep(0.1);' + row(),
      "listen news; select pg_notify('news', random()::text), pg_advisory_xact_lock(1)",
      'select * from pg_stat_activity; select * from pg_locks; select * from pg_stat_user_tables; show data_directory',
      'update big set n = n + 1 where id % 20 = 0; explain analyze select * from big where n = 1',
      "select repeat('x', 300000), length('" + 'y'.repeat(300000) + "')",
      'set parallel_setup_cost = 0; set parallel_tuple_cost = 0; set min_parallel_table_scan_size = 0; explain analyze select id from big',
      'vacuum analyze big', 'checkpoint',
    ];`,
  valkey: `${WITH_VALKEY}
    const all = () => [
      'info everything', 'time', 'config get dir', 'client list', 'bgrewriteaof', 'bgsave', 'flushall async', 'keys *\\r\\nrandomkey',
      'eval "for i = 1, 300 do redis.call([[sadd]], [[s]], [[m]] .. i) end" 0\\r\\nspop s 5\\r\\nsmembers s\\r\\nunlink s',
      'set k' + Math.random() + ' v px 300', 'xadd x * a 1', 'blpop list 0.5', 'lpush list a',
    ];`,
};
const LOOP = `for (const _ of [1, 2]) (async () => {
    for (; performance.now() < 15_000; await sleep(Math.random() * 800)) await ask(all()[Math.floor(Math.random() * all().length)]).catch(() => {});
  })();`;

/** The hashes of a sweep on two threads are those of single runs in the other order on data that is made anew. */
async function expectSameHashes(name: string, db: string, text: string): Promise<void> {
  const file = join(folder.path, `${name}.mjs`);
  writeFileSync(
    file,
    `import { defineProcesses, postgres, program, valkey } from ${JSON.stringify(join(ROOT, 'dist/runtime-node/processes/index.js'))};
    export const define = async () => defineProcesses({ name: 'chaos', processes: { db: await ${db}, a: await program(${JSON.stringify(folder.write(text + LOOP))}) } });
    export const system = await define();`,
  );
  const { system, define } = (await import(file)) as { system: AnySystem; define: () => Promise<AnySystem> };
  const swept: string[] = [];
  const onResult = ({ report }: { report: { seed: number; verdict: string; hash: string } }) =>
    (swept[report.seed - 1] = `${report.verdict} ${report.hash}`);
  const { rechecked } = await runSweep(system, {
    system: file,
    from: 1,
    seeds: SEEDS,
    jobs: 2,
    worker: SWEEP_WORKER,
    quiet: true,
    onResult,
  });

  vi.stubEnv('XDG_CACHE_HOME', join(folder.path, `cache of ${name}`));
  const again = await define();
  const reversed: string[] = [];
  for (let seed = SEEDS; seed >= 1; seed -= 1)
    reversed.unshift(`valid ${(await inOwnTask(() => runSystem(again, again.storm(seed)))).hash}`);

  expect(swept).toEqual(reversed);
  expect([new Set(swept).size, rechecked > 0]).toEqual([SEEDS, true]);
}

describe.each(Object.entries(POSTGRES))('Postgres %s', (version, server) => {
  it('gives two sessions the answers of an ordinary server', async () => {
    const file = join(folder.path, 'two-sessions.mjs');
    writeFileSync(file, TWO_SESSIONS);
    const env = { DATABASE_URL: await startOrdinary(server, ownFolder(`ordinary-${version}`)) };
    const ordinary = (await promisify(execFile)(process.execPath, [file], { env })).stdout
      .trimEnd()
      .split('\n');
    const simulated: string[] = [];
    let isOver = false;
    const system = defineProcesses({
      name: 'two sessions',
      processes: {
        db: await postgres({ server }),
        a: await program(file, { env: { DATABASE_URL: 'postgres://postgres@db/postgres' } }),
      },
      watch: () => ({
        logLine: ({ text }) => void simulated.push(text),
        ended: () => void (isOver = true),
        unfinished: () => (isOver ? undefined : 'cases are left'),
      }),
    });

    const { failure } = await inOwnTask(() => runSystem(system, chooseProfile(system, 'calm').storm(1)));

    expect([failure, ...simulated]).toEqual([undefined, ...ordinary]);
    expect(ordinary).toHaveLength(59);
    expect(ordinary).toContain('deadlock: A 1; waits; 1 / B 1; 40P01.');
  });

  it('gives the same hashes in any order and on any thread', { timeout: 3_600_000 }, async () => {
    const schema = `create table t (id int primary key, n int, at timestamptz default now(), u uuid default gen_random_uuid());
      insert into t values (1, 0), (2, 0); create table big as select generate_series(1, 2000) as id, 0 as n;`;
    const options = {
      server,
      schema,
      extensions: ['pgcrypto', 'uuid-ossp'],
      lagMs: 300,
      settings: { autovacuum: 'on', autovacuum_naptime: 5 },
    };

    await expectSameHashes(`postgres-${version}`, `postgres(${JSON.stringify(options)})`, CHAOS.postgres);
  });

  it('runs for an ordinary user, and for root where no other user can reach its folder', async () => {
    const copy = ownFolder(`user-${version}`);
    const parts = ['dist', 'node_modules', 'package.json', 'runtime-node'].map((name) => join(ROOT, name));
    execFileSync(
      'sh',
      ['-c', 'cp -RlH "$@" . 2>/dev/null || cp -RfH "$@" .', 'copy', ...parts, process.execPath],
      { cwd: copy },
    );
    const sim = [
      'dist/runtime-node/cli/main.js',
      'sim',
      '--system',
      'system.mjs',
      '--seeds',
      '2',
      '--jobs',
      '1',
    ];
    writeFileSync(
      join(copy, 'system.mjs'),
      `import { defineProcesses, postgres, program } from 'wavetank/processes';
      const db = await postgres({ server: ${JSON.stringify(server)}, never: { row: 'select from t' }, schema: 'create table t ()' });
      export const system = defineProcesses({ name: 'user', processes: { db, a: await program('a.mjs', { mayThrow: true }) } });`,
    );
    writeFileSync(
      join(copy, 'a.mjs'),
      `import pg from 'pg'; await new pg.Pool({ host: 'db', user: 'postgres' }).query('select 1');`,
    );

    for (const [name, user] of Object.entries(IS_ROOT ? { nobody: NOBODY, root: {} } : { self: {} })) {
      const env = { PATH: process.env['PATH'], XDG_CACHE_HOME: join(copy, name), TMPDIR: copy };
      const { stdout } = await promisify(execFile)('./node', sim, { cwd: copy, env, ...user });
      expect(stdout).toContain('valid: 2 seeds, 0 failed');
    }
  });
});

describe.each(Object.entries(VALKEYS))('%s', (name, server) => {
  it.each(['always', 'everysec'])(
    'gives the same hashes in any order and on any thread, with appendfsync %s',
    async (appendfsync) => {
      const options = { server, settings: { appendonly: true, appendfsync, 'lazyfree-lazy-expire': 'yes' } };

      await expectSameHashes(`${name}-${appendfsync}`, `valkey(${JSON.stringify(options)})`, CHAOS.valkey);
    },
    3_600_000,
  );
});

it('a sweep finds an answer that comes from the real machine', async () => {
  const file = join(folder.path, 'changes');
  const db = await postgres({ server: POSTGRES.newest });
  const text = `${WITH_PG} await ask("select pg_read_file('${file}')");`;
  writeFileSync(file, 'first');
  const a = await folder.program(text);
  const watch = () => ({ atEnd: () => writeFileSync(file, 'other') });
  const system = chooseProfile(
    defineProcesses({ name: 'reads', processes: { db, a }, watch }),
    'calm',
  ) as unknown as AnySystem;

  const { failures } = await runSweep(system, { from: 1, seeds: 1, profile: 'calm', quiet: true });

  expect(failures).toMatchObject([{ property: 'the same run twice' }]);
});
