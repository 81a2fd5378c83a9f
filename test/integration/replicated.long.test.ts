/** A replicated state machine on real processes. */

import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { importFile } from '../../runtime-node/service/modules/load-module.js';
import { createReplicatedClient, type Replicated } from '../../runtime-node/wavetank.js';
import { system as map } from '../tools/bench/replicated-map.js';
import { createRealCluster, MAIN } from './real-cluster.js';
import { registryFile, serviceFile } from './service-file.js';

const QUEUE = 'runtime-node/examples/replicated-queue.ts';
const PATIENT = { timeout: 600_000, interval: 300 };

async function start(file: string) {
  const cluster = await createRealCluster(3, 4, ['--system', resolve(file)]);
  onTestFinished(() => cluster.destroy());
  for (const node of [1, 2, 3]) cluster.start(node);
  const members = async (...args: string[]) =>
    (
      await promisify(execFile)(process.execPath, [
        MAIN,
        'members',
        ...args,
        '--timeout',
        '120000',
        '--endpoints',
        cluster.endpoints.join(),
      ])
    ).stdout;
  const metric = (node: number, name: string) =>
    fetch(`${cluster.endpoints[node - 1]}/metrics`).then(
      async (response) =>
        Number(new RegExp(`^wavetank_replicated_${name} (.*)`, 'm').exec(await response.text())?.[1]),
      () => NaN,
    );
  const empty = async (node: number) => {
    await cluster.kill(node);
    rmSync(cluster.folderOf(node), { recursive: true });
    cluster.start(node);
    await expect.poll(() => metric(node, 'applied_index'), PATIENT).toBeGreaterThan(0);
    await expect.poll(() => members('--json'), PATIENT).toContain('"unsettled":[]');
  };
  return { cluster, members, metric, empty, options: { endpoints: cluster.endpoints, timeoutMs: 300_000 } };
}

it('the queue loses no acknowledged command under kill -9, an emptied folder and a replaced node', async () => {
  const { cluster, members, empty, options } = await start(QUEUE);
  const queue = (await importFile(QUEUE))['system'] as Replicated<
    unknown,
    object,
    number,
    { size(): number; job(state: never, id: number): { work: string } | undefined }
  >;
  await using client = createReplicatedClient(queue, options);
  const added: [number, string][] = [];
  const stop = new AbortController();
  const writers = [1, 2, 3, 4].map(async (writer) => {
    for (let i = 0; !stop.signal.aborted; i += 1) {
      const work = `${writer} ${i} `.padEnd(2_000, 'é');
      added.push([
        await client.send({ type: 'Add', work }, writer === 1 ? { idempotencyKey: `${i}` } : {}),
        work,
      ]);
    }
  });
  const progress = () => expect.poll(() => added.length, PATIENT).toBeGreaterThan(added.length + 200);

  for (const nodes of [[1], [2], [3], [1, 2, 3]]) {
    await progress();
    await Promise.all(nodes.map(cluster.kill));
    for (const node of nodes) cluster.start(node);
  }
  await empty(1);
  await cluster.kill(2);
  cluster.start(4);
  expect(await members('replace', '2', '--with', '4', '--address', cluster.peerAddress(4))).toMatch(/^done/);
  await cluster.kill(3);
  await progress();
  stop.abort();
  await Promise.all(writers);

  expect(await client.read('size')).toBe(added.length);
  for (let i = 0; i < added.length; i += 100)
    await Promise.all(
      added
        .slice(i, i + 100)
        .map(async ([id, work]) => expect((await client.read('job', id))?.work).toBe(work)),
    );
  expect(cluster.logs()).not.toMatch(/state-differs|a turn failed/);
}, 900_000);

