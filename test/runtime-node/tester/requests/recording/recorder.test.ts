import type { Socket } from 'node:net';
import { join } from 'node:path';
import { Duplex } from 'node:stream';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { assemble } from '../../../../../runtime-node/tester/requests/recording/assemble.js';
import { MAX_SCHEMAS, type Event } from '../../../../../runtime-node/tester/requests/recording/events.js';
import { MAX_ANSWERS, outsideOf } from '../../../../../runtime-node/tester/requests/recording/outside.js';
import { Gate } from '../../../../../runtime-node/tester/requests/recording/preload/connections.js';
import { Journal } from '../../../../../runtime-node/tester/requests/recording/preload/journal.js';
import { schemaCopier } from '../../../../../runtime-node/tester/requests/recording/preload/schemas.js';
import {
  READY,
  Statements,
} from '../../../../../runtime-node/tester/requests/recording/preload/statements.js';
import { TableReader } from '../../../../../runtime-node/tester/requests/recording/preload/tables.js';
import { runTests } from '../../../../../runtime-node/tester/requests/recording/run-tests.js';
import { withOneSchema } from '../../../../../runtime-node/tester/requests/recording/worker-schemas.js';
import { rowOf } from '../../../../../runtime-node/tester/requests/recording/rows.js';
import { message } from '../../../../../sim/tester/protocols/postgres-wire.js';
import { textOfLines } from '../../../../../runtime-node/tester/requests/format.js';
import { recordedService } from '../../../../../runtime-node/tester/requests/recorded-service.js';
import { writeProject } from '../../programs/projects.js';

const call = (url: string, status = 200, isInside = true): Event => ({
  type: 'call',
  method: 'GET',
  url,
  isInside,
  answer: { status, headers: {}, base64: btoa('{"a":1}') },
});

it("the answers of the tests' mocks are kept, but not those of real servers", () => {
  const events: Event[] = [
    { type: 'variables', values: { PAY_URL: 'http://127.0.0.1:40000/v1' } },
    { type: 'lookup', host: 'real.example' },
    call('http://localhost/users/1', 500),
    call('http://localhost/users/7', 404),
    call('http://localhost/users/1'),
    call('http://127.0.0.1:40000/v1/rates'),
    call('https://real.example/token'),
    call('http://localhost:3000/of-the-service'),
    call('http://localhost:3001/of-a-test', 200, false),
  ];

  const { lines, addresses, unrecorded, notes } = outsideOf([events], new Set([3_000]));

  expect(lines.map(({ outside, route, status }) => `${outside} ${route} ${status}`)).toEqual([
    'localhost-80 GET /users/7 404',
    'localhost-80 GET /users/:id 200',
    'pay-api GET /v1/rates 200',
  ]);
  expect([addresses, unrecorded, notes]).toEqual([
    { PAY_URL: 'http://pay-api/v1' },
    ['localhost:3001'],
    [expect.stringMatching(/: real.example$/)],
  ]);
});

it('the answers of mocks are bounded, and make a service', () => {
  const events = Array.from({ length: 900 }, (_, id) => call(`http://h${id % 30}.example/a*/${id}`));

  const { lines } = outsideOf([events], new Set());

  const file = join(writeProject({ f: textOfLines('', [...lines, { path: '/' }]) }), 'f');
  expect(lines).toHaveLength(MAX_ANSWERS.hosts * MAX_ANSWERS.perRoute);
  expect(recordedService(file, 'h0.example').options.argv).toEqual(['80', '443']);
  expect(() => recordedService(file, 'other')).toThrow('but none of "other"');
});

it('a record of Postgres gives back its values', () => {
  const value = fc.option(fc.string({ unit: fc.constantFrom('a', ',', '"', '\\', '(', ')', ' ') }));
  const field = (text: string | null) =>
    text === null ? '' : /^a+$/.test(text) ? text : `"${text.replace(/["\\]/g, '$&$&')}"`;
  fc.assert(
    fc.property(
      value,
      value,
      (a, b) => void expect(rowOf(['a', 'b'], `(${field(a)},${field(b)})`)).toEqual({ a, b }),
    ),
  );
});

