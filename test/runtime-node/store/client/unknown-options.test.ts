/** No call of a client, and no function that starts a node, drops an option. */

import { afterAll, describe, expect, it } from 'vitest';

import { createBrowserClient } from '../../../../runtime-node/browser/index.js';
import {
  changeMembers,
  createClient,
  createReplicatedClient,
  defineEntity,
  defineWorkflow,
} from '../../../../runtime-node/client/index.js';
import { startServer } from '../../../../runtime-node/index.js';
import { startEmbedded } from '../../../../runtime-node/store/embedded/embedded.js';
import { loneOptions } from '../../adapter/support/lone-server.js';
import { startService } from '../api/services/start.js';

const counter = defineEntity({ name: 'counter', initial: {}, receive: () => undefined });
const order = defineWorkflow({
  name: 'order',
  *run(flow, input: number) {
    yield* flow.sleep(3_600_000);
    return input;
  },
});

const service = await startService({ entities: [order] });
const endpoints = [service.url];
const client = createClient({ endpoints, timeoutMs: 300_000 });
const browser = createBrowserClient({ endpoints, timeoutMs: 300_000 });
const { keys, locks, sequences } = client;
afterAll(async () => {
  await client.close();
  await service.stop();
});

/** What a program without a type check may pass. */
const untyped = (options: unknown): never => options as never;

describe('an unknown option', () => {
  it.each<[string, () => unknown]>([
    ['"ifNotExist". Did you mean "ifNotExists"?', () => keys.set('a/1', 'x', untyped({ ifNotExist: true }))],
    ['"expiresMs". Known are', () => keys.delete('a/1', untyped({ expiresMs: 1 }))],
    [
      '"expires". Did you mean "expiresMs"?',
      () => keys.setMany([untyped({ key: 'a/1', value: 'x', expires: 1 })]),
    ],
    ['"ephemeral"', () => keys.getMany(['a/1'], untyped({ ephemeral: true }))],
    ['must be an object, not a number', () => keys.set('a/1', 'x', untyped(60_000))],
    ['"toString"', () => keys.get('a/1', untyped({ toString: 1 }))],
    ['"limt". Did you mean "limit"?', () => keys.iterate('a', untyped({ limt: 1 }))],
    ['"start"', () => keys.watch(untyped({ prefix: 'a/', start: 'a/5' }))],
    ['"wait". Did you mean "waitMs"?', () => locks.acquire('a', untyped({ expiresMs: 1, wait: 1 }))],
    [
      '"owner"',
      async () => (await locks.acquire('b', { expiresMs: 60_000 })).release(untyped({ owner: 'ann' })),
    ],
    ['"idempotenceKey"', () => sequences.next('a', untyped({ idempotenceKey: 'k' }))],
    ['"attempts"', () => client.begin(untyped({ attempts: 1 }))],
    ['"ifRevison"', () => client.transaction((session) => session.delete('a/1', untyped({ ifRevison: 1 })))],
    ['"idempotencyKey"', () => client.script('return 1').run({}, untyped({ idempotencyKey: 'k' }))],
    ['"revison"', () => client.entity(counter, '1').read(untyped({ revison: 1 }))],
    ['"again"', () => client.workflow(order, '1').terminate('stop', untyped({ again: true }))],
    ['"dryRun"', () => client.mergeRanges(untyped({ dryRun: true }))],
    ['"revision"', () => browser.entity('counter', '1').read(untyped({ revision: 1 }))],
    ['"olderThan"', () => browser.runs('order', untyped({ olderThan: 1 }))],
    [
      '"stale"',
      () => createReplicatedClient({ endpoints, version: 1 }).read('a', 1, untyped({ stale: true })),
    ],
  ])('of a call is refused: %s', async (advice, call) => {
    await expect((async () => call())()).rejects.toMatchObject({
      code: 'invalidInput',
      isOutcomeUnknown: false,
      message: expect.stringContaining(advice),
    });
    expect(await keys.exists('a/1')).toBe(false);
  });

  it.each<[string, () => unknown]>([
    [
      'startEmbedded: there is no option "dataFolder". Did you mean "folder"?',
      () => startEmbedded(untyped({ dataFolder: 'data' })),
    ],
    [
      '"tuning.retryWindwo". Did you mean "retryWindow"?',
      () => startEmbedded(untyped({ tuning: { retryWindwo: 9 } })),
    ],
    [
      '"security.accesFile". Did you mean "accessFile"?',
      () => startServer({ ...loneOptions('unused'), security: untyped({ accesFile: 'a' }) }),
    ],
    ['no option "tls.token"', () => createClient({ endpoints, tls: untyped({ token: 'a' }) })],
    ['"tls.cA". Did you mean "ca"?', () => createClient({ endpoints, tls: untyped({ cA: 'a' }) })],
    ['"routed"', () => createReplicatedClient(untyped({ endpoints, version: 1, routed: true }))],
    ['"timeout". Did you mean "timeoutMs"?', () => createBrowserClient(untyped({ endpoints, timeout: 1 }))],
    [
      '"removes". Did you mean "remove"?',
      () => changeMembers({ endpoints, timeoutMs: 1 }, untyped({ removes: [2] })),
    ],
  ])('of a function that makes something is refused: %s', async (advice, make) => {
    await expect((async () => make())()).rejects.toThrow(advice);
  });

  it('passes if it is undefined', async () => {
    expect(await keys.get('a/1', untyped({ later: undefined }))).toBeUndefined();
  });

  it('rejects the promise of a call, and does not throw', async () => {
    const got = keys.get('a/1', untyped({ later: true }));

    await expect(got).rejects.toThrow('get: there is no option "later"');
  });
});

