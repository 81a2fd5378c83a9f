/** The stories of services with real databases. */

import { expect, it } from 'vitest';
import { defineProcesses, httpClients, postgres, valkey } from '../../runtime-node/processes/index.js';
import type { Fault } from '../../sim/index.js';
import { reportOfCalmRun, rowsIn } from '../runtime-node/tester/programs/story-rows.js';
import { useFolder } from '../runtime-node/tester/programs/support.js';
import { POSTGRES, VALKEYS } from './databases.js';

const folder = useFolder();
const schema = 'create table t (id text, done boolean default false)';

/** The handler begins in line 4. */
const serverWith = (handler: string, max = 1) =>
  folder.program(`import pg from 'pg'; import { createServer } from 'node:http';
    const pool = new pg.Pool({ host: 'db', user: 'postgres', max: ${max} });
    createServer(async ({ url }, response) => {
      ${handler}
      response.end();
    }).listen(80);`);
const clients = httpClients({ url: 'http://server', requests: { any: { path: '/' } } });

it('a statement has its own request and line, also when another request hands it the connection', async () => {
  const server = await serverWith(`if (url === '/a') { const client = await pool.connect(); await sleep(500);
      await client.query('select 1'); client.release(); }
      else await pool.query('insert into t values ($1)', [url]);`);
  const client = await folder.program(`await sleep(500);
    await Promise.all(['/a', '/bb', '/cc'].map(async (path, n) => (await sleep(100 * n), fetch('http://server' + path))));`);
  const db = await postgres({
    server: POSTGRES.newest,
    schema,
    never: { two: 'select count(*) > 1 from t' },
  });

  const report = await reportOfCalmRun(defineProcesses({ name: 'pool', processes: { db, server, client } }));

  expect(rowsIn(report).filter((row) => row.includes('#'))).toEqual([
    'r1 server#1 select 1 => SELECT 1 (1) @5',
    "r2 server#1 insert into t values ('/bb') => INSERT 0 1 @6",
    "r3 server#1 insert into t values ('/cc') => INSERT 0 1 @6",
  ]);
});

it('a statement keeps its line when the connection breaks during the next one', async () => {
  const server = await serverWith(`await pool.query('select 1 from t');
      await pool.query('update t set done = true').catch(() => {});`);
  const client = await folder.program(
    `await sleep(500); await fetch('http://server/'); note({ type: 'end' });`,
  );
  const processes = { db: await postgres({ server: POSTGRES.newest, schema }), server, client };

  const report = await reportOfCalmRun(
    defineProcesses({ name: 'lines', processes, watch: () => ({ note: () => 'wrong' }) }),
    [{ type: 'SessionFault', kind: 'lost answer', target: { node: 1 }, atMs: 0, untilMs: 4_000 }],
  );

  expect(rowsIn(report).filter((row) => row.includes('#'))).toEqual([
    'r1 server#1 select 1 from t => SELECT 0 @4',
    'r1 server#1 update t set done = true => UPDATE 0 @5 ! the answer is lost, and the connection breaks',
  ]);
});

it('a stall is told from the commit since which its query has been false', async () => {
  const server = await serverWith(`await pool.query('insert into t values ($1)', [url]);
      if (url !== '/7') await pool.query('update t set done = true where id = $1', [url]);`);
  const client = await folder.program(
    `await sleep(500); for (let n = 0; n < 15; n += 1) await fetch('http://server/' + n);`,
  );
  const eventually = { done: 'select count(*) = 0 from t where not done' };
  const processes = { db: await postgres({ server: POSTGRES.newest, schema, eventually }), server, client };

  const report = await reportOfCalmRun(defineProcesses({ name: 'since', processes, finishWithinMs: 20_000 }));

  expect(rowsIn(report).filter((row) => row.includes('^'))).toEqual([
    "r8 server#1 insert into t values ('/7') => INSERT 0 1 @4 ^ the property has been false since this commit",
  ]);
});

it('marks a statement outside its transaction, and a commit that rolls back', async () => {
  const server = await serverWith(
    `const client = await pool.connect(); await client.query('begin'); await client.query('select 1 from t');
      await pool.query('insert into t values (1)');
      await client.query('select 1 / 0').catch(() => {}); await client.query('commit'); client.release();`,
    2,
  );
  const client = await folder.program(
    `await sleep(500); await fetch('http://server/'); note({ type: 'end' });`,
  );
  const processes = { db: await postgres({ server: POSTGRES.newest, schema }), server, client };

  const report = await reportOfCalmRun(
    defineProcesses({ name: 'marks', processes, watch: () => ({ note: () => 'wrong' }) }),
  );

  expect(rowsIn(report).flatMap((row) => row.split(' ^ ').slice(1))).toEqual([
    'this is outside the transaction that r1 has open in server#1',
    'an earlier statement has failed, so nothing is committed',
  ]);
  expect(report.hint?.[0]).toContain('its COMMIT has rolled back');
});

