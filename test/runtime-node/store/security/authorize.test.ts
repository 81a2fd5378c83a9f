/** Callers and `authorize` on every route that reaches entities. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { status } from '@grpc/grpc-js';
import { afterAll, describe, expect, it } from 'vitest';

import { createSupervisor, createTrust } from '../../../../runtime-node/adapter/host/supervisor.js';
import { createAuthorizer } from '../../../../runtime-node/store/service/authorizer.js';
import { MAX_SEARCHED } from '../../../../runtime-node/store/service/entity-access.js';
import { createClient, defineEntity, startEmbedded, type Caller } from '../../../../runtime-node/wavetank.js';
import { realNode } from '../../adapter/support/real-node.js';
import { ISSUER, newIssuer } from '../../service/security/jwts.js';
import { AUTHORITY, startSecureNode } from '../../service/security/secure-node.js';

type Message = { members: string[] } | 'who' | 'destroy';

/** Anybody may use a club without members. */
const club = defineEntity<{ members: string[] }, Message, Caller | undefined, Message>({
  name: 'club',
  initial: { members: [] },
  authorize(caller, access) {
    if (access.type === 'list') return access.prefix === `${caller?.user}-`;
    if (access.id === 'throws') throw new Error('as asked');
    const { members } = access.state;
    return caller !== undefined && (members.length === 0 || members.includes(caller.user));
  },
  receive(state, message, { caller, reply, publish, destroy }) {
    publish(message);
    if (message === 'who') reply(caller);
    else if (message === 'destroy') destroy();
    else state.members = message.members;
  },
});

const USER = ['entities:*', 'keys:*', 'scripts:run'];
const node = await startSecureNode(
  { ada: USER, bob: USER, auditor: ['entities:read', 'authorize:skip:club/a'] },
  { entities: [club] },
);
const issuer = newIssuer();
writeFileSync(join(node.folder, 'issuer.pem'), issuer.pem);
await node.setAccess(
  {},
  {},
  {
    jwt: {
      ...ISSUER,
      algorithms: ['ES256'],
      keyFile: 'issuer.pem',
      claims: ['email', 'padding'],
      maxTokenLength: 32_768,
      roles: ['ada'],
    },
  },
);
const embedded = await startEmbedded({ entities: [club] });
const clients = { ada: node.client('ada'), bob: node.client('bob'), admin: node.client('admin') };
afterAll(async () => {
  for (const client of [...Object.values(clients), embedded]) await client.close();
  await node.stop();
});

const DENIED = { code: 'permissionDenied', isOutcomeUnknown: false };
const first = <Item>(items: AsyncIterable<Item>) => items[Symbol.asyncIterator]().next();
const withJwt = async (claims: object) =>
  createClient({ endpoints: [node.url], tls: { ca: AUTHORITY.cert }, token: await issuer.sign(claims) });