/** A connection whose server answers at once, with this state of its transaction. A statement in capitals is its own command tag. */
function connection(fields: { remoteAddress?: string; encrypted?: true }, status = 'I') {
  const events: Event[] = [];
  const queries: string[] = [];
  const journal = new Journal(
    new Set(),
    () => ({ globals: {}, file: '', nowMs: 0, variables: {} }),
    (event) => events.push(event),
  );
  const socket: Duplex = new Duplex({
    read: () => undefined,
    write(data: Buffer, _, done): void {
      const sql = data.toString('latin1', 5, data.length - 1).replace(/;.*/s, '');
      if (!sql.startsWith('select')) queries.push(sql);
      if (/^[A-Z]/.test(sql)) socket.push(Buffer.from(message('C', `${sql}\0`), 'latin1'));
      socket.push(Buffer.from(message('Z', status), 'latin1'));
      done();
    },
  });
  new Gate(journal, new TableReader(journal, () => Promise.resolve())).watch(
    Object.assign(socket, fields) as Socket,
  );
  socket.push(Buffer.from(message('Z', 'I'), 'latin1'));
  return {
    journal,
    events,
    queries,
    socket,
    request: () => journal.begin({ method: 'GET', path: '/', headers: {} }, {}, () => false),
    send: (sql: string) =>
      new Promise((resolve) => socket.write(Buffer.from(message('Q', `${sql}\0`), 'latin1'), resolve)),
  };
}

it('the recorder reads before the first statement of a request, and the driver sees nothing of it', async () => {
  const { queries, socket, request, send } = connection({ remoteAddress: '::ffff:127.0.0.1' });

  request();
  await send('first');
  await send('second');

  expect(queries).toEqual(['begin read only', 'rollback', 'first', 'second']);
  expect(String(socket.read(socket.readableLength))).toBe(message('Z', 'I').repeat(3));
});

it.each([
  ['192.0.2.1', { remoteAddress: '192.0.2.1' }],
  ['an unknown address', { encrypted: true } as const],
])('the recorder sends nothing to a database at %s', async (address, fields) => {
  const { events, queries, request, send } = connection(fields);

  request();
  await send('first');

  expect(queries).toEqual(['first']);
  expect(assemble('', [events]).notes).toEqual([
    expect.stringContaining(`${address} is not on this computer`),
  ]);
});

it.each([
  ['a test', false, ['savepoint wavetank', 'rollback to savepoint wavetank']],
  ['another request', true, []],
])("the recorder reads in a test's transaction, but not in a request's: %s", async (_, isOfRequest, own) => {
  const { queries, request, send } = connection({}, 'T');
  if (isOfRequest) request();
  await send('begin');

  request();
  await send('first');

  expect(queries.slice(queries.indexOf('begin'))).toEqual(['begin', ...own, 'first']);
});

it.each([
  ['UPDATE 1', true],
  ['INSERT 0 10', true],
  ['UPDATE 0', false],
  ['SELECT 1', false],
  ['COPY 1', false],
])('a request with the answer %s has written: %s', async (tag, wrote) => {
  const { events, request, send } = connection({});

  request();
  await send(tag);

  expect(events.some(({ type }) => type === 'wrote')).toBe(wrote);
});

it("the schemas of several workers get one name, and a service's only schema keeps its own", () => {
  const thread = (schema: string) =>
    [
      { type: 'variables', values: { STORE: `postgres://a/b?schema=${schema}` } },
      { type: 'database', definitions: [{ schema: 'worker_10' }, { schema }] },
      { type: 'uses', key: `${schema}.users` },
    ] as Event[];

  expect(withOneSchema([thread('worker_1'), thread('worker_2')])).toEqual(
    Array(2).fill(thread('worker_schema')),
  );
  expect(withOneSchema([thread('shop_1'), thread('shop_1')])).toEqual(Array(2).fill(thread('shop_1')));
});

it.each([
  [{ host: '127.0.0.1:40000' }, undefined],
  [{ host: 'acme.shop.test' }, 'acme.shop.test'],
  [{ host: 'localhost', origin: 'http://localhost' }, 'localhost'],
])('a request with %j keeps the host %s, and its redirect', (headers, host) => {
  const events: Event[] = [
    { type: 'request', id: 1, file: '', atMs: 0, method: 'POST', path: '/', headers },
    {
      type: 'answer',
      id: 1,
      app: 1,
      inside: [],
      usesDatabase: true,
      status: 303,
      headers: { location: ['/orders/7?a'] },
      base64: '',
    },
  ];

  const request = assemble('', [events]).lines.find((line) => 'path' in line);

  expect([request?.headers?.['host'], request?.redirect, request?.wrote]).toEqual([
    host,
    '/orders/:id',
    false,
  ]);
});

it.each([
  [MAX_SCHEMAS - 1, true],
  [MAX_SCHEMAS, false],
])('after %i schemas another is dumped: %s', async (count, expected) => {
  const folder = writeProject(
    Object.fromEntries(Array.from({ length: count }, (_, name) => [`${name}.copied`, ''])),
  );
  const { journal, events } = connection({});
  const session = { isInTransaction: false, port: 1, exchange: () => Promise.reject(new Error('asked')) };

  await schemaCopier(journal, { file: '', major: 15 }, folder)(session, 'new', 15);

  expect(events).toEqual(expected ? [{ type: 'problem', problem: 'undumped', subject: 'asked' }] : []);
});

