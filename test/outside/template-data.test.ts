import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, readdirSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import pg from 'pg';
import { expect, it, onTestFinished, vi } from 'vitest';
import { writeProject } from '../runtime-node/tester/programs/projects.js';
import { freePort, OrdinaryServer } from '../tools/packages/databases/ordinary-server.js';
import { needPostgres } from './programs.js';

it('the tests of the template empty their own tables, and no others', async () => {
  const server = new OrdinaryServer('postgres', await freePort());
  vi.stubEnv('PATH', dirname(needPostgres('15')));
  await server.start().finally(() => vi.unstubAllEnvs());
  onTestFinished(() => server.remove());
  const DATABASE_URL = `postgres://postgres@127.0.0.1:${server.port}/postgres`;
  const db = new pg.Client(DATABASE_URL);
  await db.connect();
  onTestFinished(() => db.end());
  const cwd = writeProject({ node_modules: `-> ${resolve('node_modules')}` });
  cpSync('runtime-node/examples/tickets', cwd, { recursive: true });
  const runTests = () =>
    spawnSync(process.execPath, ['node_modules/vitest/vitest.mjs', 'run'], {
      cwd,
      env: { DATABASE_URL },
      encoding: 'utf8',
    });

  expect([runTests().status, runTests().status]).toEqual([0, 0]);

  await db.query(
    'drop table events, tickets; create table events (id int primary key); insert into events values (7)',
  );

  expect(runTests().stderr).toContain('did not make the table "events"');
  expect((await db.query('table events')).rows).toEqual([{ id: 7 }]);
});

it('without DATABASE_URL, they start a Postgres and remove it', () => {
  const cwd = writeProject({ node_modules: `-> ${resolve('node_modules')}` });
  cpSync('runtime-node/examples/tickets', cwd, { recursive: true });
  chmodSync(cwd, 0o755);

  const { status, stdout } = spawnSync(process.execPath, ['node_modules/vitest/vitest.mjs', 'run'], {
    cwd,
    env: { PATH: dirname(needPostgres('15')), TMPDIR: cwd },
    encoding: 'utf8',
  });

  expect([status, stdout]).toEqual([0, expect.stringContaining('2 passed')]);
  expect(readdirSync(cwd).filter((name) => name.startsWith('tickets-'))).toEqual([]);
});
