import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ResponseParser } from '../../../runtime-node/processes/node/response-parser.js';
import { runs } from '../../tiers.js';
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

describe('the parser of responses', () => {
  const text = fc.string({ unit: fc.constantFrom(...'0a:; \r\n\xff'), minLength: 1 });
  const response = fc.tuple(fc.array(text), fc.boolean()).map(([chunks, isChunked]) => {
    const body = chunks.join('');
    const framed = chunks.map((chunk) => `${chunk.length.toString(16)}\r\n${chunk}\r\n`).join('');
    const rest = isChunked
      ? `Transfer-Encoding: chunked\r\n\r\n${framed}0\r\n\r\n`
      : `Content-Length: ${body.length}\r\n\r\n${body}`;
    return { body, sent: `HTTP/1.1 200 OK\r\n${rest}` };
  });
  const options = { seed: 1, numRuns: runs(2_000) };

  function parse(sent: string, size: number): unknown {
    const parser = new ResponseParser('GET');
    let body = '';
    try {
      for (let at = 0; at < sent.length; at += size) body += parser.push(sent.slice(at, at + size));
    } catch (error) {
      expect(String(error)).toContain('does not match the HTTP/1.1 protocol');
      return 'refused';
    }
    return { body, isComplete: parser.isComplete };
  }

  it('reads a response in pieces of any size, and is complete only at its end', () => {
    fc.assert(
      fc.property(response, fc.integer({ min: 1, max: 80 }), ({ body, sent }, size) => {
        expect(parse(sent, size)).toEqual({ body, isComplete: true });
        expect(parse(sent.slice(0, -1), size)).toMatchObject({ isComplete: false });
      }),
      options,
    );
  });

  it('makes the same of a damaged response, however it is cut', () => {
    fc.assert(
      fc.property(response, text, fc.nat(), ({ sent }, damage, place) => {
        const damaged = sent.slice(0, place % sent.length) + damage + sent.slice((place % sent.length) + 1);
        expect(parse(damaged, 1)).toEqual(parse(damaged, damaged.length));
      }),
      options,
    );
  });

  it('refuses a head without an end', () => {
    expect(parse('x'.repeat(20_000), 1_000)).toBe('refused');
  });
});
