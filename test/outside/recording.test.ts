/** Records small projects under each test runner, on an ordinary Postgres. */

import { readFileSync } from 'node:fs';
import { dirname, delimiter, join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { assemble } from '../../runtime-node/tester/requests/recording/assemble.js';
import { runTests } from '../../runtime-node/tester/requests/recording/run-tests.js';
import { textOfLines } from '../../runtime-node/tester/requests/format.js';
import { parseRequestFile } from '../../runtime-node/tester/requests/read.js';
import { writeProject } from '../runtime-node/tester/programs/projects.js';
import { ROOT } from '../runtime-node/tester/programs/support.js';
import { freePort, OrdinaryServer } from '../tools/packages/databases/ordinary-server.js';
import { needPostgres } from './programs.js';

const server = new OrdinaryServer('postgres', await freePort());

beforeAll(() => {
  vi.stubEnv(
    'PATH',
    [dirname(process.execPath), dirname(needPostgres('15')), process.env['PATH']].join(delimiter),
  );
  vi.stubEnv('DATABASE_URL', `postgres://postgres@127.0.0.1:${server.port}/postgres`);
  return server.start();
});
afterAll(async () => {
  await server.remove();
  vi.unstubAllEnvs();
});

/** The test works in a transaction that it never commits, its service calls a mock, and it makes a `Request` that no handler gets. */
const FLOW = `const { createServer } = require('node:http');
  const listen = (handle) => new Promise((resolve) => { const server = createServer(handle).listen(0, '127.0.0.1', () => resolve(server)); server.unref(); });
  const post = (server, path, body) => fetch(new Request('http://127.0.0.1:' + server.address().port + path).url, { method: 'POST', body, headers: { connection: 'close' } }).then((answer) => answer.json());
  module.exports = async () => {
    const db = new (require('pg').Client)(process.env.DATABASE_URL);
    await db.connect();
    await db.query(\`begin; create table big as select generate_series(0, 20000); create table migrations (id int);
      create table notes (id serial, text text, twice int generated always as (2 * id) stored); insert into notes (text) values ('a,"b'), (null)\`);
    const add = async () => JSON.stringify((await db.query("insert into notes (text) select '' from big limit 1 returning id")).rows[0]);
    const mock = await listen((_, response) => response.end('{}'));
    const service = await listen(async (_, response) => { await post(mock, '/mail'); response.end(await add()); });
    process.env.MAIL_URL = 'http://127.0.0.1:' + mock.address().port;
    await post(mock, '/reset');
    const { id } = await post(service, '/notes', new Uint8Array([0, 255]));
    await post(service, '/notes/' + id);
    await more(add);
    await db.end();
  };
  async function more(add) {
    const handle = async (request) => new Response((await request.text(), await add()), { status: 201 });
    class Own extends Request { #url = super.url; get url() { return this.#url; } }
    await handle(new Own('http://localhost/handled', { method: 'POST', body: 'text' }));
    if (globalThis.expect) return;
    const app = require('fastify')().post('/injected/:id', add);
    await app.inject({ method: 'POST', url: '/injected/a', payload: { a: 1 } });
  }`;
const FILES = {
  'flow.cjs': FLOW,
  'a.test.js': `test('a', () => { jest.useFakeTimers({ now: 5000, doNotFake: ['nextTick', 'setImmediate', 'setTimeout', 'queueMicrotask'] }); return require('./flow.cjs')(); }, 600000);`,
  'b.test.mjs': `import { test, vi } from 'vitest'; import flow from './flow.cjs'; test('b', () => { vi.setSystemTime(5000); return flow(); }, 600000);`,
  'child.cjs': `const { DATABASE_URL } = process.env;
    require('node:child_process').spawn(process.execPath, ['-e', "Date.now = () => 5000; require('./flow.cjs')()"], { env: { DATABASE_URL } });
    process.exitCode = 3;`,
  ...Object.fromEntries(
    ['pg', 'fastify', 'vitest', 'jest'].map((name) => [
      `node_modules/${name}`,
      `-> ${join(ROOT, 'node_modules', name)}`,
    ]),
  ),
};

it('starts a service that the tests expect to run', async () => {
  const port = await freePort();
  const folder = writeProject({
    'server.cjs': `require('node:http').createServer((_, response) => response.end()).listen(${port}, '127.0.0.1');`,
    'client.mjs': `await fetch('http://127.0.0.1:${port}/a');`,
  });
  const record = async (serve?: string) =>
    assemble(folder, (await runTests(folder, 'node client.mjs', 'ignore', serve)).threads);

  expect((await record()).unrecorded).toEqual([`127.0.0.1:${port}`]);
  expect((await record('node server.cjs')).lines).toContainEqual(expect.objectContaining({ path: '/a' }));
  await expect(record('exit 1')).rejects.toThrow('`exit 1` has ended');
});

/** A policy runs `effect` in the recorder's query. Returns what the service's own statement, which skips that policy, then gets. */
async function recordWithPolicy(effect: string) {
  const folder = writeProject({
    ...FILES,
    'test.mjs': `import pg from 'pg'; import { writeFileSync } from 'node:fs';
      const db = new pg.Client(process.env.DATABASE_URL).on('error', () => {});
      await db.connect();
      await db.query(\`begin; create table notes as select 1 as id; create role reader; grant all on notes to reader;
        create function effect() returns boolean security definer return ${effect};
        alter table notes enable row level security; create policy own on notes using (effect());
        set role reader; set idle_in_transaction_session_timeout = '1h'\`);
      new Request('http://localhost/notes');
      writeFileSync('result', 'no answer');
      writeFileSync('result', await db.query('select from notes limit 0').then(() => 'ok', ({ code }) => String(code)));
      new Response('');
      await db.end();`,
  });
  const { threads } = await runTests(folder, 'node test.mjs', 'ignore');
  return { ...assemble(folder, threads), result: readFileSync(join(folder, 'result'), 'utf8') };
}

it("the driver learns why Postgres has ended its session during the recorder's query", async () => {
  const { result, notes } = await recordWithPolicy('pg_terminate_backend(pg_backend_pid())');

  expect(result).toBe('57P01');
  expect(notes).toContainEqual(expect.stringContaining('could not be read: the connection has ended'));
});

it("the tests' timeout for idle transactions is off while the recorder reads", async () => {
  const { result, rowCounts } = await recordWithPolicy(
    "current_setting('idle_in_transaction_session_timeout') = '0'",
  );

  expect([result, ...rowCounts.values()]).toEqual(['ok', 1]);
});

it.each([
  [
    'NODE_OPTIONS=--no-warnings node node_modules/jest/bin/jest.js --transform={} a.test',
    'a.test.js',
    undefined,
  ],
  ['node node_modules/vitest/vitest.mjs run --pool=threads b.test', 'b.test.mjs', undefined],
  ['node child.cjs', 'tests', 'exit code 3'],
])(
  'the recording of `%s` has the requests to the service, with their tables',
  async (command, name, failure) => {
    const folder = writeProject(FILES);

    const run = await runTests(folder, command, 'ignore');

    const { lines, notes } = assemble(folder, run.threads);
    const { sequences, outside } = parseRequestFile(textOfLines(command, lines), 'f');
    const [first, second] = sequences[0]?.requests ?? [];
    const injected = name === 'a.test.js' ? [] : [{ route: '/injected/:id', body: { a: 1 } }];
    expect(run.failure).toBe(failure);
    expect(outside).toContainEqual({ outside: 'mail-api', route: 'POST /mail', status: 200, body: {} });
    expect(sequences).toMatchObject([
      {
        name,
        requests: [
          { path: '/notes', base64: 'AP8=', status: 200, wrote: ['notes'], atMs: 5000 },
          { path: '/notes/{{r1.body.id|"3"}}' },
          { path: '/handled', body: 'text', status: 201 },
          ...injected,
        ],
      },
    ]);
    const rows = [
      { id: '1', text: 'a,"b' },
      { id: '2', text: null },
    ];
    expect(first?.tables?.read()).toEqual([{ schema: 'public', name: 'notes', rows }]);
    expect(second?.tables?.read()[0]?.rows).toEqual([...rows, { id: '3', text: '' }]);
    expect(notes).toEqual([
      expect.stringMatching(/3 requests .* mocks.*POST \/reset, POST \/mail$/),
      expect.stringMatching(/more than 20000 rows.*: big$/),
    ]);
  },
);
