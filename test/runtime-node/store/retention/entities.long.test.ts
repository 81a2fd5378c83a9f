/** `wavetank entity erase` and the retention of a type on real nodes, and the contents of their folders afterwards. */

import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';

import { createClient, defineEntity, defineWorkflow } from '../../../../runtime-node/wavetank.js';
import { createRealCluster, MAIN } from '../../../integration/real-cluster.js';
import { run } from '../../../upgrades/program.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { holds } from './folders.js';

const LONG_TIMEOUT = { timeout: 120_000 };
const SOURCE = `
import { defineEffect, defineEntity, defineWorkflow } from '${new URL('../wavetank.js', pathToFileURL(MAIN)).href}';
const fake = { initial: {}, receive: () => '' };
export const echo = defineEffect({ name: 'echo', timeoutMs: 60000, idempotencyKey: 'perCall', run: async (text) => text.toUpperCase(), fake });
export const down = defineEffect({ name: 'down', timeoutMs: 3600000, idempotencyKey: 'perCall', run: () => new Promise(() => {}), fake });
export const user = defineEntity({ name: 'user', initial: { notes: [] },
  receive(state, note, { reply, after, destroy }) {
    if (note === 'forget') return destroy();
    state.notes = [note];
    after(3600000, note, 'later');
    reply(note);
  } });
export const shop = defineEntity({ name: 'shop', initial: {}, receive(state, id, { send }) { send(user.of(id), 'welcome'); } });
export const job = defineWorkflow({ name: 'job', *run(flow, text) {
  for (let i = 0; i < 100; i += 1) yield* flow.call(echo, text);
  yield* flow.all(Array.from({ length: 300 }, () => flow.call(down, text)));
} });`;

const [user, shop] = ['user', 'shop'].map((name) =>
  defineEntity<{ notes: string[] }, string, string>({ name, initial: { notes: [] }, receive() {} }),
) as [User, User];
type User = ReturnType<typeof defineEntity<{ notes: string[] }, string, string>>;
const job = defineWorkflow({ name: 'job', run: (flow, _: string) => flow.sleep(0) });

async function started(size: number) {
  const file = join(await temporaryFolder(), 'users.mjs');
  writeFileSync(file, SOURCE);
  const cluster = await createRealCluster(size, size, [
    '--partitions',
    '2',
    '--system',
    file,
    '--set',
    'entityTimeLimitMs=5000',
  ]);
  onTestFinished(() => cluster.destroy());
  const nodes = Array.from({ length: size }, (_, i) => i + 1);
  for (const node of nodes) cluster.start(node);
  const client = createClient({ endpoints: cluster.endpoints, timeoutMs: LONG_TIMEOUT.timeout });
  onTestFinished(() => client.close());
  return {
    cluster,
    client,
    file,
    wavetank: (...args: string[]) =>
      run([...args, '--endpoints', cluster.endpoints.join(','), '--timeout', `${LONG_TIMEOUT.timeout}`]),
    foldersWith: (text: string): number =>
      nodes.filter((node) => holds(cluster.folderOf(node), Buffer.from(text))).length,
  };
}

const secret = (): string => randomBytes(48).toString('base64url');
const ended = (code: number, text: string) => ({ code, text: expect.stringContaining(text) });

it('an entity is erased with its history, timers, kept replies, steps and outbox', async () => {
  const { cluster, client, wavetank, foldersWith } = await started(3);
  const [old, newest, destroyed, input, other] = [secret(), secret(), secret(), secret(), secret()];
  const secrets = [old, newest, destroyed, input, input.toUpperCase()];
  await client.entity(user, 'ada').ask(old, { idempotencyKey: 'first' });
  await client.entity(user, 'ada').ask(newest);
  await client.entity(user, 'ada:2').ask(other, { idempotencyKey: 'first' });
  await client.entity(user, 'bob').ask(destroyed);
  await client.entity(shop, '1').ask('bob');
  await expect.poll(async () => (await client.entity(user, 'bob').read())?.revision, LONG_TIMEOUT).toBe(1);
  await client.entity(user, 'bob').ask('forget');
  await client.workflow(job, 'a').start(input);
  await expect
    .poll(async () => (await client.workflow(job, 'a').describe())?.openSteps, LONG_TIMEOUT)
    .toBe(300);
  expect(await wavetank('erase', 'user/ada')).toEqual(ended(0, 'run `wavetank entity erase`'));
  expect(secrets.map(foldersWith)).toEqual(secrets.map(() => 3));

  expect(await wavetank('entity', 'erase', 'user/ada', '--no-compact')).toEqual(
    ended(0, 'run `wavetank compact`'),
  );
  expect(await wavetank('erase', '__kahuna:entity:user:bob', '--no-compact')).toMatchObject({ code: 0 });
  expect(await wavetank('entity', 'erase', 'job/a')).toEqual(
    ended(0, 'done: the entity "job/a" and its history are erased'),
  );

  expect([...secrets, other].map(foldersWith)).toEqual([...secrets.map(() => 0), 3]);
  expect((await wavetank('erase', 'user/ada', '--no-compact')).text).not.toContain('entity erase');
  for (const node of [1, 2, 3]) await cluster.kill(node);
  for (const node of [1, 2, 3]) cluster.start(node);
  expect(await client.entity(user, 'ada').read()).toBeUndefined();
  expect(await client.workflow(job, 'a').describe()).toBeUndefined();
  await expect(client.entity(user, 'ada').read({ revision: 0 })).rejects.toThrow('is not known');
  expect(await client.entity(user, 'ada').ask('again')).toBe('again');
  expect((await client.entity(user, 'ada:2').read())?.state.notes).toEqual([other]);
});

