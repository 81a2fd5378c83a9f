/** All subscriptions of a client for browsers on one connection. */

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';

import { createBrowserClient, type BrowserClientOptions } from '../../../../runtime-node/browser/index.js';
import { MAX_UNREAD_LENGTH } from '../../../../runtime-node/store/browser/subscriptions.js';
import { MAX_SUBSCRIPTIONS } from '../../../../runtime-node/store/protocol/subscription-stream.js';
import { defineEntity } from '../../../../runtime-node/wavetank.js';
import { ISSUER, newIssuer } from '../../service/security/jwts.js';
import { loneOptions, loneServer, until } from '../../adapter/support/lone-server.js';
import { LONG_TIMEOUT_TUNING } from '../../adapter/support/real-node.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const ORIGIN = 'https://app.example';

const feed = defineEntity<object, string, undefined, string>({
  name: 'feed',
  initial: {},
  authorize: (_caller, access) => access.type !== 'subscribe' || access.id !== 'secret',
  receive: (_state, message, { publish, destroy }) => (message === 'destroy' ? destroy() : publish(message)),
});

async function start(security: object = {}, token?: BrowserClientOptions['token']) {
  const folder = await temporaryFolder();
  const tuning = { ...loneOptions(folder).tuning, ...LONG_TIMEOUT_TUNING };
  const server = await loneServer(folder, { entities: [feed], security, tuning, allowedOrigins: [ORIGIN] });
  const url = `http://127.0.0.1:${server.clientAddress.port}`;
  /** The ids of each stream that the client has not closed. */
  const streams = new Map<AbortController, string[]>();
  const realFetch = fetch;
  let mostStreams = 0;
  const spy = vi.spyOn(globalThis, 'fetch').mockImplementation((to, init) => {
    if (!(to as string).includes('entity-events') || init?.method !== 'POST') return realFetch(to, init);
    const cut = new AbortController();
    streams.set(
      cut,
      JSON.parse(init.body as string).subscriptions.map(({ id }: { id: string }) => id),
    );
    mostStreams = Math.max(mostStreams, streams.size);
    init.signal?.addEventListener('abort', () => (streams.delete(cut), cut.abort()));
    return realFetch(to, { ...init, signal: cut.signal });
  });
  const aborter = new AbortController();
  onTestFinished(() => (aborter.abort(), spy.mockRestore()));
  const client = createBrowserClient({ endpoints: [url], token, timeoutMs: 120_000 });
  return {
    url,
    client,
    spy,
    streams,
    mostStreams: () => mostStreams,
    streamed: () => [...streams.values()].flat().sort().join(),
    ask: (id: string, message: string) => client.entity(feed, id).ask(message),
    /** Returns the events, and last how the subscription has ended. */
    follow(id: string, { name = 'feed', after = -1, signal = aborter.signal } = {}): unknown[] {
      const seen: unknown[] = [];
      void (async () => {
        for await (const { event } of client.entity(name, id).subscribe({ after, signal })) seen.push(event);
        seen.push('ended');
      })().catch((error: { code: string }) => seen.push(error.code));
      return seen;
    },
  };
}

it('subscriptions come and go on one stream, and each gets its events once through lost connections', async () => {
  const { ask, follow, streams, streamed, mostStreams } = await start();
  const leaving = new AbortController();
  const left = follow('left', { signal: leaving.signal });
  const seen: unknown[][] = [];
  const events = ['a', 'b', 'c', 'd'];

  for (const event of events) {
    await Promise.all(['0', '1', '2', '3'].map((id) => ask(id, event)));
    seen.push(follow(`${seen.length}`));
    await until(() => seen[0]?.includes(event) === true);
    for (const cut of streams.keys()) cut.abort();
  }
  leaving.abort();
  await until(() => seen.every(({ length }) => length >= events.length) && streamed() === '0,1,2,3');

  expect(seen).toEqual(events.map(() => events));
  expect([left, mostStreams()]).toEqual([['cancelled'], 1]);
});

it('a refused, lost or ended subscription leaves the others, and the last one closes the stream', async () => {
  const { ask, follow, streams } = await start();
  await ask('gone', 'a');
  const [healthy, gone] = [follow('healthy'), follow('gone')];
  const failing = [
    follow('secret'),
    follow('a', { name: 'absent' }),
    follow('a', { after: 9 }),
    follow('a'.repeat(5_000)),
    follow('a', { after: -2 }),
  ];
  await until(() => [gone, ...failing].every(({ length }) => length > 0));

  await ask('gone', 'destroy');
  await until(() => gone.length === 2);
  await ask('healthy', 'a');
  await until(() => healthy.length === 1);
  await ask('healthy', 'destroy');

  await until(() => healthy.length === 2 && streams.size === 0);
  expect(failing.flat()).toEqual([
    'permissionDenied',
    'notFound',
    'historyUnavailable',
    'invalidInput',
    'invalidInput',
  ]);
  expect([...gone, ...healthy]).toEqual(['a', 'ended', 'a', 'ended']);
});