it('a state grows to its limit, reaches an emptied node, and survives a restart of all', async () => {
  const { cluster, metric, empty, options } = await start('dist/test/tools/bench/replicated-map.js');
  await using client = createReplicatedClient(map, options);
  const value = 'x'.repeat(10_000);
  let [next, count] = [0, 0];
  const fill = async () => {
    for (;;) await client.send({ key: `k${next++}`, value }).then(() => (count += 1));
  };

  await Promise.all(
    Array.from({ length: 64 }, () => expect(fill()).rejects.toMatchObject({ code: 'limitReached' })),
  );
  await empty(3);
  for (const node of [1, 2, 3]) await cluster.kill(node);
  for (const node of [2, 3]) cluster.start(node);

  expect([await client.read('size'), await client.read('get', 'k0')]).toEqual([count, value]);
  await expect.poll(() => metric(3, 'state_bytes'), PATIENT).toBeGreaterThan(255 << 20);
  expect(cluster.logs()).toContain('state-nearly-full');
}, 1_800_000);

it('the registry keeps its sessions and watches through kill -9 of the leader and of all nodes', async () => {
  const { cluster, metric, options } = await start(await registryFile());
  await using client = createReplicatedClient({ ...options, version: 1 });
  const ttlMs = 20_000;
  const renew = (id: string) => client.send({ type: 'Renew', id, service: 'web', address: id, ttlMs });
  const hosts = client.watch('hosts', 'web');
  await renew('a');
  expect((await hosts.next()).value).toEqual(['a']);

  const second = hosts.next();
  let leader = 0;
  const findLeader = async () =>
    (leader = 1 + (await Promise.all([1, 2, 3].map((node) => metric(node, 'leads')))).indexOf(1));
  await expect.poll(findLeader, PATIENT).toBeGreaterThan(0);
  await cluster.kill(leader);
  expect([await renew('a'), await renew('b'), (await second).value]).toEqual([true, false, ['a', 'b']]);

  const third = hosts.next();
  cluster.start(leader);
  await Promise.all([1, 2, 3].map(cluster.kill));
  await sleep(ttlMs + 1_000);
  for (const node of [1, 2, 3]) cluster.start(node);
  expect(await client.read('hosts', 'web')).toEqual(['a', 'b']);

  expect(await client.send({ type: 'Renew', id: 'b', service: 'web', address: 'b', ttlMs: 3_600_000 })).toBe(
    true,
  );
  expect((await third).value).toEqual(['b']);
  expect(cluster.logs()).not.toMatch(/state-differs|a turn failed/);
}, 900_000);

const UNRULY = `
import { defineEffect, defineReplicated } from 'wavetank';
const unruly = defineEffect({
  name: 'unruly', timeoutMs: 600_000, idempotencyKey: 'perCall', attempts: 1, fake: { initial: {}, receive: () => 0 },
  async run(how) {
    if (how === 'exit') process.exit(3);
    while (how === 'spin');
    setImmediate(() => { throw new Error('stray'); });
  },
});
export const system = defineReplicated({
  name: 'unruly', initial: { results: {}, hangs: false }, effects: [unruly],
  apply(state, { type, how, result }, { call }) {
    while (type === 'Loop');
    for (const end = performance.now() + 1_500; type === 'Slow' && performance.now() < end; );
    if (type === 'Call') call(unruly, how, { type: 'Called', how });
    if (type === 'Called') state.results[how] = result.ok;
    state.hangs = type === 'Hang';
    return type;
  },
  reads: { results({ results, hangs }) { while (hangs); return results; } },
});`;

it('no effect, command or watched read stops a node, and a slow command succeeds', async () => {
  const { cluster, metric, options } = await start(await serviceFile(UNRULY));
  await using client = createReplicatedClient({ ...options, version: 1 });
  const refusal = { code: 'handlerFailed', message: expect.stringContaining('did not return') as unknown };

  for (const [how, isOk] of Object.entries({ stray: true, exit: false, spin: false })) {
    await client.send({ type: 'Call', how });
    await expect.poll(() => client.read('results'), PATIENT).toHaveProperty(how, isOk);
  }
  expect(await client.send({ type: 'Slow' })).toBe('Slow');
  await expect(client.send({ type: 'Loop' })).rejects.toMatchObject(refusal);
  const results = client.watch('results');
  await results.next();
  await Promise.all([expect(results.next()).rejects.toMatchObject(refusal), client.send({ type: 'Hang' })]);

  for (const node of [1, 2, 3]) expect(await metric(node, 'differs'), cluster.logs()).toBe(0);
}, 900_000);