it('the route takes an entity by its name, leaves one alone that a hold protects, and writes nothing for one that does not exist', async () => {
  const { cluster, client, wavetank } = await started(1);
  await client.entity(user, 'a/b').ask('note');
  const erase = async (body: object): Promise<unknown> => {
    const request = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    };
    return (await fetch(`${cluster.endpoints[0]}/v1/retention/erase`, request)).json();
  };

  const hold = await client.holds.acquire('report', new Date(), { leaseMs: 3_600_000 });
  expect(await erase({ entity: 'user/a/b' })).toMatchObject({ refusal: 'Held' });
  expect((await client.entity(user, 'a/b').read())?.state.notes).toEqual(['note']);
  await client.holds.release(hold.id);
  await expect.poll(() => erase({ entity: 'user/a/b' }), LONG_TIMEOUT).toMatchObject({ outcome: 'Done' });
  expect(await wavetank('entity', 'erase', 'user/typo', '--no-compact')).toEqual(
    ended(0, 'unchanged: there is no such entity'),
  );
  for (const body of [{ entity: 'user' }, { entity: 'user/a', key: 'a' }, { key: '__kahuna:other' }])
    expect(await erase(body)).toMatchObject({ error: 'BadRequest' });

  expect(await client.entity(user, 'a/b').read()).toBeUndefined();
  await client.entity(user, 'typo').ask('first');
  expect((await client.entity(user, 'typo').read())?.revision).toBe(0);
});

it('`status` names a stored type whose code is gone, until its entities are erased', async () => {
  const { cluster, client, file, wavetank } = await started(1);
  await client.entity(shop, '1').ask('ada');
  const stored = async () => (await fetch(`${cluster.endpoints[0]}/v1/entities/shop/1`)).text();
  // Then the shop is idle, so no leader loads it.
  await expect.poll(stored, LONG_TIMEOUT).toMatch(/^\{"revision"(?!.*"outbox")/);
  await cluster.kill(1);
  writeFileSync(file, SOURCE.replace('export const shop', 'const shop'));
  cluster.start(1);
  const status = async () => (await wavetank('status')).text;
  await expect.poll(status, LONG_TIMEOUT).toContain('entities of the type "shop" are stored');

  await expect
    .poll(() => wavetank('entity', 'erase', 'shop/1', '--no-compact'), LONG_TIMEOUT)
    .toMatchObject({ code: 0 });

  expect(await status()).not.toContain('"shop"');
});

it('a policy with --entity limits the history of a type, and one without it gets a hint', async () => {
  const { client, wavetank } = await started(1);
  const set = (...args: string[]) => wavetank('retention', 'set', ...args, '--keep-revisions', '1');
  const first = (id: string): Promise<unknown> =>
    client
      .entity(user, id)
      .read({ revision: 0 })
      .then((found) => found?.message, String);
  for (const id of ['ada', 'vip-1'])
    for (let i = 0; i < 80; i += 1) await client.entity(user, id).ask(`note ${i}`);

  expect(await set('user/')).toEqual(ended(0, 'use `wavetank retention set --entity user`'));
  expect(await set('--entity', 'usre')).toEqual(ended(0, 'hosts no entity "usre"'));
  expect(await set('--entity', 'a b')).toEqual(ended(2, 'the name of a type'));
  await wavetank('compact');
  expect(await first('ada')).toBe('note 0');
  await wavetank('retention', 'set', '--entity', 'user/vip-', '--keep-revisions', '0');
  expect(await set('--entity', 'user')).toEqual({
    code: 0,
    text: 'done: the policy of the prefix "user/" of entities is set\n',
  });
  await wavetank('compact');

  expect(await Promise.all(['ada', 'vip-1'].map(first))).toEqual([
    expect.stringContaining('is not known'),
    'note 0',
  ]);
  expect((await client.entity(user, 'ada').read())?.state.notes).toEqual(['note 79']);
  expect((await wavetank('retention')).text).toMatch(/"user\/" of entities +1 /);
  expect(await wavetank('retention', 'remove', '--entity', 'user')).toEqual(ended(0, 'is removed'));
});