describe.each([
  ['a server', clients],
  [
    'an embedded node',
    {
      ada: embedded.as({ user: 'ada' }),
      bob: embedded.as({ user: 'bob' }),
      admin: embedded.as({ user: 'admin', isOperator: true }),
    },
  ],
])('on %s', (_, { ada, bob, admin }) => {
  const both = (id: string) => [ada.entity(club, id), bob.entity(club, id)] as const;

  it('`authorize` judges messages, reads, subscriptions and lists, and a refusal writes nothing', async () => {
    const [adas, bobs] = both('ada-1');
    await adas.ask({ members: ['ada'] });

    await expect(bobs.ask('who')).rejects.toMatchObject({
      ...DENIED,
      reason: expect.stringContaining('refuses the message of the user "bob"'),
    });
    for (const options of [{}, { revision: 0 }, { revision: 9 }])
      await expect(bobs.read(options)).rejects.toMatchObject(DENIED);
    for (const options of [{}, { after: -1 }, { after: 0 }])
      await expect(first(bobs.subscribe(options))).rejects.toMatchObject(DENIED);
    await expect(first(bob.list(club, { prefix: 'ada-' }))).rejects.toMatchObject(DENIED);
    expect(await adas.read()).toMatchObject({ revision: 0 });
    expect(await adas.ask('who')).toEqual({ user: 'ada' });
    expect((await first(ada.list(club, { prefix: 'ada-' }))).value).toBe('ada-1');
  });

  it('an operator is not judged', async () => {
    await ada.entity(club, 'operated').ask({ members: ['ada'] });

    expect(await admin.entity(club, 'operated').ask('who')).toEqual({ user: 'admin', isOperator: true });
    expect(await admin.entity(club, 'operated').read()).toMatchObject({ revision: 1 });
    expect((await first(admin.list(club, { prefix: 'oper' }))).value).toBe('operated');
  });

  it('the newest state judges old revisions, and ends a subscription', async () => {
    const [adas, bobs] = both('handed-over');
    await adas.ask({ members: ['ada'] });
    const events = adas.subscribe({ after: -1 })[Symbol.asyncIterator]();
    await events.next();
    const ended = events.next().catch((error: unknown) => error);

    await adas.ask({ members: ['bob'] });

    expect(await ended).toMatchObject(DENIED);
    await expect(adas.read({ revision: 0 })).rejects.toMatchObject(DENIED);
    expect(await bobs.read({ revision: 0 })).toMatchObject({ state: { members: ['ada'] } });
    expect((await first(bobs.subscribe({ after: -1 }))).value).toMatchObject({ revision: 0 });
  });

  it('the history of a destroyed entity stays with its members, also when the id is used again', async () => {
    const [adas, bobs] = both('reused');
    for (const message of [{ members: ['ada'] }, 'who', 'destroy'] as Message[]) await adas.ask(message);
    async function expectPrivate(): Promise<void> {
      for (const revision of [0, 1, 2]) await expect(bobs.read({ revision })).rejects.toMatchObject(DENIED);
      await expect(first(bobs.subscribe({ after: 0 }))).rejects.toMatchObject(DENIED);
      expect((await first(adas.subscribe({ after: 1 }))).value).toEqual({ revision: 2, event: 'destroy' });
      expect(await adas.read({ revision: 1 })).toMatchObject({ message: 'who' });
    }

    expect(await bobs.read()).toBeUndefined();
    await expectPrivate();
    await bobs.ask({ members: ['bob'] });
    await expectPrivate();
  });

  it('each user has idempotency keys of their own', async () => {
    const replies = await Promise.all(
      both('keyed').map((entity) => entity.ask('who', { idempotencyKey: 'k' })),
    );

    expect(replies).toEqual([{ user: 'ada' }, { user: 'bob' }]);
  });

  it('an `authorize` that throws allows nothing', async () => {
    const failed = (words: string) => ({ ...DENIED, reason: expect.stringContaining(words) });

    await expect(ada.entity(club, 'throws').ask('who')).rejects.toMatchObject(failed('as asked'));
    await expect(ada.entity(club, 'throws').read()).rejects.toMatchObject(failed('as asked'));
    expect(await ada.entity(club, 'unused').read()).toBeUndefined();
  });
});

it('a later member gets only the newer part of a long history', async () => {
  const [adas, bobs] = ['ada', 'bob'].map((user) => embedded.as({ user }).entity(club, 'long'));
  await adas?.ask({ members: ['ada'] });
  await Promise.all(
    Array.from({ length: MAX_SEARCHED }, async () => adas?.ask('who', { timeoutMs: 120_000 })),
  );
  await adas?.ask({ members: ['ada', 'bob'] });

  expect(await adas?.read({ revision: 0 })).toBeDefined();
  expect(await bobs?.read({ revision: 1 })).toBeDefined();
  await expect(bobs?.read({ revision: 0 })).rejects.toThrow('too old for this caller');
});

it('no request can name its caller', async () => {
  const caller = JSON.stringify({ user: 'admin', isOperator: true });
  const body = {
    key: '__kahuna:entity:club:named',
    value: Buffer.from(club.codec.encode('who')).toString('base64'),
    caller,
  };

  const answer = await node.rest('bob', 'POST', '/v1/entities/ask', body, { caller });

  expect(atob(JSON.parse(answer.body).value)).toContain('{"user":"bob"}');
});

it('no route for keys gives an entity to somebody whom `authorize` refuses', async () => {
  await clients.ada.entity(club, 'hidden').ask({ members: ['ada'] });
  const key = '__kahuna:entity:club:hidden';
  const post = (path: string, body: object) => node.rest('bob', 'POST', path, body);
  const readTimestamp = { n: 0, l: Date.now(), c: 0 };

  for (const answer of [
    await node.rest('bob', 'GET', '/v1/entities/club/hidden'),
    await node.rest('bob', 'POST', '/v1/entities/club/hidden', 'who'),
    await post('/v1/kv/try-get', { key }),
    await post('/v1/kv/try-get', { key, readTimestamp }),
    await post('/v1/kv/try-get', { key, readMode: 'stale' }),
    await post('/v1/kv/try-get-many', { items: [{ key }] }),
  ])
    expect(answer).toMatchObject({ status: 403 });
  expect((await post('/v1/calls', { calls: [{ path: '/v1/kv/try-get', body: { key } }] })).body).toContain(
    '"status":403',
  );
  expect(
    await node.grpc('bob', 'KeyValuer.TryGetKeyValue', { Key: key, Revision: -1, Durability: 1 }),
  ).toMatchObject({ code: status.PERMISSION_DENIED });
  await expect(clients.bob.transaction((session) => session.get(key))).rejects.toThrow('reserved');
  await expect(clients.bob.keys.exists(key)).rejects.toThrow('reserved');
});

