/** The limits on the resources that one client can take of a node, with real sockets and small limits. */

import { connect, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

import { describe, expect, it, onTestFinished } from 'vitest';

import { KeyValueCode, type ClientAnswer, type ClientCall } from '../../../../core/index.js';
import { refusal } from '../../../../core/operations/operation.js';
import type { ClientLimits } from '../../../../runtime-node/service/http/limits.js';
import { createApi } from '../../../../runtime-node/store/api.js';
import { recordingLog } from '../../adapter/support/recording-log.js';
import { fakeBackend } from './fake-backend.js';
import { useTurnClock } from '../../adapter/support/turn-clock.js';

const HOST = '127.0.0.1';
const NOTHING = refusal(KeyValueCode.doesNotExist);

type Answer = (call: ClientCall) => Promise<ClientAnswer>;

async function open(
  limits: Partial<ClientLimits>,
  answer: Answer = () => Promise.resolve(NOTHING),
): Promise<number> {
  const api = await createApi(fakeBackend(answer), recordingLog(), { limits });
  onTestFinished(() => api.close());
  return (await api.listen({ host: HOST, port: 0 })).port;
}

interface Talk {
  readonly socket: Socket;
  /** All text received so far. */
  text(): string;
  /** Resolves when the text matches. If it never does, the test's timeout ends the wait. */
  until(pattern: RegExp): Promise<string>;
  readonly closed: Promise<void>;
}

function talk(port: number): Talk {
  const socket = connect({ host: HOST, port, noDelay: true });
  onTestFinished(() => void socket.destroy());
  let text = '';
  socket.on('data', (bytes) => (text += bytes.toString('latin1')));
  socket.on('error', () => undefined);
  const closed = new Promise<void>((resolve) => socket.once('close', () => resolve()));
  return {
    socket,
    text: () => text,
    async until(pattern) {
      while (!pattern.test(text)) await delay(5);
      return text;
    },
    closed,
  };
}

const head = (path: string, ...more: readonly string[]): string =>
  [`POST ${path} HTTP/1.1`, 'host: localhost', 'content-type: application/json', ...more, '', ''].join(
    '\r\n',
  );
const GET_K = '{"key":"k"}';
const getK = head('/v1/kv/try-get', `content-length: ${GET_K.length}`) + GET_K;

function post(port: number, path: string, body: string | Uint8Array<ArrayBuffer>): Promise<Response> {
  const headers = { 'content-type': 'application/json' };
  return fetch(`http://${HOST}:${port}${path}`, { method: 'POST', headers, body });
}

async function metric(port: number, name: string): Promise<number> {
  const page = await (await fetch(`http://${HOST}:${port}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(page)?.[1]);
}

describe('a body that is too large', () => {
  it('is refused by its declared length, before any of it is sent, and the connection goes on', async () => {
    const port = await open({ maxSingleBodyBytes: 2_000 });
    const { socket, until } = talk(port);

    socket.write(head('/v1/kv/try-set', 'content-length: 2001'));
    const refused = await until(/\}$/);
    socket.write('x'.repeat(2_001) + getK);

    expect(refused).toMatch(/^HTTP\/1\.1 413 /);
    expect(refused).toMatch(/2001 bytes, .* at most 2000 \(maxSingleBodyBytes\): send smaller values/);
    expect(await until(/"type":103/)).toContain('HTTP/1.1 200 OK');
  });

  it('is refused instead of being invited', async () => {
    const port = await open({ maxSingleBodyBytes: 2_000 });
    const { socket, until } = talk(port);

    socket.write(head('/v1/kv/try-set', 'content-length: 2001', 'expect: 100-continue'));

    expect(await until(/\}$/)).toMatch(/^HTTP\/1\.1 413 /);
  });

  it('is read up to the limit where it declares no length', async () => {
    const port = await open({ maxSingleBodyBytes: 2_000 });
    const { socket, until } = talk(port);

    socket.write(head('/v1/kv/try-set', 'transfer-encoding: chunked'));
    for (let count = 0; count < 3; count += 1) socket.write(`3e8\r\n${'x'.repeat(1_000)}\r\n`);

    expect(await until(/\}$/)).toMatch(/^HTTP\/1\.1 413 [^]*more than 2000 bytes/);
  });

  it.each([2_000, 2_001])('has one byte more than the largest that is taken: %d', async (length) => {
    const port = await open({ maxSingleBodyBytes: 2_000 });

    const { status } = await post(port, '/v1/kv/try-get', GET_K.padEnd(length));

    expect(status).toBe(length > 2_000 ? 413 : 200);
  });

  it('may carry more where it is for many keys', async () => {
    const port = await open({ maxSingleBodyBytes: 2_000, maxBodyBytes: 4_000 });

    const answers = [3_000, 5_000].map((length) =>
      post(port, '/v1/kv/try-get-many', '{"items":[{"key":"k"}]}'.padEnd(length)),
    );

    expect((await Promise.all(answers)).map(({ status }) => status)).toEqual([200, 413]);
  });
});

describe('a client that is slow', () => {
  it('is told so when its body does not come', async () => {
    useTurnClock();
    const port = await open({ transferTimeoutMs: 100 });
    const { socket, until, closed } = talk(port);

    socket.write(head('/v1/kv/try-set', 'content-length: 100') + '{');

    expect(await until(/\}$/)).toMatch(/^HTTP\/1\.1 408 [^]*transferTimeoutMs/);
    await closed;
  });

  it('may wait for its answer for as long as that takes', async () => {
    useTurnClock();
    const port = await open({ transferTimeoutMs: 20 }, async () => {
      await delay(200);
      return NOTHING;
    });

    expect(await (await post(port, '/v1/kv/try-get', GET_K)).json()).toMatchObject({ type: 103 });
  });

  it('is disconnected when it does not read a long answer, which then takes no memory', async () => {
    useTurnClock();
    const value = new Uint8Array(16 << 20);
    const port = await open({ transferTimeoutMs: 100 }, () =>
      Promise.resolve({ ...refusal(KeyValueCode.got), value }),
    );
    const { socket, closed } = talk(port);
    socket.pause();

    socket.write(getK);
    while ((await metric(port, 'wavetank_client_sending_bytes')) === 0) await delay(5);
    while ((await metric(port, 'wavetank_client_sending_bytes')) > 0) await delay(5);
    socket.resume();

    await closed;
    expect(await metric(port, 'wavetank_client_transfers_aborted_total')).toBe(1);
  });

  it('is aborted for a faster one', async () => {
    const port = await open({ maxReceivingBytes: 1 << 20 });
    const { socket, until } = talk(port);
    socket.write(head('/v1/kv/try-set', `content-length: ${2 << 20}`) + ' '.repeat(900_000));
    while ((await metric(port, 'wavetank_client_receiving_bytes')) < 800_000) await delay(5);
    await delay(300);

    const answer = await post(port, '/v1/kv/try-get', GET_K.padEnd(900_000));

    expect(answer.status).toBe(200);
    expect(await until(/\}$/)).toMatch(/^HTTP\/1\.1 503 [^]*maxReceivingBytes.*nothing was executed/);
  });
});

it('sends large values whole, in base64', async () => {
  const value = Uint8Array.from({ length: 300_001 }, (_, at) => at * 7);
  const port = await open({}, () => Promise.resolve({ ...refusal(KeyValueCode.got), value }));

  const [one, many] = await Promise.all([
    post(port, '/v1/kv/try-get', GET_K).then((answer) => answer.json() as Promise<{ value: string }>),
    post(port, '/v1/kv/try-get-many', '{"items":[{"key":"k"},{"key":"ä"}]}').then(
      (answer) => answer.json() as Promise<{ items: { key: string; value: string }[] }>,
    ),
  ]);

  const text = Buffer.from(value).toString('base64');
  expect(one.value).toBe(text);
  expect(many.items.map(({ key }) => key)).toEqual(['k', 'ä']);
  for (const item of many.items) expect(item.value).toBe(text);
});

describe('many connections', () => {
  it('take the place of idle ones, and not of one that waits for an answer', async () => {
    const waiting: ((answer: ClientAnswer) => void)[] = [];
    const port = await open({ maxConnections: 3 }, () => new Promise((resolve) => waiting.push(resolve)));
    const withLongTimeout = talk(port);
    withLongTimeout.socket.write(getK);
    while (waiting.length === 0) await delay(5);

    const idle = Array.from({ length: 20 }, () => talk(port));
    await Promise.all(idle.slice(0, 18).map(({ closed }) => closed));
    waiting[0]?.(NOTHING);

    expect(await withLongTimeout.until(/"type":103/)).toContain('200 OK');
  });

  it('are refused with a reason while all others wait for answers', async () => {
    const waiting: ((answer: ClientAnswer) => void)[] = [];
    const port = await open({ maxConnections: 1 }, () => new Promise((resolve) => waiting.push(resolve)));
    talk(port).socket.write(getK);
    while (waiting.length === 0) await delay(5);

    const { text, closed } = talk(port);
    await closed;

    expect(text()).toMatch(/^HTTP\/1\.1 503 [^]*maxConnections/);
    waiting[0]?.(NOTHING);
  });
});

it('refuses what one connection sends beyond its share of requests', async () => {
  const waiting: ((answer: ClientAnswer) => void)[] = [];
  const port = await open(
    { maxRequestsPerConnection: 2 },
    () => new Promise((resolve) => waiting.push(resolve)),
  );
  const { socket, until } = talk(port);

  socket.write(getK.repeat(3));
  while (waiting.length < 2) await delay(5);
  const other = talk(port);
  other.socket.write(getK);
  while (waiting.length < 3) await delay(5);
  for (const resolve of waiting) resolve(NOTHING);

  expect(await until(/maxRequestsPerConnection/)).toMatch(/200 OK[^]*200 OK[^]*429 Too Many Requests/);
  await other.until(/200 OK/);
});

it('serves single requests while a batch is worked on, and forgets a batch that nobody waits for', async () => {
  let rows = 0;
  const slowly: Answer = async ({ operation }) => {
    if (operation.type === 'Set') {
      rows += 1;
      await delay(1);
    }
    return NOTHING;
  };
  const port = await open({ maxBatchRowsUnderWay: 10 }, slowly);
  const items = Array.from({ length: 20_000 }, (_, at) => `{"key":"k${at}","value":"","flags":1}`);
  const body = `{"items":[${items.join()}]}`;
  const batch = talk(port);
  batch.socket.write(head('/v1/kv/try-set-many', `content-length: ${body.length}`) + body);
  while (rows === 0) await delay(1);

  const { status } = await post(port, '/v1/kv/try-get', GET_K);
  batch.socket.destroy();
  while ((await metric(port, 'wavetank_batch_rows_waiting')) > 0) await delay(5);

  expect(status).toBe(200);
  expect(rows).toBeLessThan(items.length);
});

describe('a body as people save it', () => {
  const text = '{"key":"ä€"}';
  const swapped = Buffer.from(`\uFEFF${text}`, 'utf16le').swap16();

  it.each([
    ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${text}\r\n`)],
    ['UTF-16, least byte first', Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['UTF-16, most byte first', swapped],
  ])('is understood: %s', async (_name, body) => {
    const asked: ClientCall[] = [];
    const port = await open({}, (call) => {
      asked.push(call);
      return Promise.resolve(NOTHING);
    });

    const answer = await post(port, '/v1/kv/try-get', new Uint8Array(body));

    expect(answer.status).toBe(200);
    expect(asked).toMatchObject([{ operation: { type: 'Get', key: 'ä€' } }]);
  });

  it('is refused where half a character is missing', async () => {
    const port = await open({});

    const answer = await post(
      port,
      '/v1/kv/try-get',
      Buffer.from(`\uFEFF${text}`, 'utf16le').subarray(0, -1),
    );

    expect(answer.status).toBe(400);
    expect(await answer.text()).toContain('UTF-16LE');
  });
});