it('marks an EXEC whose WATCH another request has ended', async () => {
  const server =
    await folder.program(`import { connect } from 'node:net'; import { createServer } from 'node:http';
    const socket = connect(6379, 'cache');
    const ask = async (...words) => { socket.write('*' + words.length + '\\r\\n' + words.map((word) => '$' + word.length + '\\r\\n' + word + '\\r\\n').join(''));
      await new Promise((resolve) => socket.once('data', resolve)); };
    createServer(async ({ url }, response) => { await ask('watch', 'k'); await sleep(Number(url.slice(1)));
      await ask('multi'); await ask('get', 'k'); await ask('exec'); response.end(); }).listen(80);`);
  const client = await folder.program(`await sleep(500);
    await Promise.all([fetch('http://server/900'), sleep(300).then(() => fetch('http://server/0'))]); note({ type: 'end' });`);
  const processes = { cache: await valkey({ server: VALKEYS.Valkey }), server, client };

  const report = await reportOfCalmRun(
    defineProcesses({ name: 'watch', processes, watch: () => ({ note: () => 'wrong' }) }),
  );

  expect(rowsIn(report).filter((row) => row.includes('^'))).toEqual([
    expect.stringMatching(/^r1 .*EXEC.* \^ its WATCH no longer holds/),
  ]);
});

it('a worker that no longer asks for work is named, with the connection that it has lost', async () => {
  const cache = await valkey({ server: VALKEYS.Valkey });
  const app = await folder.program(`import { connect } from 'node:net'; await sleep(500);
    connect(6379, 'cache').on('error', () => {}).write('*3\\r\\n$5\\r\\nblpop\\r\\n$1\\r\\nk\\r\\n$1\\r\\n1\\r\\n');`);
  const watch = () => ({ unfinished: () => 'it waits' });

  const report = await reportOfCalmRun(
    defineProcesses({ name: 'idle', processes: { cache, app }, watch, finishWithinMs: 30_000 }),
    [{ type: 'SessionFault', kind: 'lost answer', target: { node: 1 }, atMs: 0, untilMs: 4_000 }],
  );

  expect(rowsIn(report)).toContain('app loses its connection to cache');
  expect(report.hint?.[0]).toContain('app has sent no blocking command since');
});

it.each([
  [`await (await pool.connect()).query('select 1');`, /no connection left.*program-\d+\.ts:4.*finally/],
  [`await (await pool.connect()).query('begin');`, /answered with 200, but has not ended its transaction/],
  [
    `const client = await pool.connect(); await client.query('begin'); await sleep(5_000); await pool.query('select 1');`,
    /2 requests each hold a connection.*waits for itself/,
  ],
])('the report names the cause of %s', async (handler, hint) => {
  const processes = {
    db: await postgres({ server: POSTGRES.newest }),
    server: await serverWith(handler, 2),
    clients,
  };

  const report = await reportOfCalmRun(defineProcesses({ name: 'hints', processes, finishWithinMs: 40_000 }));

  expect(report.hint?.join(' ')).toMatch(hint);
});

it('a lost answer stands in the row of its command, and one of a handshake is named as the cause', async () => {
  const cache = await valkey({ server: VALKEYS.Valkey });
  const fault: Fault = {
    type: 'SessionFault',
    kind: 'no answer',
    target: { node: 1 },
    atMs: 0,
    untilMs: 4_000,
  };
  const tell = async (name: string) => {
    const app = await folder.program(`import { connect } from 'node:net'; await sleep(500);
      connect(6379, 'cache').write('*2\\r\\n$4\\r\\n${name}\\r\\n$1\\r\\nk\\r\\n');`);
    const watch = () => ({ unfinished: () => 'it waits' });
    return reportOfCalmRun(
      defineProcesses({ name: 'lost', processes: { cache, app }, watch, finishWithinMs: 30_000 }),
      [fault],
    );
  };

  const [command, handshake] = [await tell('incr'), await tell('info')];

  expect(rowsIn(command)).toEqual([expect.stringMatching(/^app→cache INCR k => 1 .*! the answer is lost/)]);
  expect(handshake.hint?.join(' ')).toMatch(/in its handshake.*keepAlive/);
});
