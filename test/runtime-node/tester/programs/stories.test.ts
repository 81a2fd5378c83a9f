import { describe, expect, it } from 'vitest';
import { defineProcesses, httpClients, redis } from '../../../../runtime-node/processes/index.js';
import { failureText } from '../../../../sim/story/report-text.js';
import { reportOfCalmRun, rowsIn } from './story-rows.js';
import { useFolder } from './support.js';

const folder = useFolder();

/** A client of Redis that writes the commands of all callers together, from a timer of its own. It gets their replies in a tick. */
const SERVER = `import { connect } from 'node:net'; import { createServer } from 'node:http';
  const socket = connect(6379, 'cache'); const waiting = []; let queue = '';
  setInterval(() => { if (queue) socket.write(queue); queue = ''; }, 10);
  socket.on('data', (data) => process.nextTick(() => String(data).replace(/\\$\\d+\\r\\n/g, '').trim().split('\\r\\n').forEach((line) => waiting.shift()(line))));
  const ask = (...words) => new Promise((resolve) => { waiting.push(resolve);
    queue += '*' + words.length + '\\r\\n' + words.map((word) => '$' + word.length + '\\r\\n' + word + '\\r\\n').join(''); });
  createServer(async ({ url }, response) => {
    const count = String((Number(await ask('get', url)) || 0) + 1);
    await ask('set', url, count);
    response.end(url + count);
  }).listen(80);`;