describe('the elements of a body', () => {
  const rows = (count: number): string => JSON.stringify({ items: Array(count).fill({ key: 'k' }) });

  it('are counted before it is parsed, also in a property that nobody reads', async () => {
    const port = await open({ maxParsedBytes: 1 << 20 });
    const unread = JSON.stringify({ key: 'k', other: Array(20_000).fill(0) });

    const answers = [
      await post(port, '/v1/kv/try-get-many', rows(1_000)),
      await post(port, '/v1/kv/try-get', unread),
      await post(port, '/v1/kv/try-get-many', rows(900)),
    ];

    expect(answers.map(({ status }) => status)).toEqual([413, 413, 200]);
    expect(await answers[0]?.text()).toContain('maxParsedBytes');
  });

  it('reserve memory until the answer, also of a client that has gone', async () => {
    const { promise: asked, resolve: onAsked } = withResolvers();
    const { promise: allowed, resolve: allow } = withResolvers();
    const port = await open({ maxParsedBytes: 3 << 20 }, () => (onAsked(), allowed.then(() => NOTHING)));
    const body = rows(2_000);
    const first = talk(port);
    first.socket.write(head('/v1/kv/try-get-many', `content-length: ${body.length}`) + body);
    await asked;

    const refused = await post(port, '/v1/kv/try-get-many', body);
    first.socket.destroy();
    allow();
    const metrics = async () => (await fetch(`http://${HOST}:${port}/metrics`)).text();
    while (!(await metrics()).includes('\nwavetank_client_parsed_bytes 0\n')) await delay(5);

    expect(refused.status).toBe(503);
    expect((await post(port, '/v1/kv/try-get-many', body)).status).toBe(200);
  });
});

function withResolvers(): { promise: Promise<void>; resolve: () => void } {
  let resolve = (): void => undefined;
  const promise = new Promise<void>((done) => (resolve = done));
  return { promise, resolve };
}
