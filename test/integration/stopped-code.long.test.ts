/** Slow and endless code of a user on real processes of `wavetank serve`. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { importFile } from '../../runtime-node/service/modules/load-module.js';
import { createClient, createReplicatedClient, type Entity } from '../../runtime-node/wavetank.js';
import { createRealCluster } from './real-cluster.js';
import { serviceFile } from './service-file.js';

const PATIENT = { timeout: 600_000, interval: 300 };
const CODE = `
import { defineEntity, defineReplicated } from 'wavetank';
let depth = 0;
function run({ loop, slowMs = 0, dies }) {
  depth += 1;
  try {
    while (loop !== undefined);
    for (const end = performance.now() + slowMs; performance.now() < end; );
    if (dies) process.kill(process.pid, 'SIGKILL');
    return depth;
  } finally {
    depth -= 1;
  }
}`;
const FORMS = {
  service: `export const system = defineReplicated({ name: 'nested', initial: {}, apply: (_, command) => run(command), reads: { run: (_, input) => run(input) } });`,
  entity: `export const nested = defineEntity({ name: 'nested', initial: {}, receive: (_, message, { reply }) => reply(run(message)) });`,
};

async function start(form: keyof typeof FORMS, size: number, hasTls = false) {
  const file = await serviceFile(`${CODE}\n${FORMS[form]}`);
  const secret = join(file, '../secret');
  writeFileSync(secret, 's'.repeat(40));
  const cluster = await createRealCluster(size, size, [
    '--system',
    file,
    ...(hasTls ? ['--node-secret-file', secret] : []),
  ]);
  onTestFinished(() => cluster.destroy());
  for (let node = 1; node <= size; node += 1) cluster.start(node);
  const options = { endpoints: cluster.endpoints, timeoutMs: 300_000 };
  const count = (event: string) => cluster.logs().split(`"event":"${event}"`).length - 1;
  if (form === 'service') {
    const client = createReplicatedClient({ ...options, version: 1 });
    onTestFinished(() => client.close());
    return { cluster, count, client, send: (command: object) => client.send(command) };
  }
  const client = createClient(options);
  onTestFinished(() => client.close());
  const entity = client.entity((await importFile(file))['nested'] as Entity, 'a');
  return { cluster, count, send: (message: object) => entity.ask(message) };
}

it.each([false, true])('a command of 5 s commits in its term (TLS: %s)', async (hasTls) => {
  const { send, count } = await start('service', 3, hasTls);
  await send({});
  await expect.poll(() => count('leader'), PATIENT).toBeGreaterThanOrEqual(3);
  const before = count('leader');

  expect([await send({ slowMs: 5_000 }), await send({})]).toEqual([1, 1]);
  expect(count('leader')).toBe(before);
});

it.each([
  ['service', 3],
  ['entity', 3],
  ['entity', 1],
] as const)('%s on %i nodes: a loop costs one restart, however often it is sent', async (form, size) => {
  const { cluster, send, count } = await start(form, size);
  const refusal = { code: 'handlerFailed', message: expect.stringContaining('did not return') as unknown };
  await send({});

  for (const loop of [1, 2]) {
    for (let tries = 0; tries < 3; tries += 1) {
      await expect(send({ loop })).rejects.toMatchObject(refusal);
      expect(await send({}), cluster.logs()).toBe(1);
    }
    await expect.poll(() => count('restart'), PATIENT).toBe(loop);
    for (const endpoint of cluster.endpoints)
      await expect.poll(() => fetch(`${endpoint}/readyz`).then(({ ok }) => ok, String), PATIENT).toBe(true);
  }

  expect(count('code-stopped')).toBe(2);
  for (let node = 1; node <= size; node += 1) expect(await cluster.stop(node)).toBe(0);
});

it.each([false, true])(
  'an endless stale read stops one node, although its client asks all (TLS: %s)',
  async (hasTls) => {
    const { client, send, count } = await start('service', 3, hasTls);
    await send({});
    await expect.poll(() => count('leader'), PATIENT).toBeGreaterThanOrEqual(3);
    const read = () =>
      client?.read('run', { loop: 1 }, { read: 'stale', timeoutMs: 8_000 }).catch((error: unknown) => error);

    await expect.poll(read, PATIENT).toMatchObject({ code: 'handlerFailed' });

    await expect.poll(() => count('restart'), PATIENT).toBeGreaterThan(0);
    expect([await send({}), count('code-stopped')]).toEqual([1, 1]);
  },
);

it.each([
  ['service', false],
  ['service', true],
  ['entity', false],
] as const)('%s: a call that ends its node is refused by the next (TLS: %s)', async (form, hasTls) => {
  const { cluster, send } = await start(form, 3, hasTls);
  await send({});

  await expect(send({ slowMs: 1_000, dies: true })).rejects.toThrow('fell silent');

  expect(await send({})).toBe(1);
  const dead = [1, 2, 3].filter((node) => cluster.pidOf(node) === undefined);
  expect(dead).toHaveLength(1);
  for (const node of dead) await expect(cluster.kill(node)).rejects.toThrow('SIGKILL');
});

it('a node that has restarted ends with its first process', async () => {
  const { cluster, send } = await start('entity', 1);
  await send({ loop: 1 }).catch(() => undefined);
  await send({});

  await cluster.kill(1);

  await expect.poll(() => cluster.status(1), PATIENT).toBeUndefined();
  cluster.start(1);
  expect(await send({})).toBe(1);
});
