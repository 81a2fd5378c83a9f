/**
 * The cases that a check of single keys would miss: batches, buckets, sessions, scripts, request ids, and streams that are open
 * when access ends.
 */

import { readFileSync } from 'node:fs';

import { status } from '@grpc/grpc-js';
import { afterAll, describe, expect, it } from 'vitest';

import { until } from '../../adapter/support/lone-server.js';
import { counter, startSecureNode } from '../../service/security/secure-node.js';

const APP = ['keys:*:app/', 'scripts:run'];
const node = await startSecureNode({
  alice: APP,
  bob: APP,
  reader: ['keys:read:app/', 'scripts:run'],
  writer: ['keys:write:app/', 'scripts:run'],
  keys: ['keys:*', 'scripts:run'],
  entities: ['entities:*:counter/a'],
  streamer: APP,
});
const [admin, alice, reader, writer] = [
  node.client('admin'),
  node.client('alice'),
  node.client('reader'),
  node.client('writer'),
];
afterAll(async () => {
  for (const client of [admin, alice, reader, writer]) await client.close();
  await node.stop();
});
await admin.keys.set('secret', 'hidden');

const DENIED = { code: 'permissionDenied', isOutcomeUnknown: false };
const post = async (user: string, path: string, body: object) => {
  const { status, body: text } = await node.rest(user, 'POST', `/v1/kv/${path}`, body);
  return { status, ...JSON.parse(text) };
};

it('gives no value with a lock to a user who may only write', async () => {
  await admin.keys.set('app/locked', 'hidden');
  await using session = await writer.begin();

  await expect(session.get('app/locked')).rejects.toMatchObject(DENIED);
});

it('names the user, the permission and the key in a refusal', async () => {
  await expect(alice.keys.get('secret')).rejects.toMatchObject({
    ...DENIED,
    reason: expect.stringContaining('the user alice lacks keys:read for "secret"'),
  });
});

it('refuses only the forbidden one of joined calls, and audits it under its own route', async () => {
  const keys = ['app/j1', 'app/j2', 'joined secret', 'app/j3'];
  const entry = () => readFileSync(node.files.auditLog, 'utf8').match(/.*joined secret.*/)?.[0];

  const results = await Promise.all(
    keys.map((key) => alice.keys.set(key, 'v').catch((error: unknown) => error)),
  );
  await until(() => entry() !== undefined);

  expect(results).toMatchObject([{ written: true }, { written: true }, DENIED, { written: true }]);
  expect(entry()).toContain('POST /v1/kv/try-set');
});

it('runs no row of a batch that has a forbidden one', async () => {
  const items = ['app/row', 'row'].map((key) => ({ key, value: btoa('v') }));

  expect(await post('alice', 'try-set-many', { items })).toMatchObject({ status: 403 });
  expect(await admin.keys.getText('app/row')).toBeUndefined();
});

it('needs keys:read to compare a value', async () => {
  const guess = { key: 'app/guess', value: btoa('v'), flags: 16, compareValue: btoa('x') };

  expect(await post('writer', 'try-set', guess)).toMatchObject({ status: 403 });
  expect(await post('alice', 'try-set', guess)).toMatchObject({ status: 200 });
});

it('gives of the bucket `app` only the keys below `app/`', async () => {
  // `app` and `app|x/…` are in the partition of that bucket, and begin with its name.
  for (const key of ['app', 'app|x/1', 'app/bucket']) await admin.keys.set(key, 'v');
  const keysOf = async (user: string, path: string, body: object) =>
    (await post(user, path, body)).items.map(({ key }: { key: string }) => key);

  for (const keys of [
    await keysOf('admin', 'get-by-bucket', { prefixKey: 'app' }),
    await keysOf('reader', 'get-by-bucket', { prefixKey: 'app' }),
    await keysOf('reader', 'get-by-range', { prefix: 'app', startKey: 'a', endKey: 'z' }),
  ]) {
    expect(keys).toContain('app/bucket');
    expect(keys.filter((key: string) => !key.startsWith('app/'))).toEqual([]);
  }
  expect(await post('reader', 'scan-all-by-prefix', { prefixKey: 'app' })).toMatchObject({ status: 403 });
  expect(await post('reader', 'get-by-range', { prefix: 'ap', startKey: 'app/' })).toMatchObject({
    status: 403,
  });
});

