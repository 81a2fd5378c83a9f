import { once } from 'node:events';
import { request } from 'node:http';
import type { Socket } from 'node:net';
import { fastify } from 'fastify';
import { expect, it, onTestFinished, vi } from 'vitest';
import { acceptJsonBodies } from '../../../../runtime-node/service/http/body.js';
import { openLimits } from '../../../../runtime-node/service/http/client-port.js';
import { data } from '../../../../runtime-node/store/endpoints/endpoint.js';
import { collectAll } from '../../../../runtime-node/adapter/support/garbage-collection.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';

it('a small body waits for room, and is dropped if its client has gone by then', async () => {
  const limits = openLimits({ maxParsedBytes: 1 << 20 }, SILENT_LOG);
  const wait = vi.spyOn(limits.parsing, 'wait');
  const app = fastify({ forceCloseConnections: true });
  onTestFinished(() => app.close().then(() => limits.close()));
  const bodies = acceptJsonBodies(app, limits);
  const handled: unknown[] = [];
  app.post('/', ({ raw, body }) => {
    bodies.answered(raw);
    return handled.push(body);
  });
  const url = await app.listen({ host: '127.0.0.1', port: 0 });
  const post = { method: 'POST', headers: { 'content-type': 'application/json' } };
  const [gone, patient] = ['1'.padEnd(5_000), '2'.padEnd(5_000)];
  const others = limits.parsing.take(0, 1 << 20);

  const leaving = request(url, post)
    .on('error', () => undefined)
    .end(gone);
  const [socket] = (await once(app.server, 'connection')) as [Socket];
  const answer = fetch(url, { ...post, body: patient });
  await Promise.race([answer, vi.waitUntil(() => wait.mock.calls.length === 2, 60_000)]);
  leaving.destroy();
  await expect.poll(() => socket.destroyed).toBe(true);
  if (others.type === 'Reserved') others.release();

  expect((await answer).status).toBe(200);
  expect([handled, limits.parsing.held()]).toEqual([[patient], 0]);
});

it.each([
  [{}, 'less'],
  [{ maxParsedBytes: 32 << 20 }, 'all'],
])('in a full heap, requests with the limits %o get %s of their room', (asked, part) => {
  const limits = openLimits(asked, SILENT_LOG, undefined, () => 0);
  onTestFinished(() => limits.close());

  const quarters = [1, 2, 3].map(() => limits.parsing.take(0, limits.settings.maxParsedBytes / 4));

  expect(quarters.every(({ type }) => type === 'Reserved') ? 'all' : 'less').toBe(part);
});

it.each([{}, { prefer: 'wait=0' }])(
  'a batch that waits for its answer keeps neither its text nor its parsed JSON: %j',
  async (headers) => {
    let parsed: WeakRef<object> | undefined;
    let answer = (_json: string): void => undefined;
    const done = new Promise<string>((resolve) => (answer = resolve));
    const { rest } = data(
      (_backend, reader) => {
        parsed = new WeakRef(reader);
        return done.then((json) => ({ json }));
      },
      ({ json }) => json,
      () => ({}),
    );
    const send = vi.fn();
    const handle = rest(
      { backendOf: () => ({}), bodies: { largeStringsOf: () => new Map() }, send } as never,
      '',
    );
    const asked = { body: '{"items":[]}', headers };

    void handle.call({} as never, asked as never, {} as never);
    await new Promise((resolve) => setImmediate(resolve));
    collectAll();

    expect(parsed).toBeDefined();
    expect([asked.body, parsed?.deref()]).toEqual([undefined, undefined]);
    answer('{}');
    await expect.poll(() => send.mock.calls).toEqual([[{}, '{}']]);
  },
);
