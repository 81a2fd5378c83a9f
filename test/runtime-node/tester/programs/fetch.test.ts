import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { useFolder, valuesOf } from './support.js';

const folder = useFolder();

/** A server on loopback, and what `fetch` makes of its answers. */
const EXCHANGES = String.raw`
import http from 'node:http'; import { once } from 'node:events'; import { text } from 'node:stream/consumers';
let connections = 0;
const raw = (bytes) => ({ socket }) => socket.end(bytes);
const routes = {
  echo: async (request, response) => response.end([request.method, request.headers['content-type'], request.headers['content-length'], await text(request)].join()),
  chunks: (_, response) => (response.write('ä'), setTimeout(() => (response.addTrailers({ a: 'b' }), response.end('b')), 5)),
  big: (_, response) => response.end('x'.repeat(700_000)),
  marked: (_, response) => response.end('\ufeff{}'),
  empty: (_, response) => response.writeHead(204).end(),
  hints: (_, response) => (response.writeProcessing(), response.setHeader('x', ['1', '2']).end('late')),
  moved: (_, response) => response.writeHead(303, { location: '/echo' }).end(),
  endless: (_, response) => response.write('first'),
  old: raw('HTTP/1.0 200 Fine\r\n\r\nuntil the end'),
  cut: raw('HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf'),
  junk: raw('hello\r\n\r\n'),
  silent: raw(''),
};
const server = http.createServer((request, response) => routes[request.url.slice(1)](request, response));
await once(server.on('connection', () => (connections += 1)).listen(0, '127.0.0.1'), 'listening');
const ask = (path, init) => fetch('http://127.0.0.1:' + server.address().port + '/' + path, init);
const whole = async (answer) => {
  const body = await answer.text();
  return [answer.status, answer.statusText, answer.redirected, answer.headers.get('x'), body.length, body.slice(0, 60)];
};
const results = [];
const tell = async (promise) => results.push(await promise.catch((error) => [error.name, error.message, error.cause?.code === 'UND_ERR_SOCKET']));
for (let i = 0; i < 9; i += 1) await whole(await ask('echo'));
results.push(connections < 3);
for (const path of Object.keys(routes)) if (path !== 'endless') await tell(ask(path).then(whole));
for (const init of [{ method: 'HEAD' }, { method: 'POST' }, { method: 'PUT', body: 'ä' }, { method: 'POST', body: new URLSearchParams('a=1') }])
  await tell(ask('echo', init).then(whole));
await tell(ask('moved', { method: 'POST', body: 'x' }).then(whole));
await tell(ask('big').then(async ({ body }) => (await new Promise((resolve) => setTimeout(resolve, 50)), (await text(body)).length)));
await tell(ask('chunks').then((answer) => Promise.all([answer.clone().text(), answer.text()])));
const controller = new AbortController();
const reader = (await ask('endless', { signal: controller.signal })).body.getReader();
await tell(reader.read().then(({ value }) => value.length));
controller.abort();
await tell(reader.read());
server.close().closeAllConnections();
`;

it('fetch gives the results and errors of the real one', async () => {
  const file = join(folder.path, 'real.mjs');
  writeFileSync(file, `${EXCHANGES} console.log(JSON.stringify(results));`);
  const { stdout } = await promisify(execFile)(process.execPath, [file]);

  const values = await valuesOf({ a: await folder.program(`${EXCHANGES} note({ value: results });`) });

  expect(values).toEqual([JSON.parse(stdout)]);
});

it('fetch sends a form with the same bytes in every run of a seed', async () => {
  const a = await folder.program(`import http from 'node:http'; import { text } from 'node:stream/consumers';
    http.createServer(async (request, response) => response.setHeader('content-type', request.headers['content-type']).end(await text(request))).listen(80);
    const body = new FormData();
    body.set('name', 'value');
    const answer = await fetch('http://a', { method: 'POST', body });
    note({ value: await answer.clone().text() });
    note({ value: (await answer.formData()).get('name') });`);

  const [first] = await valuesOf({ a });

  expect(await valuesOf({ a })).toEqual([first, 'value']);
});