it('keeps entities from those who may use all keys', async () => {
  await using keys = node.client('keys');
  await using entities = node.client('entities');

  expect(await entities.entity(counter, 'a').ask(1)).toBe(1);
  expect(await entities.entity(counter, 'a').read()).toMatchObject({ state: { count: 1 } });
  await expect(entities.entity(counter, 'b').ask(1)).rejects.toMatchObject(DENIED);
  await expect(keys.entity(counter, 'a').read()).rejects.toMatchObject(DENIED);
  await expect(keys.script('get @k').run({ k: '__kahuna:entity:counter:a' })).rejects.toThrow('reserved');
  await expect(keys.keys.get('__kahuna:roster')).rejects.toThrow('reserved');
  expect(await post('keys', 'scan-all-by-prefix', { prefixKey: '_' })).toMatchObject({ items: [] });
});

it('gives nobody the stored answer to the request id of somebody else', async () => {
  const set = (user: string) =>
    post(user, 'try-set', { key: 'app/once', value: btoa(user), operationIdLow: 7 });

  expect([await set('alice'), await set('alice'), await set('bob')].map(({ revision }) => revision)).toEqual([
    0, 0, 1,
  ]);
});

describe('a transaction', () => {
  it('reads and writes what its user may, and goes on after a refusal', async () => {
    await alice.transaction(async (session) => {
      await session.set('app/t', 'new');
      await expect(session.set('secret', 'mine')).rejects.toMatchObject(DENIED);
      await expect(session.get('secret')).rejects.toMatchObject(DENIED);
      expect((await session.getByBucket('app')).map(({ key }) => key)).toContain('app/t');
    });

    expect(await reader.transaction((session) => session.getText('app/t'))).toBe('new');
    expect(await admin.keys.getText('secret')).toBe('hidden');
  });

  it('cannot be used, ended or asked about by another user who knows its id and coordinator key', async () => {
    const coordinatorKey = '__kahuna:user:alice';
    const { transactionId } = await post('alice', 'start-tx-session', { coordinatorKey, timeout: 300_000 });
    const session = { transactionId, coordinatorKey };
    await post('alice', 'try-set', { ...session, key: 'app/own', value: btoa('v'), operationIdLow: 1 });
    const foreign = { status: 403, message: expect.stringContaining('not started by this user') };

    expect(await post('bob', 'try-get', { ...session, key: 'app/own', operationIdLow: 2 })).toMatchObject(
      foreign,
    );
    expect(await post('bob', 'try-release-prefix-lock', { transactionId, key: 'app/' })).toMatchObject(
      foreign,
    );
    expect(await post('admin', 'rollback-tx-session', session)).toMatchObject(foreign);
    expect(await post('alice', 'commit-tx-session', session)).toMatchObject({ type: 8 });
    expect(await post('bob', 'commit-tx-session', session)).toMatchObject(foreign);
  });
});

describe('a script', () => {
  it.each([
    ['a literal key', 'get secret', {}],
    ['a parameter', 'get @k', { k: 'secret' }],
    ['a branch that does not run', 'if false then delete secret end', {}],
    ['a loop', 'for i in 1..2 do extend @k 5 end', { k: 'secret' }],
    ['an ephemeral key', 'eset secret 1', {}],
    ['a bucket', 'get by bucket other', {}],
    ['a scan that is wider than the prefix', 'scan by prefix app', {}],
    ['a second statement', "set `app/first` 'x'\nexists secret", {}],
  ])('is refused before it runs for %s', async (_name, source, parameters) => {
    await expect(alice.script(source).run(parameters)).rejects.toMatchObject(DENIED);
    expect(await admin.keys.getText('app/first')).toBeUndefined();
  });

  it('runs with the permissions of each of its statements', async () => {
    const k = { k: 'app/s' };

    expect(await writer.script("set @k 'v'").run(k)).toMatchObject({ outcome: 'set' });
    expect((await reader.script('get @k').run(k)).text()).toBe('v');
    expect((await reader.script('get by bucket app').run()).texts()).toContain('v');
    await expect(reader.script("set @k 'w'").run(k)).rejects.toMatchObject(DENIED);
    await expect(writer.script('get @k').run(k)).rejects.toMatchObject(DENIED);
    await expect(writer.script("set @k 'w' cmp 'v'").run(k)).rejects.toMatchObject(DENIED);
  });

  it('is checked with the value of a repeated parameter that it would use, whatever hash it claims', async () => {
    const run = (source: string, ...values: (string | null)[]) =>
      post('alice', 'try-execute-tx-script', {
        script: btoa(source),
        hash: 'same',
        parameters: values.map((value) => ({ key: '@k', value })),
      });

    expect(await run('get @k', null, 'secret', 'app/s')).toMatchObject({ status: 403 });
    expect(await run('get @k', 'app/none', 'secret')).toMatchObject({ status: 200, value: null });
    expect(await run('get secret', 'app/s')).toMatchObject({ status: 403 });
  });
});