it('a subscription whose reader is behind leaves the stream, and later goes on where it was', async () => {
  const { client, ask, follow, streamed } = await start();
  const events = Array.from({ length: 12 }, (_, i) => `${i}`.padEnd(MAX_UNREAD_LENGTH / 8));
  const slow = client.entity(feed, 'slow').subscribe({ after: -1 })[Symbol.asyncIterator]();
  follow('quick');
  await Promise.all([slow.next(), ask('slow', 'first')]);

  for (const event of events) await ask('slow', event);
  await until(() => streamed() === 'quick');

  for (const event of events) expect((await slow.next()).value.event === event).toBe(true);
  await slow.return?.();
});

it('a subscription that nobody reads leaves the stream', async () => {
  const { client, ask, follow, streamed } = await start();
  follow('read');
  await Promise.all([
    client.entity(feed, 'left').subscribe({ after: -1 })[Symbol.asyncIterator]().next(),
    ask('left', 'a'),
  ]);
  const now = performance.now.bind(performance);
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + 11_000);
  onTestFinished(() => clock.mockRestore());

  await ask('read', 'a');

  await until(() => streamed() === 'read');
});

it('the page of an allowed origin may open the stream', async () => {
  const { follow, spy, url } = await start();
  follow('a');
  // The client of an earlier test may still ask its stopped node.
  const streams = () =>
    spy.mock.calls.map(([to]) => to as string).filter((to) => to.startsWith(`${url}/v1/entity-events`));
  await until(() => streams().length > 0);
  const [stream = ''] = streams();

  const preflight = await fetch(stream, { method: 'OPTIONS', headers: { origin: ORIGIN } });

  expect(preflight.headers.get('access-control-allow-origin')).toBe(ORIGIN);
});

it('a stream ends with its JWT, and goes on if the client has a new one', async () => {
  const [folder, issuer] = [await temporaryFolder(), newIssuer()];
  const jwt = { ...ISSUER, algorithms: ['ES256'], keyFile: 'key', roles: ['app'] };
  writeFileSync(join(folder, 'key'), issuer.pem);
  writeFileSync(join(folder, 'access'), JSON.stringify({ version: 1, roles: { app: ['entities:*'] }, jwt }));
  let token: string | undefined = await issuer.sign({ sub: 'ada' });
  const { ask, follow, streams } = await start(
    { accessFile: join(folder, 'access') },
    () => token ?? Promise.reject(new Error('logged out')),
  );
  const seen = follow('a');
  await ask('a', 'before');
  await until(() => seen.length === 1);
  const [expiring] = streams.keys();
  const now = Date.now.bind(Date);
  let hours = 0;
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + hours * 3_600_000);
  onTestFinished(() => clock.mockRestore());

  token = await issuer.sign({ sub: 'ada', exp: now() / 1_000 + 3 * 3_600 });
  hours = 2;
  await until(() => !streams.has(expiring as AbortController));
  await ask('a', 'after');
  await until(() => seen.length === 2);
  hours = 4;

  await until(() => seen.length === 3);
  expect(seen).toEqual(['before', 'after', 'unauthenticated']);
  token = undefined;
  await expect(ask('a', 'late')).rejects.toMatchObject({ code: 'unauthenticated', isOutcomeUnknown: false });
});

async function post(url: string, body: unknown): Promise<IncomingMessage> {
  const sent = request(`${url}/v1/entity-events`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
  });
  onTestFinished(() => void sent.destroy());
  const [response] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage];
  return response.on('error', () => undefined);
}

it('a node refuses a wrong request, and more subscriptions than its limit', async () => {
  const { url } = await start();
  const one = { name: 'feed', id: 'a' };
  const many = (length: number) => ({ subscriptions: Array.from({ length }, () => one) });
  for (const body of [
    null,
    many(0),
    many(MAX_SUBSCRIPTIONS + 1),
    ...[null, { ...one, id: [] }, { ...one, after: -2 }].map((wrong) => ({
      subscriptions: [wrong],
    })),
  ])
    expect((await post(url, body)).statusCode).toBe(400);

  const small = await post(url, many(1));
  expect((await post(url, many(MAX_SUBSCRIPTIONS))).statusCode).toBe(503);
  small.destroy();

  await expect
    .poll(async () => (await post(url, many(MAX_SUBSCRIPTIONS))).statusCode, { timeout: 60_000 })
    .toBe(200);
});

it('a node reads no further for a client that does not read', async () => {
  const { url, ask, follow } = await start();
  await ask('large', 'x'.repeat(200_000));
  const decode = vi.spyOn(feed.codec, 'decode');
  onTestFinished(() => decode.mockRestore());
  const pagesRead = () => decode.mock.calls.filter(([bytes]) => bytes.length > 100_000).length;

  await post(url, {
    subscriptions: Array.from({ length: 2_000 }, () => ({ name: 'feed', id: 'large', after: -1 })),
  });
  const seen = follow('other');
  await until(() => pagesRead() > 0);
  for (let before = -1; pagesRead() !== before;) {
    before = pagesRead();
    const count = seen.length;
    await ask('other', 'a');
    await until(() => seen.length > count);
  }

  // The system's socket buffers hold some megabytes.
  expect(pagesRead()).toBeLessThan(500);
});