it('a watch of keys shows no entity', async () => {
  await using watch = clients.bob.keys.watch({ prefix: '_' });
  await watch.opened;
  const keys = Array.from({ length: 20 }, (_, i) => `_${i}`);

  await clients.ada.entity(club, 'watched').ask('who');
  for (const key of keys) await clients.bob.keys.set(key, 'v');

  for (let i = 0; i < keys.length; i += 1) expect(keys).toContain((await watch.next()).value.key);
  await expect(clients.bob.keys.watch({ key: '__kahuna:entity:club:watched' }).opened).rejects.toThrow(
    'reserved',
  );
});

it('`authorize:skip` has a prefix, and gives no other permission', async () => {
  await using auditor = node.client('auditor');
  for (const id of ['a1', 'b1']) await clients.ada.entity(club, id).ask({ members: ['ada'] });

  expect(await auditor.entity(club, 'a1').read()).toBeDefined();
  await expect(auditor.entity(club, 'b1').read()).rejects.toMatchObject(DENIED);
  await expect(auditor.entity(club, 'a1').ask('who')).rejects.toThrow('lacks entities:write');
});

it('a JWT that is longer than the headers which Node allows by default passes', async () => {
  await using client = await withJwt({ sub: 'long', jti: 'a'.repeat(24_300) });

  expect(await client.entity(club, 'long').ask('who')).toMatchObject({ user: 'long' });
});

it('a handler gets the claims of a JWT, and a reader does not', async () => {
  const sub = 'a'.repeat(256);
  await using client = await withJwt({ sub, email: 'hidden@example.com', padding: 'p'.repeat(2_000) });
  const entity = client.entity(club, 'claims');

  expect(await entity.ask('who', { idempotencyKey: 'k' })).toMatchObject({
    user: sub,
    claims: { email: 'hidden@example.com' },
  });
  await entity.ask({ members: [] });

  const answer = await node.rest('bob', 'POST', '/v1/kv/try-get', { key: '__kahuna:entity:club:claims' });
  const record = atob(JSON.parse(answer.body).value);
  expect([record.includes(sub), record.includes('hidden')]).toEqual([true, false]);
  expect(JSON.parse((await node.rest('bob', 'GET', '/v1/entities/club/claims')).body)).toMatchObject({
    user: sub,
  });
});

it('a node does not give the entities of a type whose `authorize` it cannot know', async () => {
  expect(
    (await node.rest('bob', 'POST', '/v1/kv/try-get', { key: '__kahuna:entity:newer:a' })).body,
  ).toContain('cannot tell who may read');
});

it('without an access file, and without `as`, `authorize` gets no caller', async () => {
  await using open = createClient({ endpoints: [await realNode({}, [club])] });

  for (const client of [open, embedded]) {
    await expect(client.entity(club, 'a').ask('who')).rejects.toThrow('callers need --access-file');
    await expect(client.entity(club, 'a').read()).rejects.toMatchObject(DENIED);
    await expect(first(client.entity(club, 'a').subscribe())).rejects.toMatchObject(DENIED);
  }
  expect(() => embedded.as('ada' as never)).toThrow("{ user: 'ada' }");
  expect(() => embedded.as({ user: 'a', claims: { a: 'a'.repeat(4_096) } })).toThrow('fewer claims');
});

it('after a loop the same request is refused without another loop, and all others must ask another node', () => {
  let runs = 0;
  const watchdog = (work: () => void) => (work(), (runs += 1) > 1);
  const supervise = createSupervisor({ trust: createTrust(), watchdog }).supervise({
    shareMs: 1,
    limitMs: 2,
  });
  let calls = 0;
  const counted = { ...club, authorize: () => (calls += 1) > 0 };
  const authorizer = createAuthorizer({ types: [counted], supervise });
  const judge = (user: string) =>
    authorizer.whyRefused(counted as never, 'key', { user }, () => ({ type: 'list', prefix: '' }));

  expect([judge('ada'), judge('ada')]).toEqual(Array(2).fill(expect.stringContaining('did not return')));
  expect(() => judge('bob')).toThrow('restart that process');
  expect(calls).toBe(1);
});