describe('an open stream', () => {
  const REVOKED = { streamer: { revoked: '2026-01-01' } };

  it('shows of the key space `app` only the keys below `app/`', async () => {
    await using watch = alice.keys.watch({ keySpace: 'app' });
    await watch.opened;

    for (const key of ['app', 'app/watched']) await admin.keys.set(key, 'v');

    expect((await watch.next()).value).toMatchObject({ key: 'app/watched' });
    await expect(alice.keys.watch('').opened).rejects.toMatchObject(DENIED);
    await expect(alice.keys.watch({ key: 'secret' }).opened).rejects.toMatchObject(DENIED);
    await expect(alice.historyHolds.list()).rejects.toMatchObject(DENIED);
  });

  it.each([
    ['permissionDenied', { streamer: ['keys:read:app/'] }, {}],
    ['unauthenticated', {}, REVOKED],
  ])('of a watch over REST ends with %s', async (code, users, tokens) => {
    await node.setAccess({});
    await using client = node.client('streamer');
    const watch = client.keys.watch('app/');
    await watch.opened;

    await node.setAccess(users, tokens);
    await admin.keys.set('app/late', 'v');

    await expect(watch.next()).rejects.toMatchObject({ code });
  });

  it('of gRPC loses the watches that are no longer allowed, and ends when its token is revoked', async () => {
    await node.setAccess({});
    const { call, next, ended } = node.stream('streamer', 'KeyValuer.Watch');
    const frames: { WatchId: number; Type: number; Key: string }[] = [];
    const readUntil = async (isThere: (frame: (typeof frames)[number]) => boolean) => {
      while (!frames.some(isThere)) frames.push(...((await next())?.Frames as typeof frames));
    };
    for (const WatchId of [1, 2])
      call.write({ WatchId, ScopeKind: 1, ScopeValue: `app/${WatchId}`, Durability: 1 });
    await readUntil(({ WatchId }) => WatchId === 2);

    await node.setAccess({ streamer: ['keys:watch:app/2'] });
    for (const key of ['app/1', 'app/2']) await admin.keys.set(key, 'v');
    await readUntil(({ Key }) => Key === 'app/2');
    await node.setAccess({}, REVOKED);

    expect(frames.filter(({ WatchId }) => WatchId === 1).at(-1)).toMatchObject({ Type: 5 });
    expect(frames.map(({ Key }) => Key)).not.toContain('app/1');
    expect(await ended).toMatchObject({
      code: status.UNAUTHENTICATED,
      details: expect.stringContaining('was revoked'),
    });
  });

  it('of requests refuses single ones by the newest rules, and ends when its token is revoked', async () => {
    await node.setAccess({});
    const { call, next, ended } = node.stream('streamer', 'KeyValuer.BatchClientKeyValueRequests');
    const set = async (Key: string) => {
      call.write({ Type: 1, RequestId: 1, TrySetKeyValue: { Key, Durability: 1 } });
      return ((await next())?.TrySetKeyValue as { Type: number } | undefined)?.Type;
    };

    expect([await set('other/b'), await set('app/b')]).toEqual([100, 0]);
    await node.setAccess({ streamer: ['keys:write:other/'] });
    expect([await set('other/b'), await set('app/b')]).toEqual([0, 100]);
    await node.setAccess({}, REVOKED);
    expect(await ended).toMatchObject({ code: status.UNAUTHENTICATED });
  });
});