it('each of several statements in flight names its own table, also inside `with`', () => {
  const { journal, events, request } = connection({});
  const session = { isInTransaction: false, port: 1, exchange: () => Promise.resolve('') };
  const statements = new Statements(new TableReader(journal, () => Promise.resolve()), session);
  request();

  statements.sent('P', 's\0with x as (delete from a returning n) select n from x\0\0\0');
  statements.sent('B', '\0s\0\0\0\0\0\0\0');
  statements.sent('S', '');
  for (const table of ['b', 'c']) statements.sent('Q', `delete from ${table}\0`);
  statements.received(READY);
  for (const tag of ['SELECT 1', 'DELETE 0', 'DELETE 1'])
    statements.received(message('C', `${tag}\0`) + READY);

  expect(events.flatMap((event) => (event.type === 'wrote' ? event.table : []))).toEqual(['a', 'c']);
});

const OK = { status: 200, headers: {}, base64: '' };

/** The `wrote` of each recorded request. */
const writesIn = (events: readonly Event[]) =>
  assemble('', [events])
    .lines.filter((line) => 'path' in line)
    .map(({ wrote }) => wrote);

it.each([
  ['its own write', ['SELECT 1', 'UPDATE 1'], [], true],
  ["a job's write", ['SELECT 1'], ['UPDATE 1'], undefined],
  ['a driver that loses the context', [], ['SELECT 1', 'UPDATE 1'], true],
])('whether an open request wrote, with %s', async (_, own, apart, wrote) => {
  const { journal, events, request, send } = connection({});

  const open = request();
  for (const sql of own) await send(sql);
  for (const sql of apart) await journal.cause.run(undefined, send, sql);
  journal.answer(open, OK);

  expect(writesIn(events)).toEqual([wrote]);
});

it('a statement that the driver sends on an answer belongs to the same request', async () => {
  const { journal, events, socket, request, send } = connection({});
  const open = request();
  await send('SELECT 1');
  await new Promise((resolve) => socket.resume().once('data', () => setImmediate(resolve)));

  socket.once('data', () => void send('UPDATE 1'));
  journal.cause.run(undefined, () => socket.push(Buffer.from(message('n', ''), 'latin1')));
  journal.answer(open, OK);

  expect(writesIn(events)).toEqual([true]);
});

it("a job's statement does not turn its mock into the service", async () => {
  const { journal, events, request, send } = connection({});
  const open = request();
  await send('UPDATE 1');
  journal.answer(open, OK);
  open.isDropped = true;

  const ofMock = journal.begin({ method: 'POST', path: '/events', headers: {} }, {}, () => false);
  await journal.cause.run(undefined, send, 'SELECT 1');
  journal.answer(ofMock, OK);

  expect(writesIn(events)).toEqual([true]);
});

it('what a worker asks a mock is kept, and a test can still leave an endless answer', async () => {
  const folder = writeProject({
    'worker.cjs': "require('http').get(process.env.BUS_URL + '/events', (answer) => answer.resume());",
    'test.cjs': `const mock = require('http').createServer(({ url }, answer) => answer[url === '/endless' ? 'write' : 'end']('a'));
      mock.listen(0, '127.0.0.1', async () => {
        process.env.BUS_URL = 'http://127.0.0.1:' + mock.address().port;
        await (await fetch(process.env.BUS_URL + '/endless')).body.cancel();
        require('child_process').fork('worker.cjs').on('exit', process.exit);
      });`,
  });

  const { threads } = await runTests(folder, 'node test.cjs');

  const workerFirst = threads.toSorted((a, b) => a.length - b.length);
  expect(outsideOf(workerFirst, new Set()).lines).toEqual([
    { outside: 'bus-api', route: 'GET /events', status: 200, body: 'a' },
  ]);
});

it('a request with a stream is recorded only if a handler reads it, and its maker can still cancel the stream', async () => {
  const folder = writeProject({
    'test.mjs': `const post = (path, body) => new Request('http://localhost' + path, { method: 'POST', body, duplex: 'half' });
      const [first, second] = [new ReadableStream(), new ReadableStream()];
      post('/probe', first);
      await new Promise(setImmediate);
      await first.cancel();
      await post('/probe', second).body.cancel();
      new Response('');
      new Response(await post('/read', new Blob(['a', 'b']).stream()).text());`,
  });

  const { threads, failure } = await runTests(folder, 'node test.mjs', 'ignore');

  const { lines } = assemble(folder, threads);
  expect(failure).toBeUndefined();
  expect(lines.filter((line) => 'path' in line)).toMatchObject([{ path: '/read', body: 'ab' }]);
}, 600_000);