async function post(
  path: string,
  body: unknown,
): Promise<{ readonly status: number; readonly text: string }> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`${service.url}/v1/${path}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
  });
  return { status: response.status, text: await response.text() };
}

describe('an unknown field of a REST request', () => {
  const key = 'rest/1';

  it.each([
    ['kv/try-set', { key, expireMs: 5 }, 'Did you mean \\"expiresMs\\"?'],
    ['kv/try-set', { key, ifNotExists: true }, 'add 8 to flags'],
    ['kv/try-set-many', { items: [{ key, durabilty: 0 }] }, 'items[].durabilty'],
    ['kv/try-set-many', { items: [{ key }], durability: 0 }, 'no effect here'],
    ['kv/try-delete', { key, revision: 3 }, 'no effect here'],
    ['kv/try-delete', { key, value: 'YQ==' }, 'send compareValue'],
    ['kv/get-by-bucket', { prefixKey: 'rest', limit: 3 }, 'no effect here'],
    ['ranges/register', { keySpace: 'rest', dryRun: true }, 'no effect here'],
  ])('is refused by %s in %j', async (path, body, advice) => {
    expect(await post(path, body)).toEqual({ status: 400, text: expect.stringContaining(advice) });
    expect(await keys.exists(key)).toBe(false);
  });

  it('is refused in a joined call', async () => {
    const { text } = await post('calls', { calls: [{ path: '/v1/kv/try-set', body: { key, expireMs: 5 } }] });

    expect(JSON.parse(text)).toMatchObject({ status: 400 });
  });

  it('is ignored if it resembles no field, or asks for nothing', async () => {
    const neutral = { revision: -1, readTimestamp: { n: 0, l: 0, c: 0 }, cursor: null };

    expect(await post('kv/try-set', { Key: 'rest/2', routedGeneration: 7, ...neutral })).toMatchObject({
      status: 200,
    });
  });

  it('is refused beyond a number of names', async () => {
    const fields = Object.fromEntries(Array.from({ length: 65 }, (_, at) => [`x${at}`, 1]));

    expect((await post('kv/try-get', { key, ...fields })).text).toContain('more than 64 unknown fields');
  });
});

it('answers the start of a run that has another input with status 409', async () => {
  expect(await post('entities/order/7', { start: 1 })).toMatchObject({ status: 200 });
  expect(await post('entities/order/7', { start: 1 })).toMatchObject({ status: 200 });

  expect(await post('entities/order/7', { start: 2 })).toMatchObject({ status: 409 });
  await expect(browser.workflow(order, '7').start(2)).rejects.toMatchObject({
    code: 'alreadyExists',
    isOutcomeUnknown: false,
  });
});