describe('the story of programs', () => {
  it('names the request of each command behind a queue, keeps those with the same key, and marks the stale read', async () => {
    const client =
      await folder.program(`const get = async (path) => (await fetch('http://server' + path)).text();
      await sleep(500); for (let n = 0; n < 9; n += 1) await get('/other');
      const [a, , b] = await Promise.all([get('/a'), get('/other'), get('/a')]);
      if (a === b) note({ twice: a });`);
    const processes = { cache: await redis(), server: await folder.program(SERVER), client };

    const report = await reportOfCalmRun(
      defineProcesses({
        name: 'race',
        processes,
        watch: () => ({ note: ({ twice }) => `once: ${String(twice)}` }),
      }),
    );

    expect(rowsIn(report).filter((row) => row.includes('→'))).toEqual([
      'r10 server→cache GET /a => nil @5<8',
      'r12 server→cache GET /a => nil @5<8 ^ does not see the write of r10 to this key',
      'r10 server→cache SET /a 1 => OK @5<9',
      'r12 server→cache SET /a 1 => OK @5<9',
    ]);
    expect(report.leftOut.join()).toContain('10 other requests');
    expect(failureText(report, true)).toMatch(/r11 +server→cache +SET \/other 10 => OK/);
  });

  it('has the requests with the id that the check names, however early they were', async () => {
    const client = await folder.program(`await sleep(500);
      for (let n = 0; n < 30; n += 1) await fetch('http://server/order-' + n);
      await sleep(500); note({ type: 'end' });`);
    const processes = { cache: await redis(), server: await folder.program(SERVER), client };
    const watch = () => ({ note: () => 'all are paid: order-3 is not' });

    const report = await reportOfCalmRun(defineProcesses({ name: 'ids', processes, watch }));

    expect(rowsIn(report)).toContain('r4 server→cache SET /order-3 1 => OK @5<9');
    expect(report.rows.length).toBeLessThan(30);
  });

  /** A service that sends the commands in the path of a request, and a client that ends with a failure about the id `job-2`. */
  async function rowsOfCommands(requests: string): Promise<readonly string[]> {
    const server =
      await folder.program(`import { connect } from 'node:net'; import { createServer } from 'node:http';
      const socket = connect(6379, 'cache');
      createServer(async ({ url }, response) => {
        for (const words of url.split('/').slice(2).map((text) => text.split(','))) {
          socket.write('*' + words.length + '\\r\\n' + words.map((word) => '$' + word.length + '\\r\\n' + word + '\\r\\n').join(''));
          await new Promise((resolve) => socket.once('data', resolve));
        }
        response.end();
      }).listen(80);`);
    const client =
      await folder.program(`const get = (path) => fetch('http://server' + path); await sleep(500);
      for (let n = 0; n < 9; n += 1) await get('/other/get,other');
      ${requests}
      for (let n = 0; n < 9; n += 1) await get('/other/get,other');
      await sleep(500); note({ type: 'end' });`);
    const processes = { cache: await redis(), server, client };
    const watch = () => ({ note: () => 'a job runs once: job-2' });
    return rowsIn(await reportOfCalmRun(defineProcesses({ name: 'keys', processes, watch })));
  }

  it('has the delete between two rows that take one lock', async () => {
    const rows = await rowsOfCommands(`await get('/job-2/set,lock,a,nx/get,a/get,b/get,c');
      await get('/other/del,lock'); await get('/other/set,lock,c,nx'); await get('/other/del,lock');
      await get('/job-2/set,lock,b,nx/get,a/get,b/get,c');`);

    expect(rows.join('\n')).toMatch(
      /SET lock a nx => OK[^]*r11 server→cache DEL lock => 1[^]*SET lock b nx => OK/,
    );
  });

  it('has the failed request that has deleted the key which the last one misses', async () => {
    const server = await folder.program(
      SERVER.replace(
        /const count[^]*response.end\(url \+ count\);/,
        `if (url === '/undo') (await ask('set', 'blob', '1'), await ask('del', 'blob'), (response.statusCode = 500));
        if (url === '/read') for (const key of ['blob', 'a']) await ask('exists', key);
        else await ask('set', 'a', '1');
        response.end();`,
      ),
    );
    const client = await folder.program(`await sleep(500); await fetch('http://server/undo');
      for (let n = 0; n < 9; n += 1) await fetch('http://server/other');
      await Promise.all([fetch('http://server/read').then(() => note({ type: 'end' })), fetch('http://server/other')]);`);
    const processes = { cache: await redis(), server, client };

    const report = await reportOfCalmRun(
      defineProcesses({ name: 'undo', processes, watch: () => ({ note: () => 'the blob is there' }) }),
    );

    expect(rowsIn(report)).toContainEqual(expect.stringMatching(/^r1 server→cache DEL blob => 1/));
  });

  it('marks a key that has expired, and none that was deleted', async () => {
    const rows =
      await rowsOfCommands(`await get('/job-2/set,lock,a,px,300,nx/set,x,1,px,300/del,x'); await sleep(400);
      await get('/job-2/set,lock,b,nx/get,x');`);

    expect(rows.filter((row) => row.includes('^'))).toEqual([
      expect.stringMatching(/SET lock b nx => OK.* \^ the key of r10 has expired$/),
    ]);
  });

  it('begins with the first time of an error that outlasts the faults', async () => {
    const server = await folder.program(`import { createServer } from 'node:http'; let kept;
      createServer((_, response) => (kept ??= fetch('http://peer')).catch(({ cause }) => {
        console.error(cause.message); response.statusCode = 500; }).then(() => response.end())).listen(80);`);
    const peer = await folder.program(`import { createServer } from 'node:http';
      await sleep(1_000); createServer((_, response) => response.end()).listen(80);`);
    const client = await folder.program(`await sleep(500);
      for (let n = 0; n < 12; n += 1) { await fetch('http://server/'); await sleep(3_000); }`);
    const watch = (errors = 0) => ({
      logLine: () => (++errors === 12 ? 'it recovers' : undefined),
      unfinished: () => 'the requests go on',
    });
    const system = defineProcesses({
      name: 'kept',
      processes: { peer, server, client },
      watch: () => watch(),
    });

    const report = await reportOfCalmRun(system, [
      { type: 'Crash', atMs: 100, untilMs: 101, target: { node: 1 } },
    ]);

    expect(
      rowsIn(report)
        .filter((row) => row.includes('logs:'))
        .map((row) => row.split(' ')[0]),
    ).toEqual(['r1', 'r12']);
    expect(report.hint?.[0]).toContain('keeps a rejected promise');
  });

  it('gives the calls of one service to another the label of their request', async () => {
    const serve = (handler: string) =>
      folder.program(
        `import { createServer } from 'node:http'; createServer(async (_, response) => { ${handler}; response.end(); }).listen(80);`,
      );
    const processes = {
      bank: await serve(`note({ type: 'charged' })`),
      shop: await serve(`await fetch('http://bank/charges', { method: 'POST' })`),
      clients: httpClients({ url: 'http://shop', clients: 1, requests: { buy: { path: '/buy' } } }),
    };

    const report = await reportOfCalmRun(
      defineProcesses({ name: 'shop', processes, watch: () => ({ note: () => 'wrong' }) }),
    );

    expect(rowsIn(report).slice(0, 3)).toEqual([
      'r1 client 1 GET /buy',
      'r1 shop sends POST /charges to bank @1',
      'r1 bank notes {type: "charged"} @1',
    ]);
  });

  it.each([
    [`await fetch('http://mail.example.com')`, /calls mail\.example\.com.*mailServer\(\)/],
    [`await fetch('http://127.0.0.1:1025')`, /port 1025 of localhost.*mailServer\(\)/],
    [`await Promise.reject(new Error('no'))`, /handler of GET \/v1\/users\/7 was.*Catch errors/],
    [`response.end(); await sleep(50); await Promise.reject(new Error('no'))`, /\/v1\/.*after its answer/],
    [`connect(6379, 'peer')`, /connection to peer failed.*client\.on\('error'/],
    [`get('http://peer')`, /waits for ever for an answer of peer.*AbortSignal/],
  ])('names the usual cause where a handler does %s', async (handler, hint) => {
    const processes = {
      peer: await folder.program(
        `import { createServer } from 'node:http'; createServer(() => {}).listen(80);`,
      ),
      server:
        await folder.program(`import { createServer, get } from 'node:http'; import { connect } from 'node:net';
        createServer(async (_, response) => { ${handler}; }).listen(80);`),
      clients: httpClients({ url: 'http://server', clients: 1, requests: { read: { path: '/v1/users/7' } } }),
    };

    const report = await reportOfCalmRun(
      defineProcesses({ name: 'hints', processes, finishWithinMs: 40_000 }),
    );

    expect(report.hint?.join(' ')).toMatch(hint);
  });
});

it('a server error comes with the log lines of its request, and not with those of the start', async () => {
  const server = await folder.program(`import { createServer } from 'node:http'; console.log('starting');
    let count = 0;
    createServer((_, response) => { if ((count += 1) === 9) { console.log('no such row'); response.statusCode = 500; } response.end(); }).listen(80);`);
  const clients = httpClients({
    url: 'http://server',
    requests: { any: { path: '/' } },
  });

  const { detail } = await reportOfCalmRun(defineProcesses({ name: 'logs', processes: { server, clients } }));

  expect(detail.slice(1)).toEqual(['server is running. Its last log lines:', '  no such row']);
});
